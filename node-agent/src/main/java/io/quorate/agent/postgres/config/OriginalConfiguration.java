package io.quorate.agent.postgres.config;

import io.quorate.agent.os.RawText;
import io.quorate.agent.postgres.datadir.ConfigText;
import io.quorate.agent.postgres.datadir.DataDirectoryProbe;
import io.quorate.agent.postgres.datadir.ServerFiles;
import java.io.IOException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Saves the parts of a server's configuration that adoption changes, so that a detach can restore them. The copy of
 * {@code postgresql.auto.conf} is in the data directory, where clones, rewinds, backups and major upgrades carry it to
 * every node. How the server was started is specific to its host, and is stored in the state directory.
 */
public final class OriginalConfiguration {
    /** The name of the copy of postgresql.auto.conf in the data directory. */
    public static final String AUTO_CONFIG_COPY = "quorate.original-settings";

    /** The start of the requester of the settings versions that an adoption records. It is stored in the Raft log. */
    public static final String REQUESTER_PREFIX = "adoption of ";

    private static final String CONFIG_LOCATION = "original_config_file.txt";
    private static final String HOST_COPY = "original_auto_config.txt";
    private static final String COMMAND_LINE = "original_command_line.txt";

    private final ServerContext context;
    private final ServerFiles files;

    public OriginalConfiguration(ServerContext context) {
        this.context = context;
        this.files = context.files();
    }

    /**
     * Saves the configuration before the agent first starts the server. Data that comes from a backup of another
     * cluster, or from an adoption whose first start failed, keeps its copy, because Quorate has already changed its
     * postgresql.auto.conf.
     */
    public void save() throws IOException {
        boolean wasManaged = DataDirectoryProbe.exists(files.settingsCopy());
        String current = read(files.data().resolve(ServerFiles.AUTO_CONFIG)).orElse("");
        String text = autoConfig()
                .filter(earlier -> wasManaged)
                .map(earlier -> merge(earlier, AutoConfig.clean(current).kept()))
                .orElse(current);
        context.writer().write(files.data().resolve(AUTO_CONFIG_COPY), RawText.bytes(text));
        PreviousConfigFiles.Source config = new PreviousConfigFiles(files).config();
        Optional<String> commandLine = read(files.data().resolve("postmaster.opts"));
        if (!wasManaged && config.isReadable() && commandLine.isPresent()) {
            context.writer().makeDirectory(files.state());
            context.writer()
                    .write(files.state().resolve(CONFIG_LOCATION), config.file().toString());
            context.writer().write(files.state().resolve(COMMAND_LINE), RawText.bytes(commandLine.get()));
        }
    }

    /**
     * Saves the configuration of a server that is migrated in place, once. Each host has its own, so a second copy is kept
     * where no rewind or clone replaces it.
     */
    void saveForHost() throws IOException {
        Path copy = files.state().resolve(HOST_COPY);
        if (!DataDirectoryProbe.exists(copy)) {
            save();
            context.writer().makeDirectory(files.state());
            context.writer().write(copy, RawText.bytes(autoConfig().orElseThrow()));
        }
    }

    /**
     * Returns the original text of postgresql.auto.conf with the settings that were made since. The original is returned
     * unchanged if there are none. A reserved parameter keeps its original value. All texts are raw.
     */
    public static String merge(String original, String current) {
        Map<String, String> before = values(original);
        Map<String, String> now = values(current);
        now.entrySet()
                .removeIf(setting -> setting.getValue().equals(before.get(setting.getKey()))
                        || (OwnedSettings.includes(setting.getKey()) && before.containsKey(setting.getKey())));
        if (now.isEmpty()) {
            return original;
        }
        Predicate<String> isChanged =
                line -> ConfigText.nameIn(line).filter(now::containsKey).isPresent();
        return Stream.concat(
                        ConfigText.lines(original).stream().filter(isChanged.negate()),
                        ConfigText.lines(current).stream().filter(isChanged))
                .map(line -> line.endsWith("\n") ? line : line + "\n")
                .collect(Collectors.joining());
    }

    private static Map<String, String> values(String raw) {
        Map<String, String> values = new HashMap<>();
        for (String line : ConfigText.lines(raw)) {
            ConfigText.nameIn(line).ifPresent(name -> values.put(name, ConfigText.valueIn(line)));
        }
        return values;
    }

    /** Returns the raw text of postgresql.auto.conf before the adoption, or empty if no copy was saved. */
    public Optional<String> autoConfig() throws IOException {
        Optional<String> own = read(files.state().resolve(HOST_COPY));
        return own.isPresent() ? own : read(files.data().resolve(AUTO_CONFIG_COPY));
    }

    /** Returns the configuration file that the server used on this host, or empty if that was not recorded here. */
    public Optional<Path> configFile() throws IOException {
        return read(files.state().resolve(CONFIG_LOCATION))
                .map(RawText::readable)
                .map(Path::of);
    }

    /** Returns the command line of the server on this host, or empty if that was not recorded here. */
    public Optional<String> commandLine() throws IOException {
        return read(files.state().resolve(COMMAND_LINE)).map(RawText::readable).map(String::strip);
    }

    private static Optional<String> read(Path file) throws IOException {
        return DataDirectoryProbe.exists(file) ? Optional.of(RawText.read(file)) : Optional.empty();
    }
}
