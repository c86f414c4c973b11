package io.quorate.agent.core.decision;

/** An action that a node can take. Long actions run one at a time on the operation thread, each with a deadline. */
public enum NodeAction {
    WAIT(false),
    /** Kills PostgreSQL and exits, so that the service manager starts a new agent. */
    FENCE_AND_EXIT(false),
    /** Kills PostgreSQL at once, and restores the fence. */
    KILL_SERVER(false),
    ENSURE_GUARD(false),
    GUARD_NO_LEASE(false),
    DISMISS_GUARD(false),
    GUARD_PAUSED(false),
    RENEW(false),
    RENEW_TO_RESUME(false),
    RELEASE(false),
    INITIALISE(true),
    /** Starts the server in recovery, or leaves it down if {@link RecoverySkip} applies to its data. */
    START_FENCED(true),
    /** Starts a primary that was stopped for a restart without recovery, so that it keeps its timeline. */
    START_AS_PRIMARY(true),
    RESTORE_FENCE(true),
    CUT_RECEIVER(true),
    PROMOTE(true),
    HAND_OVER(true),
    RELOAD(true),
    /** Stops the server. Other rules then start it again, like any server that is down. */
    RESTART(true),
    /** Stops a server on which every login fails. Other rules then treat it like a crashed server. */
    STOP_FOR_REPAIR(true),
    /** Stops the server and keeps it stopped, and hands over or releases the lease. */
    STOP(true),
    /** Stops the server for a stop of the whole cluster, and releases the lease without a switchover. */
    SHUT_DOWN(true),
    /** Stops the server permanently, and records in the Raft log that the cluster is detached. */
    GIVE_BACK(true),
    KEEP_SYNC(true),
    ADMIT_CLIENTS(true),
    /** Terminates client sessions and rejects new connections. The server keeps running. */
    REFUSE_CLIENTS(true),
    /** Restarts a server that is in recovery with only its Unix sockets. */
    CLOSE_PORT(true),
    /** Stops a server that has only its Unix sockets. Other rules then start it as usual. */
    REOPEN_PORT(true),
    KEEP_SLOTS(true),
    FOLLOW(true),
    /**
     * Queries the primary to determine whether this node's WAL is compatible and why the node is not streaming. This
     * action changes nothing.
     */
    ASK_UPSTREAM(true),
    REWIND(true),
    CLONE(true),
    /** Kills the server and completes a restore. The data directory is replaced only after the Raft log has accepted the new data. */
    RESTORE(true);

    private final boolean isLong;

    NodeAction(boolean isLong) {
        this.isLong = isLong;
    }

    /** Returns true for an action that runs on the operation thread. At most one such action runs at a time. */
    public boolean isLong() {
        return isLong;
    }

    /** Returns the name in the agent log and the rule tables, where {@link #KILL_SERVER} keeps its released name. */
    @Override
    public String toString() {
        return this == KILL_SERVER ? "END_AT_ONCE" : name();
    }
}
