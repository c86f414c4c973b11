package io.quorate.agent.adoption.importer;

import io.quorate.consensus.model.PermanentSlot;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;

/** What Patroni has for all nodes: in its store, and, where that counts more, in the section {@code postgresql} of each node's file. */
final class PatroniCluster {
    /** Patroni takes them from its store alone, whatever a node's file says. */
    private static final Set<String> SHARED_ONLY = Set.of(
            "wal_level",
            "max_connections",
            "max_wal_senders",
            "wal_keep_segments",
            "wal_keep_size",
            "max_prepared_transactions",
            "max_locks_per_transaction",
            "track_commit_timestamp",
            "max_replication_slots",
            "max_worker_processes",
            "wal_log_hints");

    private static final String PARAMETERS = "postgresql.parameters";

    private final Entries shared;
    private final Entries file;
    private final Notes notes;
    private final SharedDraft settings;

    /** @param shared what the store has; empty where that is not known */
    PatroniCluster(Entries shared, Entries file, Notes notes, SharedDraft settings) {
        this.shared = shared;
        this.file = file;
        this.notes = notes;
        this.settings = settings;
    }

    /** @param nodes as they are called here, whose slots are theirs */
    void readSettings(Set<String> nodes) {
        slots(nodes);
        Map<String, Entry> parameters = new TreeMap<>();
        shared.takeBelow(PARAMETERS).forEach((name, entry) -> parameters.put(name.toLowerCase(Locale.ROOT), entry));
        Map<String, Entry> own = file.takeBelow(PARAMETERS);
        own.values().stream()
                .findFirst()
                .ifPresent(first -> notes.remark(
                        new Entry(first.source(), first.line(), PARAMETERS, ""),
                        "with Patroni this section counts more than its store, and for this node only. Here all nodes get it: what"
                                + " differs between them belongs into the postgresql.user.conf of each"));
        own.forEach((name, entry) -> {
            String lower = name.toLowerCase(Locale.ROOT);
            if (SHARED_ONLY.contains(lower)) {
                notes.remark(entry, "has no effect with Patroni, which takes it from its store: it is left out");
            } else {
                parameters.put(lower, entry);
            }
        });
        recovery().forEach(parameters::putIfAbsent);
        parameters.forEach(settings::parameter);
        List<Entry> clients = lines("postgresql.pg_hba");
        clients.stream()
                .findFirst()
                .ifPresent(first -> notes.remark(
                        new Entry(first.source(), first.line(), "postgresql.pg_hba", ""),
                        "who fits none of these lines comes to those of each node's pg_hba.user.conf. After an adoption they are the"
                                + " same; with new data they let everybody in who has a password"));
        settings.hbaLines(clients);
        settings.identLines(lines("postgresql.pg_ident"));
    }

    private Map<String, Entry> recovery() {
        Map<String, Entry> all = new TreeMap<>(shared.takeBelow("postgresql.recovery_conf"));
        all.putAll(file.takeBelow("postgresql.recovery_conf"));
        return all;
    }

    /** A list in the node's file stands in the place of the other. */
    private List<Entry> lines(String name) {
        List<Entry> everywhere = new ArrayList<>(shared.takeBelow(name).values());
        List<Entry> here = new ArrayList<>(file.takeBelow(name).values());
        return here.isEmpty() ? everywhere : here;
    }

    private void slots(Set<String> nodes) {
        Map<String, Map<String, Entry>> slots = new LinkedHashMap<>();
        shared.takeBelow("slots").forEach((name, entry) -> {
            int dot = name.lastIndexOf('.');
            slots.computeIfAbsent(dot < 0 ? name : name.substring(0, dot), slot -> new TreeMap<>())
                    .put(name.substring(dot + 1), entry);
        });
        slots.forEach((name, described) -> {
            Entry entry = described.values().iterator().next();
            int end = entry.name().indexOf("slots." + name) + "slots.".length() + name.length();
            Entry whole = new Entry(entry.source(), entry.line(), entry.name().substring(0, end), "");
            if (nodes.contains(name.replace('_', '-'))) {
                notes.remark(whole, "is a node's: the nodes keep slots for each other by themselves");
            } else {
                settings.slot(
                        whole, () -> new PermanentSlot(name, text(described, "database"), text(described, "plugin")));
            }
        });
    }

    private static String text(Map<String, Entry> described, String name) {
        return Optional.ofNullable(described.get(name)).map(Entry::text).orElse("");
    }
}
