package io.quorate.agent.core.observation;

/** An operator's request for a node's server that has not started yet. */
public enum ServerRequest {
    NONE,
    /** Reloads the server configuration. */
    RELOAD,
    /** Restarts the server in the same role. */
    RESTART,
    /** Replaces the node's data with a new clone. */
    REINIT,
    /** Replaces the node's data while the cluster has no primary. */
    RESTORE
}
