package io.quorate.agent.os;

/** The events that start a {@link Task} at once. Lease renewals and advancing WAL positions are not events. */
public enum TaskEvent {
    /** The task itself was started. */
    START,
    /** The members, the cluster-wide settings or policies, a pause or this node's maintenance have changed. */
    SETTINGS,
    /** The primary has changed, or a switchover was requested. */
    PRIMARY,
    /** Another part of the cluster state has changed, such as the epoch or the synchronous standbys. */
    CLUSTER,
    /** This node or a peer reports another role, state, problem or replication slot. */
    STATUS,
    /** The server has reloaded its configuration, or its roles, databases, files or programs have changed. */
    SERVER_EDIT
}
