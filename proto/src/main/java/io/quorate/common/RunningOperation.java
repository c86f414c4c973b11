package io.quorate.common;

import java.util.Optional;

/**
 * An operation that has been accepted and has not ended.
 *
 * @param id the name by which an operator cancels it, such as {@code restore@n1}, {@code detach} or {@code scheduled@3}
 * @param kindId the identifier of an {@link OperationKind}; a kind of a later version is passed on unchanged
 * @param node the node that runs it; empty for an operation of the whole cluster
 * @param description a noun phrase, such as "restore to the latest state"
 * @param requestedBy empty if the agent started it by itself, or if the Raft log does not record the requester
 * @param startedAtMs milliseconds since 1970; 0 if the Raft log does not record the time
 */
public record RunningOperation(
        String id,
        String kindId,
        String node,
        String description,
        String requestedBy,
        long startedAtMs,
        String progress,
        boolean isCancellable) {

    public Optional<OperationKind> kind() {
        return OperationKind.of(kindId);
    }

    public RunningOperation withProgress(String text) {
        return new RunningOperation(id, kindId, node, description, requestedBy, startedAtMs, text, isCancellable);
    }

    /** Returns the description with the node and the requester. */
    public String summary() {
        return "the " + description + (node.isEmpty() ? "" : " on " + node)
                + (requestedBy.isEmpty() ? "" : " (requested by " + requestedBy + ")");
    }

    /** Returns the reason for refusing to cancel this operation. */
    public String tooLate() {
        return summary() + " cannot be cancelled"
                + (progress.isEmpty() ? "" : " in its current phase (" + progress + ")")
                + ": run 'clusterctl operations wait " + id + "' to wait for it";
    }

    /** Returns the reason for refusing a request that conflicts with this operation. */
    public String refusal() {
        return summary() + " is in progress: run 'clusterctl operations wait " + id + "' to wait for it"
                + (isCancellable ? ", or 'clusterctl operations cancel " + id + "' to cancel it" : "");
    }
}
