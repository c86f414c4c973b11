package io.quorate.agent.core.loop;

import io.quorate.agent.core.decision.LastCopy;
import io.quorate.agent.core.observation.Defect;
import io.quorate.agent.core.observation.NodeView;
import io.quorate.agent.core.server.ActionResult;
import io.quorate.agent.core.server.Promoted;
import io.quorate.agent.core.server.RejoinSteps;
import io.quorate.agent.core.server.RestartSteps;
import io.quorate.consensus.command.ClusterCommand.RecordSystemIdentifier;
import io.quorate.consensus.command.ClusterCommand.ReportPromoted;
import io.quorate.consensus.command.ClusterCommand.ReserveTimeline;
import io.quorate.consensus.log.ProposalOutcome;
import io.quorate.consensus.model.Acknowledgements;
import io.quorate.consensus.model.Epoch;
import io.quorate.consensus.model.Incarnation;
import io.quorate.consensus.model.Lease;
import io.quorate.consensus.model.NodeId;
import io.quorate.consensus.model.ReservedTimeline;
import io.quorate.consensus.model.SyncSet;
import io.quorate.consensus.model.Timeline;
import io.quorate.consensus.model.WalPosition;
import java.time.Duration;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Promotes the lease holder: reserves a timeline number in the Raft log, promotes the server onto it, and records the
 * promotion. No client is admitted until the promotion is recorded and its epoch is established, so no commit is
 * acknowledged on a timeline that the Raft log does not know. Runs on the operation thread.
 */
final class PromoteOperation {
    private static final Logger LOG = LoggerFactory.getLogger(PromoteOperation.class);
    private static final Duration SLOTS = Duration.ofSeconds(5);
    private static final Duration PROMOTION = Duration.ofSeconds(30);
    private static final Duration START = Duration.ofMinutes(10);
    private static final Duration PREPARATION = Duration.ofSeconds(30);
    private static final Duration ADMISSION = Duration.ofSeconds(10);
    private static final int TRIES = 3;

    /**
     * The maximum number of timeline numbers to skip. Each skipped number costs a file, and a node with foreign data
     * may report any number.
     */
    private static final int MAX_SKIPPED_TIMELINES = 16;

    private final NodeParts parts;
    private final BlockingProposals proposals;
    private final NodeView view;
    private final SyncSet set;
    private final Epoch epoch;
    private final LeaseCheck lease;
    private final WalCheck wal;

    /**
     * Creates the operation.
     *
     * @param set the synchronous standbys that apply from the first commit
     */
    PromoteOperation(NodeParts parts, BlockingProposals proposals, NodeView view, SyncSet set) {
        this.parts = parts;
        this.proposals = proposals;
        this.view = view;
        this.set = set;
        this.epoch = view.state().lastEpoch();
        this.lease = new LeaseCheck(parts, epoch);
        this.wal = new WalCheck(parts, view);
    }

    ActionResult<Promoted> run() {
        Optional<String> refusal = establishIdentity().or(() -> wal.beforePromotion(lease::isSafe, PROMOTION));
        if (refusal.isPresent()) {
            return ActionResult.failed(refusal.get());
        }
        if (checkAttachedStandbys() instanceof ActionResult.Failed<Void> failed) {
            return ActionResult.failed(failed.reason());
        }
        Optional<Timeline> reserved = reserve(view.server().position(), this::reserveWal);
        if (reserved.isEmpty()) {
            return notReserved();
        }
        ActionResult<Promoted> result = parts.server()
                .promote(
                        reserved.get(), epoch, set, () -> wal.duringPromotion().isEmpty() && lease.isSafe(), PROMOTION);
        return result instanceof ActionResult.Done<Promoted> done
                ? afterPromotion(done.value())
                : wal.duringPromotion().map(ActionResult::<Promoted>failed).orElse(result);
    }

    /**
     * Promotes a server that is down after a clean shutdown, which ends its WAL with a complete record. The server then
     * blocks commits until rule N22 has applied the synchronous standbys.
     *
     * @param judging finds the defect with which the started server would give wrong data
     * @return empty after the promotion; otherwise why the server is down, which alone is no reason to release the lease
     */
    ActionResult<Optional<String>> runWithoutRecovery(WalPosition end, Supplier<Optional<Defect>> judging) {
        Optional<String> refusal = establishIdentity();
        if (refusal.isPresent()) {
            return ActionResult.failed(refusal.get());
        }
        Optional<String> doubt = wal.beforeSkippingRecovery(end);
        if (doubt.isPresent()) {
            return ActionResult.done(doubt);
        }
        // The slots are created after the start, before the first checkpoint can remove any WAL.
        Optional<Timeline> reserved = reserve(Optional.of(end), () -> {});
        if (reserved.isEmpty()) {
            return notReserved();
        }
        RestartSteps steps = parts.server().restartSteps().orElseThrow();
        return switch (steps.promoteWithoutRecovery(end, reserved.get(), epoch, lease::isSafe, START)) {
            case ActionResult.Failed<Promoted> failed -> ActionResult.done(Optional.of(failed.reason()));
            case ActionResult.Done<Promoted>(Promoted promoted) -> recordIfFit(promoted, steps, judging);
        };
    }

    /**
     * Records the promotion, or stops a server that would give wrong data. Its subscription workers may already have
     * written misordered index entries, but no standby follows a promotion that is not recorded.
     */
    private ActionResult<Optional<String>> recordIfFit(
            Promoted promoted, RestartSteps steps, Supplier<Optional<Defect>> judging) {
        // The first primary has no predecessor from which it could differ.
        Optional<Defect> defect = view.state().history().isEmpty() ? Optional.empty() : judging.get();
        ActionResult<?> result = defect.isPresent() ? steps.stopForRestart(START) : afterPromotion(promoted);
        return result instanceof ActionResult.Failed<?> failed
                ? ActionResult.failed(failed.reason())
                : ActionResult.done(defect.map(found -> "this node would give wrong data: " + found.cause()));
    }

    /** Verifies the incarnation, and records the system identifier of a first primary. Returns the reason for a failure. */
    private Optional<String> establishIdentity() {
        if (!isIncarnationKnown()) {
            return Optional.of("could not verify that the data directory is the one with which this node was elected");
        }
        // Record the system identifier before reserving a timeline. Once one is reserved, only the last lease holder
        // may become the first primary.
        return view.state().systemIdentifier().isEmpty() ? recordIdentity() : Optional.empty();
    }

    private <T> ActionResult<T> notReserved() {
        return ActionResult.failed("could not reserve a timeline number in epoch " + epoch);
    }

    /**
     * Checks a restart in place, during which the standbys stay pointed at this server and their acknowledgements keep counting. A failure releases
     * the lease, and in the next epoch each standby's agent examines its WAL before it follows.
     */
    private ActionResult<Void> checkAttachedStandbys() {
        boolean isRestartInPlace = view.state().history().stream()
                .anyMatch(earlier -> earlier.epoch().equals(epoch));
        Optional<RejoinSteps> steps = parts.server().rejoinSteps();
        return isRestartInPlace && !standbys().isEmpty() && steps.isPresent()
                ? steps.get().requireSafeTimelineSwitch(lease::isSafe, PROMOTION)
                : ActionResult.done();
    }

    /**
     * Creates the replication slots before the promotion. A failure does not prevent the promotion. The slots are then
     * created after it, and hold the WAL from the fork on.
     */
    private void reserveWal() {
        Optional<RejoinSteps> steps = parts.server().rejoinSteps();
        if (steps.isPresent()
                && steps.get().reserveWal(standbys(), SLOTS) instanceof ActionResult.Failed<Void> failed) {
            LOG.atWarn()
                    .addKeyValue("node", parts.self())
                    .addKeyValue("reason", failed.reason())
                    .log("could not create the replication slots before the promotion");
        }
    }

    /**
     * Returns false if the lease names a data directory incarnation but the current one is unknown. The directory may
     * then be a different one, and any WAL that it lacks would be lost.
     */
    private boolean isIncarnationKnown() {
        Optional<Incarnation> chosen = view.state().lease().flatMap(Lease::incarnation);
        return chosen.isEmpty() || view.server().incarnation().isPresent();
    }

    private Optional<Timeline> reserve(Optional<WalPosition> end, Runnable meanwhile) {
        for (int i = 0; i < TRIES; i++) {
            Timeline wanted = nextTimeline(end);
            ProposalOutcome outcome =
                    proposals.propose(new ReserveTimeline(parts.self(), epoch, wanted), i == 0 ? meanwhile : () -> {});
            if (outcome.isApplied()) {
                return Optional.of(wanted);
            }
        }
        return Optional.empty();
    }

    /**
     * Returns a timeline number above every reserved one and above this server's own. It also exceeds any timeline that
     * was just created manually on another node, which could later be mistaken for this one.
     */
    private Timeline nextTimeline(Optional<WalPosition> end) {
        Optional<Timeline> last = parts.log().applied().state().lastTimeline().map(ReservedTimeline::timeline);
        Optional<Timeline> own = end.map(WalPosition::timeline);
        long highest = Math.max(
                last.map(Timeline::number).orElse(0L), own.map(Timeline::number).orElse(0L));
        long seen = parts.statuses().others().values().stream()
                .flatMap(other -> other.status().timeline().stream())
                .mapToLong(Timeline::number)
                .filter(number -> number <= highest + MAX_SKIPPED_TIMELINES)
                .max()
                .orElse(0);
        return new Timeline(Math.max(highest, seen) + 1);
    }

    private ActionResult<Promoted> afterPromotion(Promoted promoted) {
        Optional<String> refusal = wal.afterPromotion(promoted);
        if (refusal.isPresent()) {
            return ActionResult.failed(refusal.get());
        }
        // A standby cluster has the roles and databases of its source.
        if (view.state().history().isEmpty() && view.state().standby().isEmpty()) {
            ActionResult<Void> prepared = parts.server().prepareForClients(PREPARATION);
            if (prepared instanceof ActionResult.Failed<Void> failed) {
                return ActionResult.failed(failed.reason());
            }
        }
        if (!record(promoted)) {
            return ActionResult.failed("could not record the promotion to timeline " + promoted.timeline());
        }
        ActionResult<Void> slots = parts.server().reconcileSlots(standbys(), ADMISSION);
        return slots instanceof ActionResult.Failed<Void> failed
                ? ActionResult.failed(failed.reason())
                : ActionResult.done(promoted);
    }

    private Optional<String> recordIdentity() {
        Optional<Long> local = view.server().systemIdentifier();
        if (local.isEmpty()) {
            return Optional.of("could not determine the system identifier of this node's data directory");
        }
        ProposalOutcome outcome = proposals.propose(new RecordSystemIdentifier(parts.self(), epoch, local.get()));
        return outcome.isApplied()
                ? Optional.empty()
                : Optional.of("could not record the system identifier: " + outcome);
    }

    private boolean record(Promoted promoted) {
        // The agent's ID is random, and one agent never uses a timeline twice.
        boolean hasId = view.state().formatVersion() >= Acknowledgements.FORMAT;
        ReportPromoted report = new ReportPromoted(
                parts.self(),
                epoch,
                promoted.timeline(),
                promoted.parentTimeline(),
                promoted.forkLsn(),
                hasId ? parts.agentIncarnation().hashCode() : 0,
                hasId
                        && LastCopy.kept(view)
                                .filter(own -> own.isForeignTo(view.state()))
                                .isPresent());
        for (int i = 0; i < TRIES; i++) {
            if (proposals.propose(report).isApplied()) {
                return true;
            }
        }
        return false;
    }

    private Set<NodeId> standbys() {
        return view.state().layout().standbysOf(parts.self());
    }
}
