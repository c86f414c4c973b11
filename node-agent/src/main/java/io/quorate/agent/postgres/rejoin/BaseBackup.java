package io.quorate.agent.postgres.rejoin;

import io.quorate.agent.core.fencing.StartLock;
import io.quorate.agent.core.server.Upstream;
import io.quorate.agent.os.ProgramRun;
import io.quorate.agent.os.RawText;
import io.quorate.agent.postgres.config.ServerContext;
import io.quorate.agent.postgres.datadir.Deadline;
import io.quorate.agent.postgres.datadir.OperationFailed;
import io.quorate.agent.postgres.datadir.PostgresPrograms;
import io.quorate.agent.postgres.datadir.ServerFiles;
import io.quorate.agent.postgres.rewind.TransferProgress;
import io.quorate.agent.postgres.session.ServerSession;
import io.quorate.agent.postgres.session.StandbyName;
import io.quorate.agent.postgres.session.UpstreamConfig;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Copies the primary or a standby with pg_basebackup. */
final class BaseBackup implements CloneSource {
    private static final Duration CONNECT = Duration.ofSeconds(5);
    private static final Duration SLOT_RELEASE = Duration.ofSeconds(5);
    private static final Duration POLL = Duration.ofMillis(50);
    /**
     * The number of connections that pg_basebackup needs: one for the files, and one for the WAL that is written in the
     * meantime.
     */
    private static final int CONNECTIONS = 2;

    private final ServerContext context;
    private final Upstream upstream;
    private final Upstream primary;
    private final long maxRate;

    BaseBackup(ServerContext context, Upstream upstream, Upstream primary, long maxRate) {
        this.context = context;
        this.upstream = upstream;
        this.primary = primary;
        this.maxRate = maxRate;
    }

    @Override
    public String name() {
        return upstream.node().name();
    }

    @Override
    public Upstream server() {
        return upstream;
    }

    private boolean isPrimary() {
        return upstream.node().equals(primary.node());
    }

    @Override
    public Map<String, String> check(boolean isReceiving, Deadline deadline) throws OperationFailed {
        RejoinSource source = new RejoinSource(context, upstream, deadline);
        if (isPrimary() && !context.cluster().isFollowingStandby()) {
            // The connection of this node's own WAL receiver becomes free when the server is stopped.
            source.requireReady(CONNECTIONS - (isReceiving ? 1 : 0));
        } else {
            source.requireStandbyOf(new RejoinSource(context, primary, deadline), CONNECTIONS);
        }
        return source.run(CloneLayout::tablespacesOf);
    }

    @Override
    public void copy(Path directory, CloneLayout layout, CloneProgress progress, Duration stallLimit)
            throws IOException, SQLException, OperationFailed, InterruptedException {
        Deadline preparation = Deadline.in(stallLimit);
        PostgresPrograms programs = new RejoinSource(context, upstream, preparation).programs();
        List<String> arguments = arguments(directory, layout, preparation);
        // A setting that suits only the source, such as default_transaction_read_only, must not reach a future primary.
        Optional<String> autoConfig = isPrimary()
                ? Optional.empty()
                : Optional.of(new RejoinSource(context, primary, preparation)
                        .run(session -> StartLock.without(session.rawFile(ServerFiles.AUTO_CONFIG))));
        // Measure the copied bytes, not the activity of the processes: the one that streams WAL keeps writing when
        // the copy hangs.
        TransferProgress transfer = new TransferProgress((copied, total) -> progress.update(copied, 0, total));
        Deadline deadline = Deadline.afterStall(stallLimit, () -> {
            if (transfer.measure().isEmpty()) {
                progress.phase("waiting for the checkpoint of " + upstream.node());
            }
            return transfer.measure();
        });
        ProgramRun run = programs.run("pg_basebackup", arguments, deadline, transfer::read);
        if (!run.isSuccess()) {
            throw new OperationFailed(TransferProgress.failure(
                    "pg_basebackup", run, context.settings().node(), upstream.node()));
        }
        if (autoConfig.isPresent()) {
            context.writer().write(directory.resolve(ServerFiles.AUTO_CONFIG), RawText.bytes(autoConfig.get()));
        }
    }

    private List<String> arguments(Path fresh, CloneLayout layout, Deadline deadline)
            throws SQLException, OperationFailed, InterruptedException {
        String name = StandbyName.forClone(context.settings().node());
        int version = Integer.parseInt(context.programs().version(deadline).replaceFirst("\\D.*", ""));
        List<String> arguments = new ArrayList<>(List.of(
                "-D",
                fresh.toString(),
                "-d",
                UpstreamConfig.programConninfo(name, upstream, context.files().passwords(), version),
                "--wal-method=stream",
                "--checkpoint=fast",
                "--progress",
                // An overloaded primary may be too slow to request a reply within wal_sender_timeout.
                "--status-interval=1",
                "--no-password"));
        arguments.addAll(layout.arguments());
        if (maxRate > 0) {
            arguments.add("--max-rate=" + maxRate / 1024 + "k");
        }
        if (isPrimary() && !upstream.isSource() && hasFreeSlot(deadline)) {
            arguments.add("--slot=" + context.ownSlot());
        }
        return arguments;
    }

    /**
     * Returns true if this node's replication slot can be used for the clone. With the slot, the upstream retains the
     * WAL that follows the clone until the node streams. An invalidated slot is useless, and aborts the copy since
     * PostgreSQL 18; the upstream's agent recreates it.
     */
    private boolean hasFreeSlot(Deadline deadline) throws SQLException, OperationFailed, InterruptedException {
        String password = context.secrets().replicationPassword();
        Deadline release = deadline.atMost(SLOT_RELEASE);
        try (ServerSession session = context.sessions().openUpstream(upstream, password, deadline.atMost(CONNECT))) {
            while (true) {
                List<List<Optional<String>>> slot = session.rows(
                        "SELECT active, wal_status FROM pg_replication_slots WHERE slot_name = ?", context.ownSlot());
                boolean isTaken = !slot.isEmpty() && slot.get(0).get(0).equals(Optional.of("t"));
                if (!isTaken || release.hasPassed()) {
                    return !isTaken && !slot.isEmpty() && !slot.get(0).get(1).equals(Optional.of("lost"));
                }
                // The slot is still held by the WAL sender for the server that was just stopped.
                Thread.sleep(POLL.toMillis());
            }
        }
    }
}
