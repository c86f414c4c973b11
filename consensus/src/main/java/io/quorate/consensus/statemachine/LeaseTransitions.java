package io.quorate.consensus.statemachine;

import io.quorate.consensus.command.ClusterCommand.ExpireLease;
import io.quorate.consensus.command.ClusterCommand.ReleaseLease;
import io.quorate.consensus.command.ClusterCommand.RenewLease;
import io.quorate.consensus.command.ClusterCommand.RenewLeaseFor;
import io.quorate.consensus.command.Rejection;
import io.quorate.consensus.command.Rejection.Code;
import io.quorate.consensus.command.Transition;
import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.Epoch;
import io.quorate.consensus.model.Lease;
import io.quorate.consensus.model.PauseState;
import io.quorate.consensus.model.ReasonFields;
import io.quorate.consensus.model.ReasonFields.Flag;
import io.quorate.consensus.model.StoredSentences;
import io.quorate.consensus.model.Vacancy;
import io.quorate.consensus.model.WalPosition;
import java.time.Duration;
import java.util.Optional;

/**
 * Applies the commands that renew, release and expire the lease. No clock is involved, because expiry is a command too.
 */
final class LeaseTransitions {
    private LeaseTransitions() {}

    /**
     * Increments the renewal count and records the WAL position, if one is given. The node must hold the lease in this
     * epoch, so a renewal that arrives after the lease has ended is rejected. A longer configured duration applies
     * immediately, but this command never shortens the lease (see {@link #renewFor}), because the coordinator may still be timing the longer
     * one. A renewal that carries the current resume number completes the resume.
     */
    static Transition renew(ClusterState state, RenewLease command) {
        Optional<Rejection> notHolder = CommandPreconditions.holdsLease(state, command.holder(), command.epoch());
        if (notHolder.isPresent()) {
            return CommandPreconditions.refused(state, notHolder.get());
        }
        Lease lease = state.lease().orElseThrow();
        Duration configured = state.settings().leaseDuration();
        Duration duration = configured.compareTo(lease.duration()) > 0 ? configured : lease.duration();
        boolean endsResume = state.pause().kind() == PauseState.Kind.RESUMING
                && command.resumeNumber().equals(Optional.of(state.pause().resumeNumber()));
        return Transition.applied(state.change()
                .lease(Optional.of(lease.renewed(command.position(), duration)))
                .acknowledgements(AcknowledgementTransitions.renewed(state, command.acknowledged()))
                .pause(endsResume ? PauseTransitions.running(state.pause()) : state.pause())
                .build());
    }

    /**
     * Renews the lease for the given duration, or for the configured duration if that is longer. The node must hold the
     * lease in this epoch, and the lease must not be paused (PAUSED). A renewal that shortens the lease is rejected
     * if another renewal was applied since the holder read the state (RENEWED_MEANWHILE), because that renewal may have
     * given the holder a later deadline.
     */
    static Transition renewFor(ClusterState state, RenewLeaseFor command) {
        Optional<Rejection> refusal = CommandPreconditions.holdsLease(state, command.holder(), command.epoch())
                .or(() -> CommandPreconditions.leaseIsNotPaused(state));
        if (refusal.isPresent()) {
            return CommandPreconditions.refused(state, refusal.get());
        }
        Lease lease = state.lease().orElseThrow();
        Duration usual = state.settings().leaseDuration();
        Duration duration = command.duration().compareTo(usual) > 0 ? command.duration() : usual;
        Optional<Rejection> overtaken = duration.compareTo(lease.duration()) < 0
                ? wasNotRenewedSince(state, command.renewalsSeen())
                : Optional.empty();
        return overtaken
                .map(reason -> CommandPreconditions.refused(state, reason))
                .orElseGet(() -> Transition.applied(state.change()
                        .lease(Optional.of(lease.renewed(command.position(), duration)))
                        .acknowledgements(AcknowledgementTransitions.renewed(state, command.acknowledged()))
                        .build()));
    }

    /**
     * Releases the lease and records where the holder's WAL ends. The node must hold the lease in this epoch. The
     * command is rejected if a renewal was applied in the meantime (RENEWED_MEANWHILE), because the holder may be
     * writing under that renewal. A resume that was waiting for this holder is completed, because there is no guard
     * left to wait for. A release with a final position completes a demotion.
     */
    static Transition release(ClusterState state, ReleaseLease command) {
        Optional<Rejection> refusal = CommandPreconditions.holdsLease(state, command.holder(), command.epoch())
                .or(() -> wasNotRenewedSince(state, command.renewalsSeen()));
        if (refusal.isPresent()) {
            return CommandPreconditions.refused(state, refusal.get());
        }
        boolean completesDemotion =
                state.isDemoting() && command.finalPosition().isPresent() && !state.isLeasePaused();
        if (completesDemotion) {
            return Transition.applied(SourceTransitions.demoted(state, command.finalPosition()));
        }
        Lease lease = state.lease().orElseThrow();
        WalEnd end = command.finalPosition()
                .map(position -> new WalEnd(Optional.of(position), true))
                .orElseGet(() -> WalEnd.of(lease));
        Vacancy vacancy = new Vacancy(
                lease.epoch(),
                lease.holder(),
                true,
                end.position(),
                end.isFinal(),
                command.reason(),
                command.successor(),
                lease.completeness(),
                StoredSentences.ofVacancy(command.fields(), command.reason()));
        PauseState pause = state.pause().kind() == PauseState.Kind.RESUMING
                ? PauseTransitions.running(state.pause())
                : state.pause();
        return Transition.applied(state.change()
                .lease(Optional.empty())
                .vacancy(Optional.of(vacancy))
                .pause(pause)
                .build());
    }

    /**
     * Expires the lease and records the last known WAL position. There must be a lease (NO_LEASE) of this epoch
     * (STALE_EPOCH), the lease must not be paused (PAUSED), and no renewal may have been applied since the
     * coordinator started its timer (RENEWED_MEANWHILE).
     */
    static Transition expire(ClusterState state, ExpireLease command) {
        return isOfEpoch(state, command.epoch())
                .or(() -> CommandPreconditions.leaseIsNotPaused(state))
                .or(() -> wasNotRenewedSince(state, command.renewalsSeen()))
                .map(reason -> CommandPreconditions.refused(state, reason))
                .orElseGet(() -> Transition.applied(ended(state, false)));
    }

    static Optional<Rejection> isOfEpoch(ClusterState state, Epoch epoch) {
        if (state.lease().isEmpty()) {
            return CommandPreconditions.refuse(
                    Code.NO_LEASE, "no node holds the lease; the last epoch was " + state.lastEpoch());
        }
        Epoch held = state.lease().get().epoch();
        return held.equals(epoch)
                ? Optional.empty()
                : CommandPreconditions.refuse(
                        Code.STALE_EPOCH, "the current lease has epoch " + held + ", not " + epoch);
    }

    /** Returns the state after the lease has ended without being released by its holder. */
    static ClusterState ended(ClusterState state, boolean isSuspected) {
        String reason = isSuspected ? Vacancy.SUSPECTED_REASON : "not renewed in time";
        Lease lease = state.lease().orElseThrow();
        WalEnd end = WalEnd.of(lease);
        Vacancy vacancy = new Vacancy(
                lease.epoch(),
                lease.holder(),
                false,
                end.position(),
                end.isFinal(),
                reason,
                Optional.empty(),
                lease.completeness(),
                StoredSentences.ofVacancy(
                        ReasonFields.NONE.with(Flag.SUSPECTED, isSuspected).in(state), reason));
        return state.change()
                .lease(Optional.empty())
                .vacancy(Optional.of(vacancy))
                .build();
    }

    static Optional<Rejection> wasNotRenewedSince(ClusterState state, long renewalsSeen) {
        long renewals = state.lease().orElseThrow().renewals();
        return renewals == renewalsSeen
                ? Optional.empty()
                : CommandPreconditions.refuse(
                        Code.RENEWED_MEANWHILE,
                        "the lease has been renewed " + renewals + " times, but the command expected " + renewalsSeen
                                + " renewals");
    }

    /** The WAL position of the last primary, with which a successor is compared. */
    private record WalEnd(Optional<WalPosition> position, boolean isFinal) {

        /**
         * Returns the last known WAL position of the lease. Recording a promotion sets that position before any client is accepted, so a
         * holder without one has acknowledged no commit, and the position of its predecessor still applies.
         */
        static WalEnd of(Lease lease) {
            if (lease.position().isPresent()) {
                return new WalEnd(lease.position(), false);
            }
            return lease.predecessor()
                    .map(before -> new WalEnd(before.position(), before.positionIsFinal()))
                    .orElse(new WalEnd(Optional.empty(), false));
        }
    }
}
