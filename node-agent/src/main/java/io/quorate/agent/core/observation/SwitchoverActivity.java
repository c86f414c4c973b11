package io.quorate.agent.core.observation;

import io.quorate.common.LegacyText;
import io.quorate.common.Operation;
import io.quorate.common.OperationCode;
import java.util.Optional;

/**
 * Reads from the lease holder's status whether a pending switchover is advancing. The holder limits the time without progress in each of its
 * steps, so the coordinator and the caller only have to notice a holder that reports nothing new.
 */
public final class SwitchoverActivity {
    /** The operation text of a primary that is running the switchover checkpoint. Clients can still write. */
    public static final Operation CHECKPOINT = OperationCode.SWITCHOVER_CHECKPOINT.named("switchover: checkpoint");

    private SwitchoverActivity() {}

    /** Returns the operation of a primary that has postponed the switchover. Clients can still write. */
    public static Operation postponed(String reason) {
        return OperationCode.SWITCHOVER_POSTPONED.named(LegacyText.SWITCHOVER_POSTPONED + reason);
    }

    /** Returns the progress that the holder reports for its long operation. */
    public static Optional<String> progress(ClusterView view) {
        return holder(view).flatMap(status -> status.remarks().progress());
    }

    /** Returns a text that changes while the switchover advances; empty if the holder reports nothing. */
    public static Optional<String> of(ClusterView view) {
        return progress(view)
                .or(() -> operation(view, OperationCode.SWITCHOVER_POSTPONED).map(Operation::text));
    }

    /** Returns whether the primary is in a checkpoint that takes long and does not keep clients from writing. */
    public static boolean isInLongCheckpoint(ClusterView view) {
        return operation(view, OperationCode.SWITCHOVER_CHECKPOINT).isPresent()
                && progress(view).isPresent();
    }

    private static Optional<Operation> operation(ClusterView view, OperationCode code) {
        return holder(view).flatMap(NodeStatus::operation).filter(operation -> operation.code() == code);
    }

    private static Optional<NodeStatus> holder(ClusterView view) {
        return view.holder().flatMap(view::fresh);
    }
}
