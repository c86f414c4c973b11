package io.quorate.agent.feature.backup.restore;

import io.quorate.agent.core.server.ServerConfig;
import io.quorate.agent.os.RawText;
import io.quorate.agent.os.Volume;
import io.quorate.agent.postgres.config.ConfigTree;
import io.quorate.agent.postgres.config.HbaText;
import io.quorate.agent.postgres.config.ManagedFiles;
import io.quorate.agent.postgres.config.OwnedSettings;
import io.quorate.agent.postgres.config.ServerContext;
import io.quorate.agent.postgres.datadir.DataDirectoryProbe;
import io.quorate.agent.postgres.datadir.Deadline;
import io.quorate.agent.postgres.datadir.OperationFailed;
import io.quorate.agent.postgres.datadir.ServerFiles;
import io.quorate.agent.postgres.rejoin.CloneLayout;
import io.quorate.agent.postgres.rejoin.SourceSize;
import io.quorate.agent.postgres.session.ServerSession;
import io.quorate.common.host.FailureText;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * The running server on this host, from which a rehearsal takes its data and configuration. It is only read.
 *
 * @param tablespaces the locations of the tablespaces, by OID
 * @param rules the raw text of the server's pg_hba.conf
 */
record RehearsedNode(ServerContext node, Map<String, String> tablespaces, long bytes, String rules) {
    private static final Duration CONNECT = Duration.ofMinutes(10);

    /** The parameters with which the clone would write to the node's files, retain WAL or double its shared memory. */
    private static final Set<String> OMITTED = Set.of(
            "logging_collector",
            "log_destination",
            "external_pid_file",
            "stats_temp_directory",
            "wal_keep_size",
            "shared_buffers");

    static RehearsedNode inspect(ServerContext node, int port) throws IOException, OperationFailed {
        requireFreePort(node.settings(), port);
        try (ServerSession session = node.sessions().openNew(Deadline.in(CONNECT))) {
            if (!session.isTrue("SELECT current_setting(?)::boolean", HbaText.ADMISSION_SETTING)) {
                throw new OperationFailed("this node does not accept clients yet: see 'clusterctl status'");
            }
            // A backup of a standby ends at its minimum recovery point. Only a restartpoint that has nothing to do, as
            // the one of pg_basebackup after this one, advances that point to the last replayed record.
            session.execute("CHECKPOINT");
            return new RehearsedNode(
                    node,
                    CloneLayout.tablespacesOf(session),
                    SourceSize.of(session).values().stream()
                            .mapToLong(Long::longValue)
                            .sum(),
                    RawText.read(node.files().hba()));
        } catch (SQLException e) {
            throw new OperationFailed(
                    "could not query this node's server, which must be running (see 'clusterctl status')", e);
        }
    }

    private static void requireFreePort(ServerConfig node, int port) throws OperationFailed {
        if (port == node.port()) {
            throw new OperationFailed("port " + port + " belongs to this node: choose another one with --port");
        }
        try (ServerSocket socket = new ServerSocket()) {
            socket.bind(new InetSocketAddress(port));
        } catch (IOException e) {
            throw new OperationFailed("could not listen on port " + port + " (" + FailureText.of(e)
                    + "): choose another one with --port");
        }
    }

    /** Returns true if files in the directory take disk space from the node's data or WAL. */
    boolean sharesVolumeWith(Path directory) throws IOException {
        for (Path used : Stream.concat(
                        Stream.of(node.files().data(), node.files().wal()),
                        tablespaces.values().stream().map(Path::of))
                .toList()) {
            if (Volume.device(used) == Volume.device(directory)) {
                return true;
            }
        }
        return false;
    }

    /** Takes a base backup. It runs as a program of the copy, so that the agent does not mistake it for one of its own. */
    void copyTo(ServerContext copy, Path data, Path tablespaceRoot, Deadline deadline)
            throws OperationFailed, InterruptedException {
        Map<String, Path> mapping = new TreeMap<>();
        tablespaces.forEach((oid, location) -> mapping.put(location, tablespaceRoot.resolve(oid)));
        List<String> arguments = new ArrayList<>(List.of(
                "--pgdata=" + data,
                "--host=" + node.files().socketDirectory(),
                "--port=" + node.settings().port(),
                "--username=" + node.sessions().loginRole(),
                "--checkpoint=fast",
                "--status-interval=1",
                "--no-password"));
        arguments.addAll(new CloneLayout(Optional.empty(), mapping).arguments());
        int version = DataDirectoryProbe.majorVersion(node.files().data())
                .orElseThrow(() -> new OperationFailed(
                        "could not read PG_VERSION in " + node.files().data()));
        var _ = copy.programs().forMajorVersion(version, deadline).output("pg_basebackup", arguments, deadline);
    }

    /** Returns the node's parameters, without those that connect it to other servers or to an archive. */
    Map<String, String> isolatedSettings() throws IOException {
        Map<String, String> settings = new TreeMap<>();
        for (Path file : List.of(node.files().config(), node.files().data().resolve(ServerFiles.AUTO_CONFIG))) {
            ConfigTree.linesOf(file).stream()
                    .map(ConfigTree.Line::content)
                    .filter(line -> !line.isInclude() && isCopied(line.name()))
                    .forEach(line -> settings.put(line.name(), RawText.readable(line.value())));
        }
        settings.putAll(StanzaTakeover.ISOLATION);
        // Schedulers and replication extensions are background workers, so this stops them all while their libraries
        // stay loaded.
        settings.put("max_worker_processes", "0");
        // The node needs its huge pages again after a restart.
        settings.put("huge_pages", "off");
        settings.put("cluster_name", "rehearsal");
        return settings;
    }

    private static boolean isCopied(String name) {
        return name.equals("listen_addresses")
                || (!OwnedSettings.includes(name)
                        && !ManagedFiles.ARCHIVING.contains(name)
                        && !StanzaTakeover.reachesProduction(name)
                        && !OMITTED.contains(name));
    }
}
