package io.quorate.agent.core.loop;

import io.quorate.agent.core.decision.LastCopy;
import io.quorate.agent.core.fencing.LeaseClock;
import io.quorate.agent.core.fencing.LeaseGuard;
import io.quorate.agent.core.fencing.LeaseMargin;
import io.quorate.agent.core.fencing.SentAt;
import io.quorate.agent.core.observation.GuardView;
import io.quorate.agent.core.observation.NodeView;
import io.quorate.agent.core.observation.RenewalView;
import io.quorate.consensus.command.ClusterCommand;
import io.quorate.consensus.command.ClusterCommand.RenewLease;
import io.quorate.consensus.command.ClusterCommand.RenewLeaseFor;
import io.quorate.consensus.command.Rejection;
import io.quorate.consensus.log.AppliedState;
import io.quorate.consensus.log.ProposalOutcome;
import io.quorate.consensus.log.Proposals;
import io.quorate.consensus.model.AcknowledgedWal;
import io.quorate.consensus.model.Acknowledgements;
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
 * Sends lease renewals and converts their outcomes into deadlines. The clock is read before a renewal is submitted. A
 * renewal extends the deadline only when it is known to be applied, so an unknown outcome extends nothing. Confined to
 * the loop thread.
 */
final class Renewals {
    private static final Logger LOG = LoggerFactory.getLogger(Renewals.class);
    private static final Duration AFTER_FAILURE = Duration.ofMillis(200);
    private static final Duration USUAL_RESPONSE_TIME = Duration.ofMillis(200);
    /**
     * The lease duration during an agent restart. The server keeps running meanwhile. If its host fails in this period,
     * the failover takes longer.
     */
    static final Duration RESTART_LEASE_DURATION = Duration.ofSeconds(30);

    /** A restart with this much of the lease left needs no renewal, for which the majority may already be gone. */
    private static final Duration RECENTLY_EXTENDED = Duration.ofSeconds(25);

    /** A renewal that is late by this much more than the lease duration follows an outage, and is not a slow renewal. */
    private static final Duration OUTAGE = Duration.ofSeconds(30);

    private final Proposals proposals;
    private final LeaseClock clock;
    private final LeaseGuard guard;
    private final LeaseMargin margin;
    private final LoopExecutor wake;
    private final LongSupplier nanoTime;
    private final Stopwatch sinceSent;
    private final Stopwatch sinceReleased;
    private final RenewalInterval interval = new RenewalInterval();
    private long lastSent;
    private long lastAnswered;
    private boolean lastFailed;
    private long lastCountedAt;
    private Optional<Long> lastSuspicion = Optional.empty();
    /** The number of the resume whose first renewal has been sent. Resumes are numbered from 1. */
    private long boundResume;
    /**
     * Present once the agent is about to be restarted. The future completes when the lease has been extended for the
     * restart.
     */
    private Optional<CompletableFuture<Void>> restartExtension = Optional.empty();

    /** Completes when the lease has been extended for the restart of another agent. */
    private CompletableFuture<Void> peerExtension = CompletableFuture.completedFuture(null);

    private boolean arePeersRestarting;
    private Optional<WalPosition> acknowledged = Optional.empty();

    /** The number of the first renewal that was sent for the restart, or 0 before that. */
    private long firstRestartRenewal;

    /** The last renewal that may have shortened the lease. */
    private Optional<Shortening> shortening = Optional.empty();

    /**
     * Identifies a renewal that shortens the lease.
     *
     * @param renewals the number of renewals that were applied before it; once another one is applied, this renewal can
     *     no longer shorten the lease
     */
    private record Shortening(Epoch epoch, long renewals, Duration duration) {}

    private Optional<Confirmed> lastConfirmed = Optional.empty();

    private record Confirmed(SentAt sentAt, long nextDueNanos) {}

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
        if (isReleasing(settings)
                || restartExtension.filter(CompletableFuture::isDone).isPresent()) {
            return RenewalView.IN_FLIGHT;
        }
        if (untilDue(settings).compareTo(Duration.ZERO) <= 0) {
            return RenewalView.DUE;
        }
        return lastAnswered == lastSent ? RenewalView.NOT_DUE : RenewalView.IN_FLIGHT;
    }

    /** Returns the time until the next renewal, which is not positive if the renewal is due. */
    Duration untilDue(ClusterSettings settings) {
        Duration pause = lastAnswered == lastSent && lastFailed ? AFTER_FAILURE : interval.under(settings);
        return sinceSent.isRunning() ? pause.minus(sinceSent.elapsed()) : Duration.ZERO;
    }

    /** Returns true if the deadline comes from a renewal under the given policy. */
    boolean isConfirmedUnder(ClusterSettings settings) {
        return interval.isConfirmedUnder(settings);
    }

    /** Records that a release was sent. No renewal is sent until its outcome is known or has timed out. */
    void releasing() {
        sinceReleased.restart();
    }

    /**
     * Records that the release was not applied. A rejection indicates an earlier renewal that this node may not have
     * applied yet. The next release must follow the next renewal, which is therefore due immediately.
     */
    void notReleased(ProposalOutcome outcome) {
        sinceReleased.stop();
        if (outcome instanceof ProposalOutcome.Rejected refused) {
            sinceSent.stop();
            lastCountedAt = Math.max(lastCountedAt, refused.index());
        }
    }

    boolean isReleasing(ClusterSettings settings) {
        return sinceReleased.isRunning() && sinceReleased.elapsed().compareTo(interval.under(settings)) < 0;
    }

    /**
     * Returns true if the given state includes every renewal that is known to be applied, and no response is imminent.
     * The leader's response can arrive before this node has applied the renewal, and a release with an outdated renewal
     * count is rejected. So is a release that follows a renewal in flight.
     */
    boolean areAllAppliedIn(AppliedState applied) {
        boolean isAnswerNear = lastAnswered != lastSent
                && sinceSent.isRunning()
                && sinceSent.elapsed().compareTo(USUAL_RESPONSE_TIME) < 0;
        return applied.index() >= lastCountedAt && !isAnswerNear;
    }

    /**
     * Prepares for an agent restart, during which the lease is not renewed. One last renewal, with a longer duration
     * than usual, is due immediately.
     *
     * @param isServing whether this node's server accepts writes and keeps running without the agent
     * @param kept completes when that renewal is applied and both the guard and the clock have its deadline, or
     *     immediately if there is no lease to keep
     */
    void extendForRestart(ClusterState state, boolean isServing, CompletableFuture<Void> kept) {
        if (!isServing || !clock.isSafe() || !mayChooseDuration(state)) {
            kept.complete(null);
            return;
        }
        restartExtension = Optional.of(kept);
        requestExtension(kept);
    }

    /** Works like {@link #extendForRestart} for the restart of another agent, except that the renewals continue. */
    CompletableFuture<Void> extendForPeer(ClusterState state) {
        arePeersRestarting = true;
        if (peerExtension.isDone() && clock.isSafe() && mayChooseDuration(state)) {
            peerExtension = new CompletableFuture<>();
            requestExtension(peerExtension);
        }
        return peerExtension;
    }

    private void requestExtension(CompletableFuture<Void> kept) {
        if (clock.remaining()
                .filter(left -> left.compareTo(RECENTLY_EXTENDED) >= 0)
                .isPresent()) {
            kept.complete(null);
        } else {
            firstRestartRenewal = lastSent + 1;
            sinceSent.stop();
        }
    }

    /** Sets whether an extended lease must stay extended; see {@link PeerRestarts}. */
    void setPeersRestarting(boolean areRestarting) {
        arePeersRestarting = areRestarting;
        if (!areRestarting) {
            peerExtension.complete(null);
        }
    }

    /**
     * Makes the next renewal due immediately if the lease is newly suspected. A renewal clears the suspicion, and the
     * standbys are waiting for that.
     */
    void respondToSuspicion(Optional<Long> suspectedAt) {
        if (suspectedAt.isPresent() && !suspectedAt.equals(lastSuspicion)) {
            sinceSent.stop();
        }
        lastSuspicion = suspectedAt;
    }

    /** Takes the acknowledged position that the next renewal carries. */
    void updateAcknowledged(NodeView view) {
        acknowledged = LastCopy.acknowledged(view)
                .filter(own -> view.state().formatVersion() >= Acknowledgements.FORMAT
                        && view.state().primary().filter(own::belongsTo).isPresent())
                .map(AcknowledgedWal::position);
    }

    /** Resets the state for a new lease, whose first renewal is due immediately. */
    void reset() {
        if (!clock.isSafe()) {
            peerExtension.complete(null);
        }
        sinceSent.stop();
        sinceReleased.stop();
        lastFailed = false;
    }

    /**
     * Sends a renewal of the current lease.
     *
     * @param position the end of the WAL, if this node is the primary
     */
    void send(ClusterState state, Optional<WalPosition> position) {
        Lease lease = state.lease().orElseThrow();
        ClusterSettings settings = state.settings();
        if (mayChooseDuration(state)) {
            Duration usual = settings.leaseDuration();
            boolean isExtensionRequested = restartExtension.isPresent() || !peerExtension.isDone();
            boolean keepsExtension = arePeersRestarting && lease.duration().compareTo(RESTART_LEASE_DURATION) >= 0;
            boolean isExtended = isExtensionRequested || keepsExtension;
            Duration base = isExtended && RESTART_LEASE_DURATION.compareTo(usual) > 0 ? RESTART_LEASE_DURATION : usual;
            sendFor(base.plus(margin.extension(settings)), lease, settings, position);
        } else {
            send(lease, settings, position);
        }
    }

    private static boolean mayChooseDuration(ClusterState state) {
        return state.formatVersion() >= ClusterCommand.RENEWAL_FORMAT && !state.isLeasePaused();
    }

    void send(Lease lease, ClusterSettings settings, Optional<WalPosition> position) {
        SentAt sentAt = begin(lease);
        submit(
                new RenewLease(lease.holder(), lease.epoch(), position, Optional.empty(), acknowledged),
                sentAt,
                lease.duration(),
                lease.epoch(),
                settings);
    }

    /**
     * Sends a renewal with an explicit duration, which may shorten the lease. For example, a restarted agent finds the
     * long deadline from {@link #extendForRestart}, and the coordinator must return to the usual duration. The deadline in the
     * guard and the clock is shortened first, because the lease may expire by the shorter duration as soon as this
     * renewal is sent. Doing so once is enough: renewals that follow while the response is pending are sent later and
     * last no less.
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
            interval.sending(lastSent + 1, settings);
            sentAt = clock.beginBoundRenewal(duration, kept);
            if (!limitGuardDeadline(sentAt.deadline(duration, kept))) {
                LOG.atWarn()
                        .addKeyValue("epoch", lease.epoch())
                        .log("could not shorten the guard's deadline; postponing the lease renewal");
                notSent();
                return;
            }
            shortening = now;
        }
        submit(
                new RenewLeaseFor(lease.holder(), lease.epoch(), lease.renewals(), duration, position, acknowledged),
                sentAt,
                duration,
                lease.epoch(),
                settings);
    }

    /**
     * Ensures that the guard has no deadline after {@code latest}, and returns false if that is not certain. A dead
     * guard may come back with any deadline that it was ever given.
     */
    private boolean limitGuardDeadline(Duration latest) {
        Optional<Duration> armed = guard.armedUntil();
        if (armed.isEmpty()) {
            GuardView view = guard.view();
            if (view == GuardView.ARMED) {
                // A guard without an instruction, as after a reboot, acts as if its deadline had passed. Writing such a
                // deadline makes that certain.
                return !clock.isSafe() && guard.arm(Duration.ZERO);
            }
            return view == GuardView.IDLE || view == GuardView.PAUSED;
        }
        return armed.get().compareTo(latest) <= 0 || guard.arm(latest);
    }

    /**
     * Starts timing a renewal. After a release with an unknown outcome, a new tenure begins, and only renewals that are
     * sent from now on count.
     */
    private SentAt begin(Lease lease) {
        clock.startEpoch(lease.epoch());
        return clock.beginRenewal();
    }

    /**
     * Sends a renewal that ends a pause. Before the first such renewal is sent, the guard and the clock are armed with
     * its deadline, because from then on the pause may have ended and the lease can expire. Later renewals wait for
     * their response as usual: if the first was applied, only a renewal that is known to be applied may move its
     * deadline. A later renewal must not set a new deadline after a release either, which clears the deadline.
     */
    void sendToResume(Lease lease, ClusterSettings settings, Optional<WalPosition> position, long resumeNumber) {
        boolean isFirst = clock.deadline().isEmpty() && resumeNumber != boundResume;
        SentAt sentAt = begin(lease);
        if (isFirst) {
            Duration kept = margin.forRenewal(lease.duration(), settings);
            if (!guard.arm(sentAt.deadline(lease.duration(), kept))) {
                LOG.atWarn().addKeyValue("epoch", lease.epoch()).log("could not arm the guard; postponing the resume");
                notSent();
                return;
            }
            clock.bound(sentAt, lease.duration(), kept);
            boundResume = resumeNumber;
        }
        submit(
                new RenewLease(lease.holder(), lease.epoch(), position, Optional.of(resumeNumber), acknowledged),
                sentAt,
                lease.duration(),
                lease.epoch(),
                settings);
    }

    /** Treats a renewal that could not be sent as failed, so that it is retried after the same pause. */
    private void notSent() {
        lastAnswered = ++lastSent;
        lastFailed = true;
        sinceSent.restart();
    }

    private void submit(
            ClusterCommand command, SentAt sentAt, Duration duration, Epoch epoch, ClusterSettings settings) {
        long number = ++lastSent;
        interval.sending(number, settings);
        long sentNanos = nanoTime.getAsLong();
        Duration marginWhenSent = margin.forRenewal(duration, settings);
        sinceSent.restart();
        wake.onCompletion(proposals.propose(command, settings.leaseDuration()), outcome -> {
            if (outcome instanceof ProposalOutcome.Applied applied) {
                lastCountedAt = Math.max(lastCountedAt, applied.index());
                margin.recordRoundTrip(Duration.ofNanos(nanoTime.getAsLong() - sentNanos));
                long nextDueNanos = sentNanos + settings.renewalInterval().toNanos();
                recordDelay(new Confirmed(sentAt, nextDueNanos), settings);
            }
            onOutcome(number, outcome, epoch);
            if (outcome.isApplied()) {
                Duration kept = Collections.max(List.of(marginWhenSent, margin.forRenewal(duration, settings)));
                extend(number, sentAt, duration, kept, epoch);
            }
        });
    }

    /**
     * Measures how late this confirmation is, which includes failed attempts and stalls of the agent itself. A lease does
     * not expire while the cluster has no quorum, so the previous confirmation can be hours old.
     */
    private void recordDelay(Confirmed renewal, ClusterSettings settings) {
        long now = nanoTime.getAsLong();
        Optional<Confirmed> previous = lastConfirmed.filter(last -> clock.belongsToCurrentLease(last.sentAt()));
        previous.map(last -> Duration.ofNanos(Math.max(0, now - last.nextDueNanos())))
                .filter(delay -> delay.compareTo(settings.leaseDuration().plus(OUTAGE)) < 0)
                .ifPresent(delay -> margin.recordDelay(now, delay));
        if (previous.isEmpty() || renewal.nextDueNanos() - previous.get().nextDueNanos() > 0) {
            lastConfirmed = Optional.of(renewal);
        }
    }

    private void onOutcome(long number, ProposalOutcome outcome, Epoch epoch) {
        lastAnswered = Math.max(lastAnswered, number);
        lastFailed = !outcome.isApplied();
        if (outcome instanceof ProposalOutcome.Rejected refused && !isSuperseded(refused.rejection())) {
            LOG.atWarn()
                    .addKeyValue("epoch", epoch)
                    .addKeyValue("rejection", refused.rejection())
                    .log("a lease renewal was rejected: this node no longer holds the lease");
            clock.end(epoch);
        } else if (lastFailed) {
            LOG.atInfo()
                    .addKeyValue("epoch", epoch)
                    .addKeyValue("outcome", outcome)
                    .log("a lease renewal was not confirmed, so the deadline is not extended");
        }
    }

    /**
     * Returns true if the renewal was rejected only because another renewal or a pause came first. The lease is still
     * held, and the renewal must be decided again.
     */
    private static boolean isSuperseded(Rejection refusal) {
        return refusal.code() == Rejection.Code.RENEWED_MEANWHILE || refusal.code() == Rejection.Code.PAUSED;
    }

    /**
     * Extends the deadline, in the guard first. If arming fails, both the guard and the clock keep the previous
     * deadline. Responses can arrive out of order, so an earlier deadline never replaces a later one.
     */
    private void extend(long number, SentAt sentAt, Duration duration, Duration kept, Epoch epoch) {
        if (!clock.belongsToCurrentLease(sentAt)) {
            return;
        }
        Duration until = sentAt.deadline(duration, kept);
        if (clock.deadline().filter(known -> known.compareTo(until) > 0).isPresent()) {
            // The deadline may come from a smaller margin, so this renewal does not confirm its policy.
            return;
        }
        if (guard.arm(until)) {
            clock.applied(sentAt, duration, kept);
            interval.confirmed(number);
            if (number >= firstRestartRenewal && duration.compareTo(RESTART_LEASE_DURATION) >= 0) {
                restartExtension.ifPresent(answer -> answer.complete(null));
                peerExtension.complete(null);
            }
        } else {
            LOG.atWarn()
                    .addKeyValue("epoch", epoch)
                    .log("could not arm the guard, so the lease renewal does not extend the deadline");
        }
    }

    /**
     * Returns the WAL position to include in a renewal. Only a primary's position shows what has been written, and a
     * standby's could be behind that of the last primary. For a primary that refuses the agent's connection, only the
     * last checkpoint is known, and it is used if it is later than the position already recorded.
     */
    static Optional<WalPosition> ownPosition(NodeView view) {
        return switch (view.server().process()) {
            case PRIMARY -> view.server().position();
            case REFUSING_PRIMARY, SLOW_PRIMARY ->
                view.server().position().filter(checkpoint -> isLaterThanRecorded(view, checkpoint));
            case DOWN, STARTING, IN_RECOVERY, SLOW_STANDBY, REFUSING, UNRESPONSIVE, DISPLACED, FOREIGN ->
                Optional.empty();
        };
    }

    private static boolean isLaterThanRecorded(NodeView view, WalPosition checkpoint) {
        return view.state()
                .lease()
                .flatMap(Lease::position)
                .filter(recorded -> recorded.timeline().equals(checkpoint.timeline())
                        && !checkpoint.lsn().isAfter(recorded.lsn()))
                .isEmpty();
    }
}
