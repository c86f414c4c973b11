package io.quorate.agent.adoption.importer;

import io.quorate.agent.config.Address;
import io.quorate.agent.config.ConfigException;
import io.quorate.consensus.model.PostgresSettings;
import java.util.List;
import java.util.Optional;

/** repmgr's configuration of a node in our words. PostgreSQL's settings are not in it. */
final class RepmgrImport {
    /** repmgr has none, and Debian calls a server so. */
    private static final String CLUSTER = "main";

    private final ForeignText text;
    private final Migration.Known known;
    private final Notes notes = new Notes();
    private final NodeDraft node = new NodeDraft(notes);

    RepmgrImport(ForeignText text, Migration.Known known) {
        this.text = text;
        this.known = known;
    }

    Imported run() throws ConfigException {
        Entries file = RepmgrText.read(text);
        boolean isNamed = file.has("node_name") || file.has("conninfo");
        if (!isNamed && !RepmgrReplacements.ALL.cover(file.rest())) {
            throw new ConfigException(List.of(text.source() + ": " + Migration.NEITHER));
        }
        cluster();
        required(file, "node_name", "the node's name").ifPresent(node::node);
        required(file, "conninfo", "where others reach its PostgreSQL, such as 'host=db1 dbname=repmgr'")
                .ifPresent(this::address);
        required(file, "data_directory", "PostgreSQL's data directory").ifPresent(entry -> {
            node.set(entry, "postgres.data", entry.text());
            node.set(entry, "postgres.adopt", "true");
        });
        file.take("pg_bindir")
                .filter(entry -> !entry.text().isEmpty())
                .ifPresent(entry -> node.set(entry, "postgres.binaries", entry.text()));
        // Theirs begins at 100 and has no end; ours at 50, and ends at 100.
        file.take("priority")
                .flatMap(entry -> notes.read(entry, PatroniValues::number))
                .ifPresent(number -> node.priority((Math.max(0, number) + 1) / 2));
        notes.remark(
                text.whole("postgresql.conf"),
                "PostgreSQL's settings stand there, and not in this file: the adoption takes them over");
        RepmgrReplacements.ALL.tell(file.rest(), notes);
        notes.throwIfAnyProblem();
        return new Imported(node.node(), PostgresSettings.NONE, notes.remarks());
    }

    private void cluster() {
        node.cluster(known.cluster().orElse(CLUSTER));
        if (known.cluster().isEmpty()) {
            notes.remark(
                    text.whole("cluster"),
                    "repmgr has no name for it. Here it is called " + CLUSTER
                            + " for ever, unless you give --cluster NAME");
        }
    }

    private Optional<Entry> required(Entries file, String name, String what) {
        Optional<Entry> entry = file.take(name).filter(found -> !found.text().isBlank());
        if (entry.isEmpty()) {
            notes.problem(text.whole(name), "is missing: allowed is " + what);
        }
        return entry;
    }

    private void address(Entry entry) {
        Optional<Address> address = Conninfo.parse(entry.text()).flatMap(found -> {
            try {
                return Optional.of(
                        new Hosts(List.of(found.host()), Integer.parseInt(found.port())).address(found.host()));
            } catch (IllegalArgumentException e) {
                return Optional.empty();
            }
        });
        address.ifPresentOrElse(
                found -> node.postgres(entry, found),
                () -> notes.problem(
                        entry,
                        "names no host and port that others could reach: allowed is a connection string such as 'host=db1"
                                + " port=5432 dbname=repmgr'"));
    }
}
