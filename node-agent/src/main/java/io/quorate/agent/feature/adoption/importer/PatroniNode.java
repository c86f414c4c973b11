package io.quorate.agent.feature.adoption.importer;

import io.quorate.agent.config.Address;
import io.quorate.consensus.model.Member;
import java.nio.file.Path;
import java.util.Optional;
import java.util.Set;

/** Imports the node-specific settings from Patroni's file. */
final class PatroniNode {
    private static final int POSTGRES_PORT = 5432;
    private static final int HTTP_PORT = 8008;
    private static final Set<String> WILDCARD_HOSTS = Set.of("", "*", "0.0.0.0", "::");

    private final Entries file;
    private final ImportSource text;
    private final ImportMessages notes;
    private final NodeDraft node;

    PatroniNode(Entries file, ImportSource text, ImportMessages notes, NodeDraft node) {
        this.file = file;
        this.text = text;
        this.notes = notes;
        this.node = node;
    }

    void read() {
        required("name", "the node name").ifPresent(node::node);
        addresses();
        data();
        file.take("postgresql.bin_dir")
                .filter(entry -> !entry.text().isBlank())
                .ifPresent(entry -> node.set(entry, "postgres.binaries", entry.text()));
        file.take("postgresql.authentication.superuser.username")
                .filter(entry -> !entry.text().equals("postgres"))
                .ifPresent(entry -> node.set(entry, "postgres.superuser", entry.text()));
        file.take("restapi.listen")
                .ifPresent(entry -> notes.read(entry, listen -> Hosts.parse(listen, HTTP_PORT))
                        .flatMap(hosts -> listen(entry, hosts, Optional.empty()))
                        .ifPresent(address -> node.set(entry, "listen.http", address.toString())));
        // This is not needed, because peers specifies the address at which other nodes reach the agent.
        var _ = file.take("restapi.connect_address");
        certificate();
        tags();
    }

    Optional<Entry> required(String name, String what) {
        Optional<Entry> entry = file.take(name).filter(found -> !found.text().isBlank());
        if (entry.isEmpty()) {
            notes.problem(text.fileEntry(name), "setting is missing: expected " + what);
        }
        return entry;
    }

    private void addresses() {
        Optional<Entry> listen = file.take("postgresql.listen");
        Optional<Entry> connect = file.take("postgresql.connect_address").or(() -> listen);
        if (connect.isEmpty()) {
            notes.problem(
                    text.fileEntry("postgresql.connect_address"),
                    "setting is missing: expected the address at which the other nodes reach this PostgreSQL server, such as 10.0.0.1:5432");
            return;
        }
        connect.flatMap(entry -> notes.read(entry, value -> {
                    Hosts hosts = Hosts.parse(value, POSTGRES_PORT);
                    return hosts.address(hosts.names().get(0));
                }))
                .ifPresent(address -> node.postgres(connect.get(), address));
        listen.ifPresent(entry -> notes.read(entry, value -> Hosts.parse(value, POSTGRES_PORT))
                .flatMap(hosts -> listen(entry, hosts, node.postgres()))
                .filter(address -> !node.postgres().equals(Optional.of(address)))
                .ifPresent(address -> node.set(entry, "postgres.listen", address.toString())));
    }

    /**
     * Chooses one listen address for the agent configuration file.
     *
     * @param known the address at which the other nodes reach this node
     */
    private Optional<Address> listen(Entry entry, Hosts hosts, Optional<Address> known) {
        Optional<String> wildcard =
                hosts.names().stream().filter(WILDCARD_HOSTS::contains).findFirst();
        boolean isIpv6 = wildcard.filter("::"::equals).isPresent()
                || known.filter(address -> address.host().contains(":")).isPresent();
        String host = wildcard.map(all -> isIpv6 ? "::" : "0.0.0.0")
                .or(() -> known.map(Address::host).filter(hosts.names()::contains))
                .orElse(hosts.names().get(0));
        // The adoption finds PostgreSQL's further addresses in the server's listen_addresses.
        if (wildcard.isEmpty() && hosts.names().size() > 1 && known.isEmpty()) {
            notes.remark(
                    entry,
                    "only " + host
                            + " is imported, because this port listens either on one address or on all (0.0.0.0)");
        }
        return notes.read(entry, value -> hosts.address(host));
    }

    private void data() {
        required("postgresql.data_dir", "the path of the PostgreSQL data directory")
                .ifPresent(entry -> {
                    path(entry, "postgres.data");
                    node.adopt(entry);
                });
    }

    /** Imports the certificate of the REST API. Patroni ignores a key without a certificate. */
    private void certificate() {
        Optional<Entry> key =
                file.take("restapi.keyfile").filter(entry -> !entry.text().isBlank());
        file.take("restapi.certfile").filter(entry -> !entry.text().isBlank()).ifPresent(certificate -> {
            path(certificate, "http.cert_file");
            key.ifPresent(entry -> path(entry, "http.key_file"));
        });
    }

    private void path(Entry entry, String setting) {
        notes.read(entry, value -> Path.of(value.strip())).ifPresent(path -> {
            Path absolute = Path.of(text.source()).toAbsolutePath().resolveSibling(path);
            node.set(entry, setting, absolute.toString());
            if (!path.isAbsolute()) {
                notes.remark(
                        entry,
                        "the relative path was resolved against the directory of this file, whereas Patroni resolves it against its working directory: check that "
                                + absolute.normalize() + " is correct");
            }
        });
    }

    /** Reads the tags as Patroni does: an explicit nofailover or nosync overrides the corresponding priority. */
    private void tags() {
        int rank = number("tags.failover_priority").orElse(1);
        boolean isNever = file.take("tags.nofailover").flatMap(this::isTrue).orElse(rank <= 0);
        node.priority(rank, isNever ? 0 : Math.max(0, rank) + Member.DEFAULT_PRIORITY - 1);
        int syncRank = number("tags.sync_priority").orElse(1);
        if (file.take("tags.nosync").flatMap(this::isTrue).orElse(syncRank <= 0)) {
            node.neverAcknowledges();
        }
        if (file.take("tags.noloadbalance").flatMap(this::isTrue).orElse(false)) {
            node.excludeFromLoadBalancing();
        }
        file.take("tags.replicatefrom")
                .filter(entry -> !entry.text().isBlank() && !entry.text().equalsIgnoreCase("false"))
                .ifPresent(node::upstream);
        file.dropBelow("tags", entry -> entry.text().equalsIgnoreCase("false"));
    }

    private Optional<Integer> number(String name) {
        return file.take(name).flatMap(entry -> notes.read(entry, PatroniValues::number));
    }

    private Optional<Boolean> isTrue(Entry entry) {
        return notes.read(entry, PatroniValues::isTrue);
    }
}
