package io.quorate.agent.observation;

import java.util.Optional;

/**
 * Reads from the lease holder's status whether a pending switchover is advancing. The holder limits the time without progress in each of its
 * steps, so the coordinator and the caller only have to notice a holder that reports nothing new.
 */
public final class SwitchoverActivity {
    /** The operation of a primary that is writing out its buffers. Clients can still write. */
    public static final String CHECKPOINT = "switchover: checkpoint";

    /** The operation of a primary that has postponed the switchover, followed by the reason. Clients can still write. */
    public static final String WAITING = "switchover: waiting, because ";

    /** Part of the reason for a switchover that failed because the primary could not renew its lease. */
    public static final String LEASE_EXPIRED = " expired during the switchover";

    private SwitchoverActivity() {}

    /** Returns the progress that the holder reports for its long operation. */
    public static Optional<String> progress(ClusterView view) {
        return holder(view).flatMap(status -> status.remarks().progress());
    }

    /** Returns a text that changes while the switchover advances; empty if the holder reports nothing. */
    public static Optional<String> of(ClusterView view) {
        return progress(view).or(() -> operation(view).filter(name -> name.startsWith(WAITING)));
    }

    /** Returns whether the primary is in a checkpoint that takes long and does not keep clients from writing. */
    public static boolean isInLongCheckpoint(ClusterView view) {
        return operation(view).filter(CHECKPOINT::equals).isPresent()
                && progress(view).isPresent();
    }

    private static Optional<String> operation(ClusterView view) {
        return holder(view).flatMap(NodeStatus::operation);
    }

    private static Optional<NodeStatus> holder(ClusterView view) {
        return view.holder().flatMap(view::fresh);
    }
}
