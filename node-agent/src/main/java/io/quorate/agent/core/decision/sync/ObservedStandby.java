package io.quorate.agent.core.decision.sync;

import io.quorate.consensus.model.Incarnation;
import io.quorate.consensus.model.NodeId;
import java.time.Duration;

/**
 * The primary's observation of one standby. A standby is "connected" if it has a WAL sender that carries the tag of the
 * current epoch.
 *
 * @param incarnation the incarnation of its data directory, as last reported by its agent; a standby that never
 *     reported one is not listed
 * @param isSynchronous whether it is in the recorded or the configured set of synchronous standbys
 * @param mustLeave whether its agent is about to clone, rewind or restore it, or an operator has excluded it from
 *     synchronous replication
 * @param couldPromise whether its agent responds and the node is eligible, so that an election could rely on its
 *     promise
 * @param isLessFit whether it is known to be less fit than the primary
 * @param hasConfirmed whether it has flushed all WAL that the primary recovered
 * @param notConnectedFor how long it has been disconnected; zero while it is connected
 * @param notProgressingFor how long it has been behind without its flush position advancing; zero while it advances or
 *     is caught up
 * @param caughtUpFor how long it has been streaming with a lag below {@link StandbySelection#CAUGHT_UP_LAG_BYTES}; zero if it
 *     is not
 * @param waitsForSlowPrimary whether the primary is overloaded, and the standby's agent reports that the standby is
 *     running and follows it
 */
public record ObservedStandby(
        NodeId node,
        Incarnation incarnation,
        boolean isSynchronous,
        boolean mustLeave,
        boolean couldPromise,
        boolean isLessFit,
        boolean hasConfirmed,
        Duration notConnectedFor,
        Duration notProgressingFor,
        Duration caughtUpFor,
        boolean waitsForSlowPrimary,
        Distance distance) {
    /** Where the standby is, relative to the primary. */
    public enum Distance {
        /** The standby is not known to be in another site, or the policy ignores sites. */
        LOCAL,
        REMOTE,
        /** The standby is remote, and its agent reports that it streams from the primary or is connecting. */
        REMOTE_FOLLOWING
    }

    /** Creates the observation of a local standby that is as fit as the primary. */
    public ObservedStandby(
            NodeId node,
            Incarnation incarnation,
            boolean isSynchronous,
            boolean mustLeave,
            boolean couldPromise,
            boolean hasConfirmed,
            Duration notConnectedFor,
            Duration notProgressingFor,
            Duration caughtUpFor,
            boolean waitsForSlowPrimary) {
        this(
                node,
                incarnation,
                isSynchronous,
                mustLeave,
                couldPromise,
                false,
                hasConfirmed,
                notConnectedFor,
                notProgressingFor,
                caughtUpFor,
                waitsForSlowPrimary,
                Distance.LOCAL);
    }

    boolean isRemote() {
        return distance != Distance.LOCAL;
    }

    boolean isConnected() {
        return notConnectedFor.isZero();
    }
}
