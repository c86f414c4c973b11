package io.quorate.agent.postgres.datadir;

import io.quorate.agent.core.server.LocalSocket;
import java.nio.file.Path;
import java.util.Objects;

/**
 * Defines the paths of the files of this node's PostgreSQL server. The state directory holds everything that the agent
 * writes for PostgreSQL.
 */
public record ServerFiles(Path data, Path state) {
    /** The name of the WAL directory inside a data directory. */
    public static final String WAL = "pg_wal";

    /** The name of the file in a data directory that ALTER SYSTEM writes. */
    public static final String AUTO_CONFIG = "postgresql.auto.conf";

    public Path config() {
        return state.resolve("postgresql.conf");
    }

    public Path hba() {
        return state.resolve("pg_hba.conf");
    }

    public Path ident() {
        return state.resolve("pg_ident.conf");
    }

    /**
     * Returns the file that sets primary_conninfo and primary_slot_name. Both are empty while the node has no upstream.
     */
    public Path upstream() {
        return state.resolve("upstream.conf");
    }

    /** Returns the file with the replication timeouts that currently override the user's values. */
    public Path timeouts() {
        return state.resolve("timeouts.conf");
    }

    /** Returns the file that defines the synchronous standbys that commits wait for. */
    public Path standbys() {
        return state.resolve("standbys.conf");
    }

    /** Returns the file that defines the standbys that the consumers of failover slots wait for. */
    public Path standbySlots() {
        return state.resolve("standby_slots.conf");
    }

    /** Returns the file with the default of {@code max_slot_wal_keep_size}. */
    public Path slotWalLimit() {
        return state.resolve("slot_limit.conf");
    }

    /** Returns the file with the synchronized copies that are known to be consistent without a serialized snapshot. */
    public Path verifiedSlots() {
        return state.resolve("verified_slots.txt");
    }

    /** Returns the file that makes a standby synchronize the primary's failover slots. */
    public Path slotSynchronization() {
        return state.resolve("slot_sync.conf");
    }

    /** Returns the file that holds the last epoch in which this server was the primary or one of its standbys. */
    public Path epoch() {
        return state.resolve("epoch.conf");
    }

    /**
     * Returns the file that holds this node's promise: the epoch below which it no longer accepts WAL from any primary.
     */
    public Path promise() {
        return state.resolve("promise");
    }

    /** Returns the file with the parameter that shows sessions whether the server accepts client connections. */
    public Path admission() {
        return state.resolve("admission.conf");
    }

    /**
     * Returns the file whose content changes with every reload, so that a session can detect that the reload has taken
     * effect.
     */
    public Path reload() {
        return state.resolve("reload.conf");
    }

    /**
     * Returns the file with parameters that had to be raised so that the server could start as a standby. It is usually
     * empty.
     */
    public Path minimums() {
        return state.resolve("minimums.conf");
    }

    /**
     * Returns the file that overrides values in the user's configuration file that are not allowed on any node. It is
     * usually empty.
     */
    public Path floors() {
        return state.resolve("floors.conf");
    }

    /**
     * Returns the file with the TLS parameters for client connections, which apply unless the user has configured TLS.
     */
    public Path tls() {
        return state.resolve("tls.conf");
    }

    /** Returns the file that overrides TLS parameters with which the server fails to start. It is usually empty. */
    public Path tlsOverrides() {
        return state.resolve("tls.passed-over.conf");
    }

    /**
     * Returns the file with a fallback key and an untrusted certificate, used when no other certificate is available.
     */
    public Path fallbackCertificate() {
        return state.resolve("spare.pem");
    }

    /** Returns the file with the cluster-wide parameters. */
    public Path settings() {
        return state.resolve("settings.conf");
    }

    /** Returns the file with the cluster-wide parameters that the server last started with. */
    Path startedSettings() {
        return state.resolve("settings.started.conf");
    }

    /** Returns the file with the cluster-wide parameters that the server rejected. Its first line gives the reason. */
    Path refusedSettings() {
        return state.resolve("settings.refused.conf");
    }

    /** Returns the file that adds the public sockets and further listen addresses. */
    public Path listeners() {
        return state.resolve("listeners.conf");
    }

    /** Returns the file with the name of the role that the current pg_hba.conf is certain to accept from the agent. */
    public Path loginRole() {
        return state.resolve("login_role");
    }

    /** Returns the file with the cluster-wide pg_hba.conf rules. */
    public Path clusterHbaRules() {
        return state.resolve("clients.conf");
    }

    /** Returns the file with the cluster-wide pg_ident.conf mappings. */
    public Path clusterIdentMappings() {
        return state.resolve("client_maps.conf");
    }

    /** Returns the file that records the state of the cluster-wide replication slots on this node. */
    public Path slotMarks() {
        return state.resolve("slots.txt");
    }

    /** Returns the file with the primary's other logical slots, and the epoch in which each was last seen. */
    public Path seenSlots() {
        return state.resolve("seen_slots.txt");
    }

    /** Returns the file with the number of the last timeline before which the WAL archive is known to have a gap. */
    public Path archiveGap() {
        return state.resolve("archive_gap.txt");
    }

    /** Returns the file with the position up to which the WAL archive is complete. */
    public Path archiveMark() {
        return state.resolve("archive.txt");
    }

    /**
     * Returns the file that lists the replication slots that the server had before adoption, until they become
     * cluster-wide slots.
     */
    public Path formerSlots() {
        return state.resolve("former_slots.txt");
    }

    /**
     * Returns the file with a copy of the cluster-wide settings. It is in the data directory, so that every backup
     * includes it.
     */
    public Path settingsCopy() {
        return data.resolve("quorate.settings");
    }

    /** Returns the directory with copies of the primary's logical slots, which are installed at the next start. */
    public Path stagedSlots() {
        return state.resolve("slots");
    }

    /** Returns the directory for configuration that is being validated. No server is started with it. */
    public Path validationDirectory() {
        return state.resolve("trial");
    }

    public Path passwords() {
        return state.resolve("passfile");
    }

    public Path socketDirectory() {
        return new LocalSocket(state).directory();
    }

    public Path socket(int port) {
        return new LocalSocket(state).file(port);
    }

    public Path logDirectory() {
        return state.resolve("log");
    }

    public Path log() {
        return logDirectory().resolve("postgresql.log");
    }

    /** Returns the file with what this node remembers about the hosts of the cluster. */
    public Path fitness() {
        return state.resolve("fitness");
    }

    /** Returns the record of the mount points that the data needs. */
    public Path volumes() {
        return state.resolve("volumes");
    }

    /** Returns the file that exists from a start with crash recovery until the next start after a clean shutdown. */
    public Path crashRecovery() {
        return state.resolve("crash_recovery");
    }

    /** Returns the record of the known damage to table and index files. */
    public Path damage() {
        return state.resolve("damage.txt");
    }

    /** Returns the directory that retains what rewinds have discarded, with one subdirectory for each rewind. */
    public Path divergent() {
        return state.resolve("divergent");
    }

    /** Returns the directory with copies of the segments that {@code archive_command} has refused. */
    public Path unconfirmedWal() {
        return state.resolve("unconfirmed");
    }

    /** Returns the directory with the {@code pg_wal} link of data that was discarded before its clone. */
    public Path discarded() {
        return state.resolve("discarded");
    }

    Path unfinished() {
        return state.resolve("unfinished");
    }

    /** Returns the file with the cluster's system identifier, as recorded in the Raft log. */
    public Path clusterSystemIdentifier() {
        return state.resolve("system_identifier");
    }

    /** Returns the file with the system identifier of the data that this node has created with initdb. */
    public Path initdbSystemIdentifier() {
        return state.resolve("initdb_system_identifier");
    }

    /** Returns the file that records how much WAL the data directory has flushed. */
    Path flushedWal() {
        return state.resolve("flushed_wal");
    }

    /** Returns the file that identifies the current incarnation of the data directory. */
    Path incarnation() {
        return state.resolve("incarnation");
    }

    /** Returns the file that records the state of the data directory when it was detached from Quorate. */
    public Path detachRecord() {
        return state.resolve("released");
    }

    public Path wal() {
        return data.resolve(WAL);
    }

    public Path control() {
        return data.resolve("global").resolve("pg_control");
    }

    /** Returns the directory in which a clone is built. It replaces the data directory once the clone is complete. */
    public Path cloning() {
        return sibling(".cloning");
    }

    /**
     * Returns the directory in which the data for a new major version is built. It replaces the data directory once the
     * Raft log records it as the cluster's data.
     */
    public Path upgrading() {
        return sibling(".upgrading");
    }

    /**
     * Returns the path to which the data directory is moved until the Raft log has decided between it and
     * {@link #upgrading}.
     */
    public Path beforeUpgrade() {
        return sibling(".before-upgrade");
    }

    public Path sibling(String suffix) {
        Path name = Objects.requireNonNull(data.getFileName(), "the data directory must not be the root directory");
        return data.resolveSibling(name + suffix);
    }

    /** Returns the name that the data directory has while a rebuild in place overwrites it. */
    public Path rebuilding() {
        return sibling(".quorate-rebuilding");
    }
}
