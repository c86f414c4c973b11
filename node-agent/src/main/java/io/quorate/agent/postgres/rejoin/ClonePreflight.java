package io.quorate.agent.postgres.rejoin;

import io.quorate.agent.core.observation.DataDirectory;
import io.quorate.agent.core.server.Upstream;
import io.quorate.agent.postgres.config.ManagedFiles;
import io.quorate.agent.postgres.config.ServerContext;
import io.quorate.agent.postgres.config.SessionObservation;
import io.quorate.agent.postgres.datadir.DataDirectoryProbe;
import io.quorate.agent.postgres.datadir.Deadline;
import io.quorate.agent.postgres.datadir.OperationFailed;
import io.quorate.agent.postgres.datadir.OperationNotStarted;
import io.quorate.agent.postgres.datadir.ServerFiles;
import io.quorate.agent.postgres.session.ServerSession;
import io.quorate.agent.postgres.wal.WalSegments;
import io.quorate.common.LegacyText;
import io.quorate.common.host.FailureText;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Checks whether a clone can succeed, while the data that it will replace is still in use. */
final class ClonePreflight {
    private static final Logger LOG = LoggerFactory.getLogger(ClonePreflight.class);
    private static final Duration CONNECT = Duration.ofSeconds(5);
    /**
     * The time limit for measuring the source's size, which reads the metadata of every file. The operator who
     * requested the clone waits for it.
     */
    private static final Duration SIZE_QUERY_TIMEOUT = Duration.ofMinutes(2);

    /** The minimum number of WAL segments that come with a clone. */
    private static final int SEGMENTS = 2;

    private final ServerContext context;
    private final Upstream upstream;
    private final Optional<Long> system;
    private final boolean discards;
    private final Deadline deadline;

    /**
     * Creates the check for a clone from the given upstream.
     *
     * @param system the system identifier that the clone must have; empty while it is unknown
     * @param discards true if the current data is deleted before the copy
     */
    ClonePreflight(
            ServerContext context, Upstream upstream, Optional<Long> system, boolean discards, Deadline deadline) {
        this.discards = discards;
        this.context = context;
        this.upstream = upstream;
        this.system = system;
        this.deadline = deadline;
    }

    /**
     * Runs the checks, and returns the layout for the clone.
     *
     * @param reused the data that a rebuild in place overwrites
     * @throws OperationNotStarted if a requirement is not met; nothing has been changed in that case
     */
    CloneLayout run(CloneSource source, Optional<Path> reused) throws OperationFailed, InterruptedException {
        try {
            new DataDirectorySwap(context).requireRenamable();
            boolean isReceiving = isReceiving();
            new ManagedFiles(context).writePassFile();
            Map<String, String> tablespaces = source.check(isReceiving, deadline);
            RejoinSource primary = new RejoinSource(context, upstream, deadline);
            if (DataDirectoryProbe.state(context.files(), context.rejoin()) == DataDirectory.PRESENT) {
                primary.requireNoOtherSystem(system);
            }
            CloneLayout layout = CloneLayout.of(context, tablespaces.values());
            if (reused.isPresent()) {
                layout = layout.reusing(reused.get(), tablespaces);
            }
            new IncompleteClone(context).remove();
            requireDiskSpace(source.server(), reused.orElse(context.files().cloning()), layout);
            var _ = primary.programs();
            return layout;
        } catch (OperationNotStarted e) {
            throw e;
        } catch (OperationFailed | IOException e) {
            throw new OperationNotStarted(FailureText.of(e));
        }
    }

    /**
     * Returns true if the local server's WAL receiver is connected. Fails if the server accepts writes, because such a
     * server must never be replaced. A server in an unfinished directory is not queried, because one that an agent was
     * starting when it crashed may never respond.
     */
    private boolean isReceiving() throws OperationNotStarted {
        if (context.processes().all().isEmpty() || context.rejoin().isUnderWay()) {
            return false;
        }
        try (ServerSession session = context.sessions().open(deadline.atMost(CONNECT))) {
            SessionObservation look = SessionObservation.of(session);
            if (!look.isInRecovery()) {
                throw new OperationNotStarted(
                        "a server that accepts writes is running in the data directory; it is left untouched");
            }
            return look.receiver().isConnected();
        } catch (SQLException e) {
            // The code that stops the server checks again.
            return false;
        }
    }

    private void requireDiskSpace(Upstream measured, Path target, CloneLayout layout)
            throws IOException, OperationNotStarted {
        DiskSpaceCheck space = new DiskSpaceCheck();
        if (discards) {
            new OldDataDiscard(context).prepare(space);
        }
        Map<String, Long> sizes;
        long wal;
        Deadline counting = deadline.atMost(SIZE_QUERY_TIMEOUT);
        try (ServerSession session =
                context.sessions().openUpstream(measured, context.secrets().replicationPassword(), counting)) {
            sizes = SourceSize.of(session);
            wal = SEGMENTS * WalSegments.segmentSize(session);
        } catch (SQLException | OperationFailed e) {
            // The copy itself fails if space runs out.
            LOG.atWarn()
                    .addKeyValue("node", context.settings().node())
                    .addKeyValue("upstream", measured.node())
                    .log("could not determine how much disk space the clone needs: {}", FailureText.of(e));
            return;
        }
        addGrowth(space, target, sizes.getOrDefault(SourceSize.MAIN, 0L));
        space.add(layout.wal().orElse(target.resolve(ServerFiles.WAL)), wal);
        for (Map.Entry<String, Path> tablespace : layout.tablespaces().entrySet()) {
            addGrowth(space, tablespace.getValue(), sizes.getOrDefault(tablespace.getKey(), 0L));
        }
        space.add(context.settings().reserved());
        Optional<String> shortage = space.shortage();
        if (shortage.isPresent()) {
            // The hint comes first, because the status truncates long messages.
            String beside =
                    discards || DataDirectoryProbe.isEmpty(context.files().data())
                            ? ""
                            : " in addition to the current data ('clusterctl reinit "
                                    + context.settings().node() + " --discard-old-data' deletes that first)";
            throw new OperationNotStarted(LegacyText.NO_SPACE_LEFT + " for a clone" + beside + ": " + shortage.get());
        }
    }

    /** Requires only the space that the directory does not occupy yet. */
    private static void addGrowth(DiskSpaceCheck space, Path directory, long bytes) throws IOException {
        long present = Files.exists(directory) ? RetainedRejoinData.bytesBelow(directory) : 0;
        space.add(directory, Math.max(0, bytes - present));
    }
}
