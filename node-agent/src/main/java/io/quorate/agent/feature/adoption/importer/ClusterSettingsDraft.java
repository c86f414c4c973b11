package io.quorate.agent.feature.adoption.importer;

import io.quorate.agent.feature.settings.NodeSettings;
import io.quorate.common.LikelySecrets;
import io.quorate.common.SecretMask;
import io.quorate.consensus.model.PermanentSlot;
import io.quorate.consensus.model.PostgresSettings;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * Collects the cluster-wide PostgreSQL settings. A setting that the cluster would reject is skipped, and reported with
 * the reason.
 */
final class ClusterSettingsDraft {
    private static final String SEGMENTS = "wal_keep_segments";
    private static final String SECRET =
            "appears to contain a secret: complete it in the settings command, or move it to each node's own files";
    private static final int SEGMENT_MEGABYTES = 16;

    private final int standbys;
    private final ImportMessages notes;
    private PostgresSettings accepted = PostgresSettings.NONE;

    /**
     * Creates an empty draft.
     *
     * @param standbys the number of other data nodes that the cluster will have
     */
    ClusterSettingsDraft(int standbys, ImportMessages notes) {
        this.standbys = standbys;
        this.notes = notes;
    }

    void slot(Entry entry, Supplier<PermanentSlot> slot) {
        add(entry, () -> {
            List<PermanentSlot> slots = new ArrayList<>(accepted.slots());
            slots.add(slot.get());
            return accepted.withSlots(slots);
        });
    }

    void parameter(String name, Entry entry) {
        if (entry.isBare()) {
            return;
        }
        Map<String, String> parameters = new TreeMap<>(accepted.parameters());
        // Remove the line feed that ends a YAML block scalar, but keep trailing spaces, which are significant in
        // log_line_prefix.
        String value = entry.text().replaceFirst("\\n+$", "");
        if (LikelySecrets.isParameter(name.toLowerCase(Locale.ROOT), value)) {
            notes.remark(entry, SECRET);
        }
        if (name.equalsIgnoreCase(SEGMENTS) && value.matches("[0-9]{1,6}")) {
            parameters.put("wal_keep_size", Integer.parseInt(value) * SEGMENT_MEGABYTES + "MB");
        } else {
            parameters.put(name.toLowerCase(Locale.ROOT), value);
        }
        add(
                entry,
                () -> new PostgresSettings(parameters, accepted.hbaLines(), accepted.identLines())
                        .withSlots(accepted.slots()));
    }

    /** Adds all valid pg_hba.conf rules together, or none of them, because a partial list could admit other clients. */
    void hbaLines(List<Entry> lines) {
        List<String> allowed = lines(lines, line -> new PostgresSettings(Map.of(), List.of(line), List.of()));
        lines.stream()
                .findFirst()
                .ifPresent(first -> add(
                        first,
                        () -> new PostgresSettings(accepted.parameters(), allowed, accepted.identLines())
                                .withSlots(accepted.slots())));
    }

    void identLines(List<Entry> lines) {
        List<String> allowed = lines(lines, line -> new PostgresSettings(Map.of(), List.of(), List.of(line)));
        lines.stream()
                .findFirst()
                .ifPresent(first -> add(
                        first,
                        () -> new PostgresSettings(accepted.parameters(), accepted.hbaLines(), allowed)
                                .withSlots(accepted.slots())));
    }

    private List<String> lines(List<Entry> lines, Function<String, PostgresSettings> alone) {
        List<String> allowed = new ArrayList<>();
        for (Entry entry : lines) {
            String line = entry.text().strip();
            if (line.isEmpty() || line.startsWith("#")) {
                continue;
            }
            Optional<String> refusal = refusal(() -> alone.apply(line));
            if (refusal.isPresent()) {
                notes.remark(entry, refusal.get());
            } else {
                allowed.add(line);
                if (LikelySecrets.isInLine(line)) {
                    notes.remark(entry, SECRET);
                }
            }
        }
        return allowed;
    }

    private void add(Entry entry, Supplier<PostgresSettings> next) {
        refusal(next).ifPresentOrElse(reason -> notes.remark(entry, reason), () -> accepted = next.get());
    }

    private Optional<String> refusal(Supplier<PostgresSettings> next) {
        try {
            return NodeSettings.refusals(next.get(), standbys).stream().findFirst();
        } catch (IllegalArgumentException e) {
            return Optional.of("not imported: " + SecretMask.text(String.valueOf(e.getMessage())));
        }
    }

    PostgresSettings settings() {
        if (!accepted.hasLogicalSlots() || accepted.parameters().containsKey("wal_level")) {
            return accepted;
        }
        Map<String, String> parameters = new TreeMap<>(accepted.parameters());
        parameters.put("wal_level", "logical");
        return new PostgresSettings(parameters, accepted.hbaLines(), accepted.identLines()).withSlots(accepted.slots());
    }
}
