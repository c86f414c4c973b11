package io.quorate.agent.core.decision.sync;

import io.quorate.agent.core.observation.GiveWayCause;
import java.util.Optional;

/**
 * The work that a primary has to do on its set of synchronous standbys.
 *
 * @param step the next safe step
 * @param isUnsettled whether a Raft command about the standbys may still be applied; its outcome must be determined
 *     before anything else is done
 * @param mayAdmitClients whether enough standbys have confirmed the recovered WAL that no data visible to clients can
 *     be lost
 * @param giveWay why the primary must stop instead of changing its standbys, if it must
 */
public record SyncWork(SyncStep step, boolean isUnsettled, boolean mayAdmitClients, Optional<GiveWayCause> giveWay) {
    /** Creates the work of a node that remains the primary. */
    public SyncWork(SyncStep step, boolean isUnsettled, boolean mayAdmitClients) {
        this(step, isUnsettled, mayAdmitClients, Optional.empty());
    }

    public static SyncWork givingWay(GiveWayCause cause) {
        return new SyncWork(new SyncStep.Keep(), false, false, Optional.of(cause));
    }

    /** The value for a node that is not the primary. */
    public static final SyncWork NONE = new SyncWork(new SyncStep.Keep(), false, false);

    /** Returns true if an action is required. Waiting for confirmations does not count as an action. */
    public boolean isDue() {
        return isUnsettled || !(step instanceof SyncStep.Keep || isAwaiting());
    }

    public boolean isAwaiting() {
        return step instanceof SyncStep.AwaitConfirmation;
    }
}
