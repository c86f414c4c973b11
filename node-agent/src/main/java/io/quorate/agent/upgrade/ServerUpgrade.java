package io.quorate.agent.upgrade;

import io.quorate.agent.backup.model.RecoveryResult;
import io.quorate.agent.os.DaemonThreads;
import io.quorate.agent.postgres.ActionResult;
import io.quorate.agent.postgres.ServerFigures.PendingRestart;
import io.quorate.agent.upgrade.model.Findings;
import io.quorate.agent.upgrade.model.MajorUpgrade;
import io.quorate.agent.upgrade.model.MajorUpgrade.NewSystem;
import io.quorate.agent.upgrade.model.UpgradeOrder;
import io.quorate.consensus.log.ClusterLog;
import io.quorate.consensus.log.Proposals;
import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.DatabaseReplacement;
import io.quorate.consensus.model.Epoch;
import io.quorate.consensus.model.NodeId;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Replaces the primary's data during a restart of its server, for a major upgrade, a restore or a return to retained
 * data. The node keeps the lease meanwhile; if it loses the lease, a standby takes over with the old major version. A
 * single Raft log entry makes the new data the cluster's data. After any failure before that entry, the next start uses
 * the old data.
 */
public final class ServerUpgrade implements AutoCloseable {
    /** The logger is not named after this class, because its name appears in the agent log during a restore too. */
    private static final Logger LOG = LoggerFactory.getLogger("io.quorate.agent.upgrade.DataReplacement");

    /** The maximum length of a rejection message, which is sent in a gRPC trailer that is limited to 8 kB. */
    private static final int LONGEST_REFUSAL = 5000;

    /**
     * Limits the time in which neither the programs nor their temporary servers make progress. {@link #CHECK} is the
     * same kind of limit.
     */
    private static final Duration LONGEST_STALL = Duration.ofHours(2);

    private static final Duration CHECK = Duration.ofMinutes(30);

    private final NodeId self;
    private final ClusterLog log;
    private final MajorUpgrade server;
    private final Restart restart;
    private final Replacing replacing;
    private final ExecutorService thread;
    private final AtomicBoolean isUnderWay = new AtomicBoolean();

    /**
     * Restarts the node's server and runs an action while the server is down. The action receives a callback for
     * reporting progress.
     */
    @FunctionalInterface
    public interface Restart {
        CompletableFuture<ActionResult<List<PendingRestart>>> around(Consumer<Consumer<String>> whileDown);
    }

    public ServerUpgrade(NodeId self, ClusterLog log, Proposals proposals, MajorUpgrade server, Restart restart) {
        this.self = self;
        this.log = log;
        this.server = server;
        this.restart = restart;
        this.replacing = new Replacing(log, proposals);
        this.thread = Executors.newSingleThreadExecutor(DaemonThreads.named("data-replacement"));
    }

    /**
     * Starts the data replacement. Never blocks, and the future never completes exceptionally.
     *
     * @param isTrial true to only check for obstacles; on a standby, that is the only step
     * @param phases receives a message for the operator at the start of each phase
     * @return the findings, or a failure that lists the obstacles or the error; after a failure, the old data is in use
     */
    public CompletableFuture<ActionResult<Findings>> run(
            UpgradeOrder order, boolean isTrial, String requestedBy, Consumer<String> phases) {
        if (!isUnderWay.compareAndSet(false, true)) {
            return CompletableFuture.completedFuture(
                    ActionResult.failed("another data replacement, or a check for one, is already in progress"));
        }
        return CompletableFuture.supplyAsync(() -> run(new Asked(order, requestedBy, phases), isTrial), thread)
                .handle((result, bug) -> {
                    isUnderWay.set(false);
                    if (bug != null) {
                        LOG.atError().setCause(bug).log("the {} failed with an unexpected exception", order.operation());
                        return ActionResult.failed("internal error: " + bug);
                    }
                    return result;
                });
    }

    private record Asked(UpgradeOrder order, String requestedBy, Consumer<String> phases) {}

    private ActionResult<Findings> run(Asked asked, boolean isTrial) {
        asked.phases().accept("checking " + self);
        boolean isLong = asked.order().restore().isPresent() && !isTrial;
        ActionResult<Findings> prepared =
                server.prepare(asked.order(), isTrial, asked.phases(), isLong ? LONGEST_STALL : CHECK);
        if (prepared instanceof ActionResult.Failed<Findings> failed) {
            return ActionResult.failed(failed.reason());
        }
        Findings findings = ((ActionResult.Done<Findings>) prepared).value();
        List<String> obstacles = obstacles(findings, asked.order());
        if (!obstacles.isEmpty()) {
            return ActionResult.failed(refusal(obstacles));
        }
        if (isTrial) {
            return prepared;
        }
        if (!asked.order().showsWarnings()) {
            // Older clients print only the phases, so send each warning as a phase.
            findings.warnings().forEach(warning -> asked.phases().accept("warning: " + warning.text()));
        }
        for (Findings.Warning warning : findings.warnings()) {
            LOG.atWarn()
                    .addKeyValue("node", self)
                    .addKeyValue("operation", asked.order().operation())
                    .log(warning.text());
        }
        AtomicReference<Optional<RecoveryResult>> recovered = new AtomicReference<>(Optional.empty());
        Asked planned = new Asked(asked.order().after(findings), asked.requestedBy(), asked.phases());
        return change(planned, result -> recovered.set(Optional.of(result))) instanceof ActionResult.Failed<Void> failed
                ? ActionResult.failed(failed.reason())
                : ActionResult.done(Objects.requireNonNull(recovered.get())
                        .map(findings::with)
                        .orElse(findings));
    }

    /**
     * Returns the obstacles, including severe warnings if the client is an older one. An older client shows only
     * obstacles before it asks for confirmation, so it must not get past a severe warning.
     */
    private static List<String> obstacles(Findings findings, UpgradeOrder order) {
        List<String> obstacles = new ArrayList<>(findings.obstacles());
        findings.warnings().stream()
                .filter(warning -> warning.isSevere() && !order.showsWarnings())
                .forEach(warning -> obstacles.add(
                        warning.text() + " (the current version of clusterctl lets you proceed after this warning)"));
        return obstacles;
    }

    private static String refusal(List<String> obstacles) {
        StringBuilder text = new StringBuilder(obstacles.get(0));
        int shown = 1;
        while (shown < obstacles.size() && text.length() + obstacles.get(shown).length() < LONGEST_REFUSAL) {
            text.append("; ").append(obstacles.get(shown));
            shown++;
        }
        return text + (shown < obstacles.size() ? "; and " + (obstacles.size() - shown) + " more obstacles" : "");
    }

    private ActionResult<Void> change(Asked asked, Consumer<RecoveryResult> recovered) {
        asked.phases().accept("stopping PostgreSQL");
        CompletableFuture<Optional<String>> outcome = new CompletableFuture<>();
        ActionResult<List<PendingRestart>> back = restart.around(
                        phase -> outcome.complete(whileDown(asked, phase, recovered)))
                .join();
        Optional<String> failure = outcome.getNow(Optional.of("PostgreSQL was not stopped"));
        if (failure.isPresent()) {
            String end = back instanceof ActionResult.Failed<List<PendingRestart>> failed
                    ? "; could not restart the server: " + failed.reason()
                    : "; PostgreSQL continues with the previous data";
            return ActionResult.failed(failure.get() + end);
        }
        return back instanceof ActionResult.Failed<List<PendingRestart>> failed
                ? ActionResult.failed(
                        "the cluster has switched to the new data, but PostgreSQL does not accept connections yet: " + failed.reason())
                : ActionResult.done();
    }

    /**
     * Builds and records the new data while the server is down. Runs on the operation thread. Returns an error message,
     * or empty on success.
     */
    private Optional<String> whileDown(Asked asked, Consumer<String> operation, Consumer<RecoveryResult> recovered) {
        ClusterState state = log.applied().state();
        Epoch epoch = state.lastEpoch();
        tell(asked, operation, work(asked.order()));
        ActionResult<NewSystem> made = server.make(asked.order(), LONGEST_STALL);
        if (made instanceof ActionResult.Failed<NewSystem> failed) {
            return Optional.of(failed.reason());
        }
        NewSystem system = ((ActionResult.Done<NewSystem>) made).value();
        tell(asked, operation, "recording the new data in the Raft log");
        Replacing.End end = replacing.record(new DatabaseReplacement(
                self, epoch, system.before(), system.after(), system.release(), asked.requestedBy()));
        if (end instanceof Replacing.End.Refused refused) {
            if (server.giveUp() instanceof ActionResult.Failed<Void> failed) {
                LOG.atWarn().addKeyValue("node", self).log("could not abandon the new data yet: {}", failed.reason());
            }
            return Optional.of("the cluster rejected the new data: " + refused.reason());
        }
        if (end instanceof Replacing.End.NotKnown) {
            return Optional.of(
                    "could not determine whether the cluster has switched to the new data: check the outcome with 'clusterctl events'");
        }
        system.recovered().ifPresent(recovered.andThen(result -> asked.phases().accept(result.summary())));
        system.extensions()
                .ifPresent(script -> asked.phases()
                        .accept("newer versions of extensions are available: to update them, run psql -f " + script + " on " + self + " as a superuser"));
        tell(asked, operation, "starting PostgreSQL");
        return Optional.empty();
    }

    private static String work(UpgradeOrder order) {
        if (order.restore().isPresent()) {
            return "replaying WAL up to " + order.restore().get();
        }
        return order.backTo().isPresent() ? "switching back to the retained data" : "running pg_upgrade";
    }

    private static void tell(Asked asked, Consumer<String> operation, String phase) {
        asked.phases().accept(phase);
        operation.accept(asked.order().operation() + ": " + phase);
    }

    /** Stops accepting requests. A replacement that is in progress continues until the control loop stops it. */
    @Override
    public void close() {
        thread.shutdown();
    }
}
