package io.quorate.agent.postgres.datadir;

import io.quorate.agent.postgres.LocalSocket;
import java.nio.file.Path;
import java.util.Objects;

/** Where the files of this node's server are. The state directory holds everything that the agent writes for PostgreSQL. */
public record ServerFiles(Path data, Path state) {
    /** Below a data directory. */
    public static final String WAL = "pg_wal";

    /** The same; what ALTER SYSTEM writes. */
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

    /** primary_conninfo and the slot; empty settings while the node has no upstream. */
    public Path upstream() {
        return state.resolve("upstream.conf");
    }

    /** What commits wait for. */
    public Path standbys() {
        return state.resolve("standbys.conf");
    }

    /** The epoch of the last primacy that the server belonged to. */
    public Path epoch() {
        return state.resolve("epoch.conf");
    }

    /** The epoch before which nothing is received any more. */
    public Path promise() {
        return state.resolve("promise");
    }

    /** Whether clients are admitted, as a setting that sessions can read. */
    public Path admission() {
        return state.resolve("admission.conf");
    }

    /** Changes with every reload, so that a session can tell that it has been read. */
    public Path reload() {
        return state.resolve("reload.conf");
    }

    /** Settings that had to be raised for the server to start as a standby; usually none. */
    public Path minimums() {
        return state.resolve("minimums.conf");
    }

    /** Settings in the place of those of the user's file that no node may have; usually none. */
    public Path floors() {
        return state.resolve("floors.conf");
    }

    /** How clients are offered TLS, unless the user has said so himself. */
    public Path tls() {
        return state.resolve("tls.conf");
    }

    /** Settings in the place of those for TLS with which the server does not start; usually none. */
    public Path tlsPassedOver() {
        return state.resolve("tls.passed-over.conf");
    }

    /** A key with a certificate that nobody knows, for when there is no other. */
    public Path spareCertificate() {
        return state.resolve("spare.pem");
    }

    /** Parameters that are the same on all nodes. */
    public Path settings() {
        return state.resolve("settings.conf");
    }

    /** Those that the server last started with. */
    Path startedSettings() {
        return state.resolve("settings.started.conf");
    }

    /** Those that it did not take, after a line that says why. */
    Path refusedSettings() {
        return state.resolve("settings.refused.conf");
    }

    /** Lines for clients that are the same on all nodes. */
    public Path clients() {
        return state.resolve("clients.conf");
    }

    /** Lines of pg_ident.conf that are the same on all nodes. */
    public Path clientMaps() {
        return state.resolve("client_maps.conf");
    }

    /** What is known of the slots that are the same on all nodes. */
    public Path slotMarks() {
        return state.resolve("slots.txt");
    }

    /** The number of the last timeline before which the WAL archive is known to have a gap. */
    public Path archiveGap() {
        return state.resolve("archive_gap.txt");
    }

    /** Up to where the WAL archive is whole. */
    public Path archiveMark() {
        return state.resolve("archive.txt");
    }

    /** Names of slots that a server had before Quorate, until they are those of all nodes. */
    public Path formerSlots() {
        return state.resolve("former_slots.txt");
    }

    /** The settings of all nodes once more, where every backup has them. */
    public Path settingsCopy() {
        return data.resolve("quorate.settings");
    }

    /** Copies of the primary's logical slots, for the next start. */
    public Path stagedSlots() {
        return state.resolve("slots");
    }

    /** Configuration that is tried, and no server starts with. */
    public Path trial() {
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

    /** What rewinds have discarded, each in a directory of its own. */
    public Path divergent() {
        return state.resolve("divergent");
    }

    Path unfinished() {
        return state.resolve("unfinished");
    }

    /** Of which database system the cluster's data are, as the log has told. */
    public Path clustersSystem() {
        return state.resolve("system_identifier");
    }

    /** Which life of the data directory this is. */
    Path incarnation() {
        return state.resolve("incarnation");
    }

    /** How the data were when they were given back. */
    public Path released() {
        return state.resolve("released");
    }

    public Path wal() {
        return data.resolve(WAL);
    }

    public Path control() {
        return data.resolve("global").resolve("pg_control");
    }

    /** A clone is made here, and takes the data directory's place when it is whole. */
    public Path cloning() {
        return beside(".cloning");
    }

    /** A new major release's data are made here, and take the data directory's place when the log says that they are the cluster's. */
    public Path upgrading() {
        return beside(".upgrading");
    }

    /** The data directory's place until the log has decided between it and {@link #upgrading}. */
    public Path beforeUpgrade() {
        return beside(".before-upgrade");
    }

    public Path beside(String suffix) {
        Path name = Objects.requireNonNull(data.getFileName(), "the data directory must not be the root directory");
        return data.resolveSibling(name + suffix);
    }
}
