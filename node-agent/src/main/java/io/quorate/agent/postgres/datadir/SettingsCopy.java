package io.quorate.agent.postgres.datadir;

import io.quorate.agent.os.RawText;
import io.quorate.agent.os.SmallFiles;
import io.quorate.common.HbaRuleTypes;
import io.quorate.common.host.FailureText;
import io.quorate.consensus.model.PermanentSlot;
import io.quorate.consensus.model.PostgresSettings;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/**
 * Formats and parses the copy of the cluster-wide settings in the data directory. Every backup includes the file, so a
 * new cluster that is created from restored data starts with those settings. The format is the one that
 * {@code clusterctl settings edit --file} reads.
 */
public final class SettingsCopy {
    private static final String HEADER = """
            # Quorate's settings of all nodes, and no configuration of this server. A cluster that is founded on these data begins with them.
            """;
    private static final String IDENT = "ident ";
    private static final String SLOT = "slot ";

    private SettingsCopy() {}

    public static String text(PostgresSettings settings) {
        StringBuilder text = new StringBuilder(HEADER);
        settings.parameters().forEach((name, value) -> text.append(ConfigText.setting(name, value)));
        settings.hbaLines().forEach(line -> text.append(line).append('\n'));
        settings.identLines().forEach(line -> text.append(IDENT).append(line).append('\n'));
        settings.slots()
                .forEach(slot -> text.append(SLOT)
                        .append(slot.name())
                        .append(slot.isLogical() ? ":" + slot.database() + ":" + slot.plugin() : "")
                        .append('\n'));
        return text.toString();
    }

    /**
     * Reads the settings from the file, or returns empty if the file does not exist.
     *
     * @throws IOException if the file cannot be read or parsed; the message names the file
     */
    public static Optional<PostgresSettings> read(Path file) throws IOException {
        if (Files.notExists(file)) {
            return Optional.empty();
        }
        try {
            return Optional.of(parse(SmallFiles.readString(file)));
        } catch (IllegalArgumentException | IOException e) {
            throw new IOException(
                    "could not read the cluster-wide settings in " + file + ": " + FailureText.of(e)
                            + "; correct the file, or remove it to start without these settings",
                    e);
        }
    }

    private static PostgresSettings parse(String text) {
        Map<String, String> parameters = new TreeMap<>();
        List<String> hbaLines = new ArrayList<>();
        List<String> identLines = new ArrayList<>();
        List<PermanentSlot> slots = new ArrayList<>();
        for (String line : text.lines().map(String::strip).toList()) {
            if (HbaRuleTypes.isRule(line)) {
                hbaLines.add(line);
            } else if (line.startsWith(IDENT)) {
                identLines.add(line.substring(IDENT.length()));
            } else if (line.startsWith(SLOT)) {
                slots.add(slot(line.substring(SLOT.length())));
            } else if (!line.isEmpty() && !line.startsWith("#")) {
                ConfigLine setting = ConfigLine.parse(RawText.of(line))
                        .orElseThrow(() -> new IllegalArgumentException("'" + line + "' is not a valid setting"));
                parameters.put(setting.name(), RawText.readable(setting.value()));
            }
        }
        return new PostgresSettings(parameters, hbaLines, identLines).withSlots(slots);
    }

    /** Parses {@code name} or {@code name:database:plugin}. The database name may contain colons. */
    private static PermanentSlot slot(String text) {
        String[] parts = text.split(":", 2);
        int end = parts.length < 2 ? -1 : parts[1].lastIndexOf(':');
        return end < 0
                ? new PermanentSlot(text, "", "")
                : new PermanentSlot(parts[0], parts[1].substring(0, end), parts[1].substring(end + 1));
    }
}
