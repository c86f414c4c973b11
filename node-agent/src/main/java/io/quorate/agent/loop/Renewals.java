package io.quorate.agent.loop;

import io.quorate.agent.fencing.LeaseClock;
import io.quorate.agent.fencing.LeaseGuard;
import io.quorate.agent.fencing.LeaseMargin;
import io.quorate.agent.fencing.SentAt;
import io.quorate.agent.observation.GuardView;
import io.quorate.agent.observation.NodeView;
import io.quorate.agent.observation.RenewalView;
import io.quorate.consensus.command.ClusterCommand;
import io.quorate.consensus.command.ClusterCommand.RenewLease;
import io.quorate.consensus.command.ClusterCommand.RenewLeaseFor;
import io.quorate.consensus.command.Rejection;
import io.quorate.consensus.log.AppliedState;
import io.quorate.consensus.log.ProposalOutcome;
import io.quorate.consensus.log.Proposals;
import io.quorate.consensus.model.ClusterSettings;
import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.Epoch;
import io.quorate.consensus.model.Lease;
import io.quorate.consensus.model.WalPosition;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sends renewals and turns their outcomes into deadlines. The clock is read before a renewal is submitted; only its own application
 * extends anything; an outcome that is not known extends nothing. Owned by the loop thread.
 */
final class Renewals {
    private static final Logger LOG = LoggerFactory.getLogger(Renewals.class);
    private static final Duration AFTER_FAILURE = Duration.ofMillis(200);
    private static final Duration USUAL_ANSWER = Duration.ofMillis(200);
    /**
     * How long the lease lasts while the agent is restarted. The server goes on meanwhile; should its host be lost in this time, the others wait
     * for longer.
     */
    private static final Duration AWAY = Duration.ofSeconds(30);

    private final Proposals proposals;
    private final LeaseClock clock;
    private final LeaseGuard guard;
    private final LeaseMargin margin;
    private final LoopExecutor wake;
    private final LongSupplier nanoTime;
    private final Stopwatch sinceSent;
    private final Stopwatch sinceReleased;
    private long lastSent;
    private long lastAnswered;
    private boolean lastFailed;
    private long lastCountedAt;
    private Optional<Long> seenDoubt = Optional.empty();
    /** The resume whose first renewal was sent; they are numbered from 1. */
    private long boundResume;
    /** Since the agent is about to be restarted. */
    private Optional<CompletableFuture<Void>> leaving = Optional.empty();

    /** The number of the first renewal that was sent for the restart; 0 before. */
    private long leavingSince;

    /** The last renewal that may have made the lease shorter. */
    private Optional<Shortening> shortening = Optional.empty();

    /** @param renewals that were applied before; once another one is, this one makes nothing shorter */
    private record Shortening(Epoch epoch, long renewals, Duration duration) {}

    Renewals(
            Proposals proposals,
            LeaseClock clock,
            LeaseGuard guard,
            LeaseMargin margin,
            LoopExecutor wake,
            LongSupplier nanoTime) {
        this.proposals = proposals;
        this.clock = clock;
        this.guard = guard;
        this.margin = margin;
        this.wake = wake;
        this.nanoTime = nanoTime;
        this.sinceSent = new Stopwatch(nanoTime);
        this.sinceReleased = new Stopwatch(nanoTime);
    }

    RenewalView view(ClusterSettings settings) {
        if (isReleasing(settings) || leaving.filter(CompletableFuture::isDone).isPresent()) {
            return RenewalView.IN_FLIGHT;
        }
        if (!sinceSent.isRunning()) {
            return RenewalView.DUE;
        }
        boolean isAnswered = lastAnswered == lastSent;
        Duration pause = isAnswered && lastFailed ? AFTER_FAILURE : settings.renewalInterval();
        if (sinceSent.elapsed().compareTo(pause) >= 0) {
            return RenewalView.DUE;
        }
        return isAnswered ? RenewalView.NOT_DUE : RenewalView.IN_FLIGHT;
    }

    /** A release was sent: no renewal until its outcome is known, or did not come in time. */
    void releasing() {
        sinceReleased.restart();
    }

    /**
     * It was not applied. One that was refused tells of a renewal before it that this node may not have applied yet. The next release follows the
     * next renewal, which is therefore due at once.
     */
    void notReleased(ProposalOutcome outcome) {
        sinceReleased.stop();
        if (outcome instanceof ProposalOutcome.Rejected refused) {
            sinceSent.stop();
            lastCountedAt = Math.max(lastCountedAt, refused.index());
        }
    }

    boolean isReleasing(ClusterSettings settings) {
        return sinceReleased.isRunning() && sinceReleased.elapsed().compareTo(settings.renewalInterval()) < 0;
    }

    /**
     * The state counts every renewal that is known to be applied. The leader's answer may come before this node has applied it, and a
     * release that counts one too few is refused. So is one that follows a renewal which is still on its way.
     */
    boolean areCountedIn(AppliedState applied) {
        boolean isAnswerNear = lastAnswered != lastSent
                && sinceSent.isRunning()
                && sinceSent.elapsed().compareTo(USUAL_ANSWER) < 0;
        return applied.index() >= lastCountedAt && !isAnswerNear;
    }

    /**
     * The agent is about to be restarted, and nobody will renew meanwhile. The next renewal counts for longer than usual; it is due at once, and
     * the last one.
     *
     * @param isServing this node's server accepts writes, and goes on without the agent
     * @param kept completes when it has been applied, and guard and clock have its deadline; at once where there is nothing to keep
     */
    void leave(ClusterState state, boolean isServing, CompletableFuture<Void> kept) {
        if (!isServing || !clock.isSafe() || !mayChooseDuration(state)) {
            kept.complete(null);
            return;
        }
        leaving = Optional.of(kept);
        leavingSince = lastSent + 1;
        sinceSent.stop();
    }

    /** A renewal ends a doubt, and the standbys wait for that: the next one is due at once. */
    void answerDoubt(Optional<Long> doubtedAt) {
        if (doubtedAt.isPresent() && !doubtedAt.equals(seenDoubt)) {
            sinceSent.stop();
        }
        seenDoubt = doubtedAt;
    }

    /** A new lease: the first renewal is due at once. */
    void forget() {
        sinceSent.stop();
        sinceReleased.stop();
        lastFailed = false;
    }

    /** @param position end of the WAL, if this node is primary */
    void send(ClusterState state, Optional<WalPosition> position) {
        Lease lease = state.lease().orElseThrow();
        ClusterSettings settings = state.settings();
        if (mayChooseDuration(state)) {
            Duration usual = settings.leaseDuration();
            Duration base = leaving.isPresent() && AWAY.compareTo(usual) > 0 ? AWAY : usual;
            sendFor(base.plus(margin.extension(settings)), lease, settings, position);
        } else {
            send(lease, settings, position);
        }
    }

    private static boolean mayChooseDuration(ClusterState state) {
        return state.formatVersion() >= ClusterCommand.RENEWAL_FORMAT
                && !state.pause().holdsDecisions();
    }

    void send(Lease lease, ClusterSettings settings, Optional<WalPosition> position) {
        SentAt sentAt = begin(lease);
        submit(
                new RenewLease(lease.holder(), lease.epoch(), position, Optional.empty()),
                sentAt,
                lease.duration(),
                lease.epoch(),
                settings);
    }

    /**
     * An agent that was restarted finds the long deadline of {@link #leave}, and the coordinator is to count the usual time again. So the later
     * deadline goes first, from guard and clock: the lease may end by the shorter count as soon as this is sent. Once is enough: those that
     * follow while the answer is awaited come later, and last no less.
     */
    private void sendFor(Duration duration, Lease lease, ClusterSettings settings, Optional<WalPosition> position) {
        clock.startEpoch(lease.epoch());
        Optional<Shortening> now = duration.compareTo(lease.duration()) < 0
                ? Optional.of(new Shortening(lease.epoch(), lease.renewals(), duration))
                : Optional.empty();
        SentAt sentAt;
        if (now.isEmpty() || now.equals(shortening)) {
            sentAt = clock.beginRenewal();
        } else {
            Duration kept = margin.forRenewal(duration, settings);
            sentAt = clock.beginBoundRenewal(duration, kept);
            if (!isBoundBy(sentAt.deadline(duration, kept))) {
                LOG.atWarn().addKeyValue("epoch", lease.epoch()).log("the guard could not be told; the renewal waits");
                notSent();
                return;
            }
            shortening = now;
        }
        submit(
                new RenewLeaseFor(lease.holder(), lease.epoch(), lease.renewals(), duration, position),
                sentAt,
                duration,
                lease.epoch(),
                settings);
    }

    /** The guard has no later deadline. One that is dead may come back with any that it was ever given. */
    private boolean isBoundBy(Duration latest) {
        Optional<Duration> armed = guard.armedUntil();
        if (armed.isEmpty()) {
            GuardView view = guard.view();
            return view == GuardView.IDLE || view == GuardView.PAUSED;
        }
        return armed.get().compareTo(latest) <= 0 || guard.arm(latest);
    }

    /** After a release whose outcome is not known the lease begins anew: only a renewal that is sent from now on counts. */
    private SentAt begin(Lease lease) {
        clock.startEpoch(lease.epoch());
        return clock.beginRenewal();
    }

    /**
     * The first of them arms guard and clock with its own deadline before it is sent: from then on the resume may have ended, and the
     * lease with it. A later one waits for its answer like any other renewal: should the first have been applied, nothing that is
     * not known to be applied may move its deadline. Nor may it give another one after a release, which takes the deadline away.
     */
    void sendToResume(Lease lease, ClusterSettings settings, Optional<WalPosition> position, long resumeNumber) {
        boolean isFirst = clock.deadline().isEmpty() && resumeNumber != boundResume;
        SentAt sentAt = begin(lease);
        if (isFirst) {
            Duration kept = margin.forRenewal(lease.duration(), settings);
            if (!guard.arm(sentAt.deadline(lease.duration(), kept))) {
                LOG.atWarn().addKeyValue("epoch", lease.epoch()).log("the guard could not be armed; the resume waits");
                notSent();
                return;
            }
            clock.bound(sentAt, lease.duration(), kept);
            boundResume = resumeNumber;
        }
        submit(
                new RenewLease(lease.holder(), lease.epoch(), position, Optional.of(resumeNumber)),
                sentAt,
                lease.duration(),
                lease.epoch(),
                settings);
    }

    /** As good as sent and failed: tried again after the same pause. */
    private void notSent() {
        lastAnswered = ++lastSent;
        lastFailed = true;
        sinceSent.restart();
    }

    private void submit(
            ClusterCommand command, SentAt sentAt, Duration duration, Epoch epoch, ClusterSettings settings) {
        long number = ++lastSent;
        long sentNanos = nanoTime.getAsLong();
        Duration marginWhenSent = margin.forRenewal(duration, settings);
        sinceSent.restart();
        wake.answer(proposals.propose(command, settings.leaseDuration()), outcome -> {
            if (outcome instanceof ProposalOutcome.Applied applied) {
                lastCountedAt = Math.max(lastCountedAt, applied.index());
                margin.renewed(Duration.ofNanos(nanoTime.getAsLong() - sentNanos));
            }
            answered(number, outcome, epoch);
            if (outcome.isApplied()) {
                Duration kept = Collections.max(List.of(marginWhenSent, margin.forRenewal(duration, settings)));
                extend(number, sentAt, duration, kept, epoch);
            }
        });
    }

    private void answered(long number, ProposalOutcome outcome, Epoch epoch) {
        lastAnswered = Math.max(lastAnswered, number);
        lastFailed = !outcome.isApplied();
        if (outcome instanceof ProposalOutcome.Rejected refused && !isOvertaken(refused.rejection())) {
            LOG.atWarn()
                    .addKeyValue("epoch", epoch)
                    .addKeyValue("rejection", refused.rejection())
                    .log("a renewal was refused: the lease is gone");
            clock.end(epoch);
        } else if (lastFailed) {
            LOG.atInfo()
                    .addKeyValue("epoch", epoch)
                    .addKeyValue("outcome", outcome)
                    .log("a renewal was not confirmed; it extends nothing");
        }
    }

    /** The lease is held as before, and what was sent is to be judged anew: a renewal or a pause came first. */
    private static boolean isOvertaken(Rejection refusal) {
        return refusal.code() == Rejection.Code.RENEWED_MEANWHILE || refusal.code() == Rejection.Code.PAUSED;
    }

    /**
     * The guard first: should it fail, it fires at the former deadline, and so does the clock. Answers may overtake each other, and an earlier
     * deadline takes nothing from a later one.
     */
    private void extend(long number, SentAt sentAt, Duration duration, Duration kept, Epoch epoch) {
        if (!clock.isOf(sentAt)) {
            return;
        }
        Duration until = sentAt.deadline(duration, kept);
        if (clock.deadline().filter(known -> known.compareTo(until) > 0).isPresent()) {
            return;
        }
        if (guard.arm(until)) {
            clock.applied(sentAt, duration, kept);
            if (number >= leavingSince && duration.compareTo(AWAY) >= 0) {
                leaving.ifPresent(answer -> answer.complete(null));
            }
        } else {
            LOG.atWarn().addKeyValue("epoch", epoch).log("the guard could not be armed; the renewal extends nothing");
        }
    }

    /**
     * Only a primary's position says what has been written; a standby's would say less than the last primary's. Of one that refuses its agent the
     * last checkpoint is known: it counts where it is later than what was told before.
     */
    static Optional<WalPosition> ownPosition(NodeView view) {
        return switch (view.server().process()) {
            case PRIMARY -> view.server().position();
            case REFUSING_PRIMARY, SLOW_PRIMARY ->
                view.server().position().filter(checkpoint -> isNews(view, checkpoint));
            case DOWN, STARTING, IN_RECOVERY, SLOW_STANDBY, REFUSING, UNRESPONSIVE, DISPLACED, FOREIGN ->
                Optional.empty();
        };
    }

    private static boolean isNews(NodeView view, WalPosition checkpoint) {
        return view.state()
                .lease()
                .flatMap(Lease::position)
                .filter(told -> told.timeline().equals(checkpoint.timeline())
                        && !checkpoint.lsn().isAfter(told.lsn()))
                .isEmpty();
    }
}
