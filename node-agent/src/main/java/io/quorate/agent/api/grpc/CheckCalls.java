package io.quorate.agent.api.grpc;

import io.quorate.agent.config.AgentConfig;
import io.quorate.agent.core.fencing.LoadReport;
import io.quorate.agent.core.server.ReservedSpace;
import io.quorate.agent.core.server.ServerStatistics;
import io.quorate.agent.os.scheduling.ProtectionMethod;
import io.quorate.agent.postgres.rejoin.CloneSpace;
import io.quorate.common.LegacyText;
import io.quorate.consensus.log.ClusterLog;
import io.quorate.consensus.log.Leadership;
import io.quorate.consensus.model.NodeId;
import io.quorate.proto.v1.ArchiverFigures;
import io.quorate.proto.v1.CheckNodeReply;
import io.quorate.proto.v1.DiskFigures;
import io.quorate.proto.v1.ProtectionFigures;
import io.quorate.proto.v1.RaftFigures;
import io.quorate.proto.v1.SlotFigures;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;

/**
 * Collects this node's diagnostics for {@code clusterctl check}; no decision depends on them. Each probe runs on its
 * own thread, and concurrent callers share one run, so a hanging server or disk affects nothing else. A value that is
 * not available in time is reported as unknown.
 */
public final class CheckCalls {
    /** The timeout for the probes. It is shorter than the default client timeout of 3 s. */
    private static final Duration LIMIT = Duration.ofSeconds(2);

    private final NodeId self;
    private final ClusterLog log;
    private final Optional<WatchedServer> watched;
    private final Optional<SharedProbe<Integer>> guards;
    private final Optional<SharedProbe<ServerStatistics>> server;
    private final SharedProbe<List<DiskFigures>> disks;
    private final Optional<SharedProbe<Optional<String>>> cloneSpace;

    /**
     * Creates the handler for this node.
     *
     * @param watched the statistics of the local server; empty on a witness
     */
    public CheckCalls(AgentConfig config, ClusterLog log, Optional<WatchedServer> watched) {
        this(
                config.node(),
                log,
                watched,
                new DiskSpaceProbe(config)::measure,
                config.postgres()
                        .map(postgres -> new CloneSpace(
                                postgres.data(),
                                new ReservedSpace(
                                        config.directories().raft(),
                                        config.raft().minFreeSpaceBytes()))));
    }

    /**
     * Creates the handler with a custom disk probe.
     *
     * @param disks reads the disk usage; it may block, and fails with a message for the operator
     */
    CheckCalls(NodeId self, ClusterLog log, Optional<WatchedServer> watched, Callable<List<DiskFigures>> disks) {
        this(self, log, watched, disks, Optional.empty());
    }

    private CheckCalls(
            NodeId self,
            ClusterLog log,
            Optional<WatchedServer> watched,
            Callable<List<DiskFigures>> disks,
            Optional<CloneSpace> cloneSpace) {
        this.cloneSpace = cloneSpace.map(space -> new SharedProbe<>("check-clone", space::shortage));
        this.self = self;
        this.log = log;
        this.watched = watched;
        this.guards = watched.map(each ->
                new SharedProbe<>("check-guards", () -> each.workingGuards().getAsInt()));
        this.server = watched.map(
                each -> new SharedProbe<>("check-server", () -> each.figures().query(LIMIT)));
        this.disks = new SharedProbe<>("check-disks", disks);
    }

    /** Runs all probes. The future completes within {@link #LIMIT}, and never exceptionally. */
    public CompletableFuture<CheckNodeReply> check() {
        long arrived = System.nanoTime();
        CheckNodeReply.Builder reply = CheckNodeReply.newBuilder()
                .setNode(self.name())
                .setWitness(server.isEmpty())
                .setRaft(raft());
        watched.flatMap(each -> each.load().get()).map(CheckCalls::toProto).ifPresent(reply::setProtection);
        return CompletableFuture.allOf(
                        collect(Optional.of(disks), LegacyText.CHECK_DISKS, reply, reply::addAllDisks),
                        collect(
                                cloneSpace,
                                LegacyText.CHECK_CLONE,
                                reply,
                                shortage -> reply.setCloneShortage(shortage.orElse(""))),
                        collect(guards, LegacyText.CHECK_GUARDS, reply, reply::setGuards),
                        collect(server, LegacyText.CHECK_SERVER, reply, figures -> addServerStatistics(figures, reply)))
                .thenApply(all -> reply.setTookMs(
                                Duration.ofNanos(System.nanoTime() - arrived).toMillis())
                        .setClockMs(System.currentTimeMillis())
                        .build());
    }

    /**
     * Adds the result of one probe to the reply. The probes finish on different threads, so writes to the reply are
     * synchronized.
     */
    private static <T> CompletableFuture<?> collect(
            Optional<SharedProbe<T>> probe, String what, CheckNodeReply.Builder reply, Consumer<T> addToReply) {
        return probe.<CompletableFuture<?>>map(each -> each.get(LIMIT).handle((value, failure) -> {
                    synchronized (reply) {
                        if (failure == null) {
                            addToReply.accept(value);
                        } else {
                            reply.addUnknown(LegacyText.checkFailure(what, reason(failure)));
                        }
                    }
                    return reply;
                }))
                .orElseGet(() -> CompletableFuture.completedFuture(reply));
    }

    private static String reason(Throwable failure) {
        Throwable cause =
                failure instanceof CompletionException && failure.getCause() != null ? failure.getCause() : failure;
        return cause instanceof TimeoutException
                ? "no response within " + LIMIT.toSeconds() + " s"
                : String.valueOf(cause.getMessage());
    }

    private static ProtectionFigures toProto(LoadReport report) {
        return ProtectionFigures.newBuilder()
                .setMethod(report.method().map(ProtectionMethod::word).orElse(""))
                .setProcesses(report.processes())
                .setStopTimeMs(report.stopTime().toMillis())
                .build();
    }

    private RaftFigures raft() {
        Leadership leadership = log.leadership();
        return RaftFigures.newBuilder()
                .setLeader(leadership.leader().map(NodeId::name).orElse(""))
                .setTerm(leadership.term())
                .setAppliedIndex(log.applied().index())
                .build();
    }

    private static void addServerStatistics(ServerStatistics figures, CheckNodeReply.Builder reply) {
        ServerStatistics.Archiver archiver = figures.archiver();
        reply.getServerBuilder()
                .setArchiver(ArchiverFigures.newBuilder()
                        .setEnabled(archiver.isEnabled())
                        .setReady(archiver.ready())
                        .setFailing(archiver.isFailing())
                        .setLastFailed(archiver.lastFailed()));
        reply.getServerBuilder()
                .setSettingsVersion(figures.configuration().version())
                .setSettingsRefusal(figures.configuration().refusal().orElse(""));
        figures.configuration()
                .pending()
                .forEach(setting -> reply.getServerBuilder().addPendingRestarts(ServerCalls.toProto(setting)));
        figures.slotWalLimitBytes().ifPresent(reply.getServerBuilder()::setSlotWalLimitBytes);
        for (ServerStatistics.Slot slot : figures.slots()) {
            SlotFigures.Builder slotMessage = SlotFigures.newBuilder()
                    .setName(slot.name())
                    .setActive(slot.isActive())
                    .setLost(slot.isLost());
            slot.retainedBytes().ifPresent(slotMessage::setRetainedBytes);
            reply.getServerBuilder().addSlots(slotMessage);
        }
    }
}
