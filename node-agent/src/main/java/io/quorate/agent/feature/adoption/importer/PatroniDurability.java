package io.quorate.agent.feature.adoption.importer;

import java.util.Optional;

/** Converts Patroni's synchronous replication settings to the durability settings of the agent configuration file. */
final class PatroniDurability {
    private static final String MODE = "synchronous_mode";
    private static final int KILOBYTE = 1024;

    private final Entries shared;
    private final ImportMessages notes;
    private final NodeDraft node;
    private final int standbys;

    /**
     * Creates the importer.
     *
     * @param shared the known part of Patroni's dynamic configuration
     * @param standbys the number of other data nodes that the cluster will have
     */
    PatroniDurability(Entries shared, ImportMessages notes, NodeDraft node, int standbys) {
        this.shared = shared;
        this.notes = notes;
        this.node = node;
        this.standbys = standbys;
    }

    void read() {
        Optional<Entry> any = shared.first().map(entry -> new Entry(entry.source(), 0, MODE, ""));
        Optional<Entry> mode = shared.take(MODE);
        boolean isSynchronous = mode.flatMap(entry -> notes.read(
                        entry, text -> text.strip().equalsIgnoreCase("quorum") || PatroniValues.isTrue(text)))
                .orElse(false);
        Optional<Entry> strict = shared.take("synchronous_mode_strict");
        boolean isStrict = strict.flatMap(entry -> notes.read(entry, PatroniValues::isTrue))
                .orElse(false);
        Optional<Entry> count = shared.take("synchronous_node_count");
        if (isSynchronous) {
            count.filter(entry -> !entry.text().strip().equals("1"))
                    .ifPresent(entry ->
                            node.set(entry, "acknowledgements", entry.text().strip()));
            strict.filter(entry -> isStrict).ifPresent(entry -> strict(entry, count));
        } else {
            mode.or(() -> any)
                    .ifPresent(
                            entry -> notes.remark(
                                    entry,
                                    "this setting is off, so a Patroni failover may lose writes. Quorate loses none by default, because each commit waits for a standby. To keep asynchronous replication, set 'durability: async' in the agent configuration file before you create the cluster, or later with 'clusterctl policy set'"));
        }
        shared.take("maximum_lag_on_failover")
                .ifPresent(entry -> notes.read(entry, PatroniValues::bytes)
                        .ifPresent(bytes -> node.set(entry, "max_lag_on_failover", bytes / KILOBYTE + "kB")));
    }

    private void strict(Entry entry, Optional<Entry> count) {
        int required =
                count.flatMap(found -> notes.read(found, PatroniValues::number)).orElse(1);
        if (required <= standbys) {
            node.set(entry, "durability", "strict");
        } else {
            notes.remark(
                    entry,
                    "the equivalent is 'durability: strict', which requires " + required
                            + " standbys: list the other nodes, such as n2=db2, to have it set");
        }
    }
}
