package io.quorate.agent.core.decision;

import io.quorate.agent.core.observation.ServerRequest;

/**
 * The inputs to one node's rules at one moment, each reduced to the few cases that a rule may depend on. The state
 * space is small enough for {@code NodeRulesExhaustiveTest} to search it completely.
 *
 * @param guard the state of the guard process
 * @param work whether a long operation is running
 * @param lineage how this node's WAL relates to the timeline history of the current primary
 * @param request the pending operator request for this node's server
 * @param others the remaining boolean facts
 */
public record NodeFacts(
        Standing standing,
        Server server,
        Guard guard,
        Renewal renewal,
        Work work,
        Identity identity,
        Receiver receiver,
        Lineage lineage,
        ServerRequest request,
        FactSet others) {

    public boolean is(Fact fact) {
        return others.has(fact);
    }

    /**
     * Returns true if the server's state allows renewing the lease. That is the case while the server responds, makes
     * progress or is known to be down, and while an operation with a deadline is starting, stopping or replacing it. A
     * primary that cannot write to its disk does not qualify even during an operation, because it is of no use and the
     * operation may hang on the same disk.
     */
    boolean allowsRenewal() {
        return switch (server) {
            case SILENT, HUNG, DISPLACED -> work == Work.BUSY;
            case STALLED, FOREIGN -> false;
            // This server cannot be promoted, so another node should get the lease soon.
            case REFUSING -> work == Work.BUSY;
            case REFUSING_PRIMARY, SLOW_PRIMARY, SLOW_STANDBY -> true;
            case NO_DATA, NO_VOLUME, UNFINISHED, DOWN, STARTING, STANDBY, PRIMARY -> true;
        };
    }

    /**
     * Returns true if the server was seen to have left recovery, or runs in a displaced directory where it may have
     * done so unobserved.
     */
    boolean isWritable() {
        return isPrimary() || server == Server.STALLED || server == Server.DISPLACED;
    }

    /** Returns true if the server has left recovery, whether or not it accepts the agent's connections. */
    boolean isPrimary() {
        return server == Server.PRIMARY || server == Server.REFUSING_PRIMARY || server == Server.SLOW_PRIMARY;
    }

    /**
     * Returns true if the cluster is paused as far as this node knows. Until the Raft log has caught up, a suspended
     * guard indicates the pause.
     */
    boolean isKnownPaused() {
        return is(Fact.PAUSED) || (standing == Standing.NOT_TOLD_SAFE && guard == Guard.PAUSED);
    }

    /** Returns true if this node's lease is valid by its clock, or is paused. */
    boolean hasUsableLease() {
        return standing == Standing.MINE_SAFE || standing == Standing.MINE_PAUSED;
    }

    /** Returns true if this node's lease has been renewed and is not paused, whether or not its deadline has passed. */
    boolean hasLeaseWithDeadline() {
        return standing == Standing.MINE_SAFE || standing == Standing.MINE_PASSED;
    }

    /** Returns true if the lease is usable and the guard knows it, so that the server may become writable. */
    boolean mayBecomeWritable() {
        return (standing == Standing.MINE_SAFE && guard == Guard.ARMED)
                || (standing == Standing.MINE_PAUSED && guard == Guard.PAUSED);
    }

    /** Returns true if no process in the data directory can write, either now or when it becomes responsive again. */
    boolean isReadOnly() {
        boolean isReadOnlyNow = switch (server) {
            case NO_DATA, NO_VOLUME, UNFINISHED, FOREIGN, DOWN -> true;
            case STANDBY -> is(Fact.FENCE_STANDS);
            case STARTING, SILENT, HUNG, DISPLACED, REFUSING, REFUSING_PRIMARY, STALLED, PRIMARY -> false;
            // An old response proves nothing, because the standby may have been promoted since.
            case SLOW_STANDBY, SLOW_PRIMARY -> false;
        };
        return isReadOnlyNow && !isOperating();
    }

    boolean isOperating() {
        return work == Work.BUSY || work == Work.TENDING;
    }

    /** Returns true if there is no complete data directory in which a server could be started. */
    boolean hasNoUsableData() {
        return server == Server.NO_DATA || server == Server.NO_VOLUME || server == Server.UNFINISHED;
    }

    /** Returns true if the data directory is not managed by this agent or belongs to another cluster. */
    boolean isForeign() {
        return server == Server.FOREIGN || identity == Identity.FOREIGN;
    }

    /**
     * Returns true if the data directory's system identifier is not the cluster's current one, so that any write would
     * go to the wrong database.
     */
    boolean hasOtherSystemIdentifier() {
        return identity == Identity.FOREIGN || identity == Identity.FORMER;
    }

    /** Returns true if this node cannot be primary in this epoch. */
    boolean cannotBePrimary() {
        return is(Fact.FAILED)
                || isForeign()
                || hasOtherSystemIdentifier()
                || server == Server.NO_VOLUME
                || (hasNoUsableData() && identity != Identity.NONE_RECORDED);
    }

    /**
     * Returns true if this node must replace its data but has to wait, because the cluster still relies on that data
     * for elections.
     */
    public boolean waitsToLeaveQuorum() {
        return is(Fact.COUNTED)
                && is(Fact.PRIMARY_UP)
                && (hasNoUsableData() || is(Fact.DATA_UNUSABLE) || !canKeepData() || request == ServerRequest.REINIT);
    }

    /** Returns true unless this node's WAL is known to require a rewind or a clone. */
    private boolean canKeepData() {
        return switch (lineage) {
            case NOT_TOLD, IN_LINE -> true;
            case DIVERGED, WAL_GONE, DAMAGED, LOST_BY_PRIMARY -> false;
        };
    }

    /** Describes which node holds the lease and, if this node does, whether the lease is valid by this node's clock. */
    public enum Standing {
        /**
         * The Raft log has not caught up since this agent started, and no lease deadline from an earlier agent is still
         * in the future.
         */
        NOT_TOLD,
        /**
         * The Raft log has not caught up since this agent started, but the guard still has a valid lease deadline from
         * an earlier agent.
         */
        NOT_TOLD_SAFE,
        /** The cluster has not been created yet. */
        NOT_FOUNDED,
        /** This node has been removed from the cluster. */
        NO_MEMBER,
        /** No node holds the lease. */
        VACANT,
        /** Another node holds the lease. */
        OTHERS,
        /** The lease was granted to this node, but no renewal has been confirmed yet, so it cannot be used. */
        MINE_NEW,
        /** This node holds the lease, and its deadline has not passed. */
        MINE_SAFE,
        /** This node holds the lease as far as it knows, but its deadline has passed. */
        MINE_PASSED,
        /**
         * This node holds the lease and the cluster is paused. The lease cannot be expired or granted, so it needs no
         * renewal.
         */
        MINE_PAUSED,
        /** This node holds the lease, and the cluster is waiting for a renewal with the resume number. */
        MINE_RESUMING;

        /**
         * Returns true if this node may accept writes, because the lease is valid by its own clock or cannot be taken
         * away.
         */
        public boolean mayWrite() {
            return this == MINE_SAFE || this == MINE_PAUSED || this == MINE_RESUMING || this == NOT_TOLD_SAFE;
        }

        public boolean isMine() {
            return isKnown() && (mayWrite() || this == MINE_NEW || this == MINE_PASSED);
        }

        /** Returns true if the lease needs renewals, either to keep it or to make it usable for the first time. */
        public boolean renews() {
            return this == MINE_NEW || this == MINE_SAFE || this == MINE_PASSED;
        }

        public boolean isKnown() {
            return this != NOT_TOLD && this != NOT_TOLD_SAFE;
        }
    }

    /** The combined state of the data directory and the PostgreSQL server, which determines what can be done next. */
    public enum Server {
        NO_DATA,
        /** The server is down, and a volume that its data needs is not mounted. */
        NO_VOLUME,
        /** A clone, rewind or initdb has not finished. */
        UNFINISHED,
        /**
         * The data directory does not belong to the cluster, or has not been adopted yet, whether or not a server is
         * running in it.
         */
        FOREIGN,
        DOWN,
        STARTING,
        /** The server does not respond, but has not yet exceeded the timeout. */
        SILENT,
        /** The server has exceeded the timeout for responding, starting up or writing to its disk. */
        HUNG,
        /** The server runs in a directory that was renamed, removed or hidden by a mount. */
        DISPLACED,
        /** The server is running, rejects the agent's connections, and is still in recovery as far as is known. */
        REFUSING,
        /** The server is running, rejects the agent's connections, and accepts writes. */
        REFUSING_PRIMARY,
        /** The server was last seen in recovery and responds slowly, but is making progress. */
        SLOW_STANDBY,
        /** The server accepts writes and responds slowly, but is making progress. */
        SLOW_PRIMARY,
        STANDBY,
        /** The server accepts writes, but none of them reach its disk. */
        STALLED,
        PRIMARY
    }

    /** The state of the guard process. See {@link io.quorate.agent.core.observation.GuardView}. */
    public enum Guard {
        DEAD,
        IDLE,
        ARMED,
        PAUSED
    }

    /** The state of the next lease renewal. See {@link io.quorate.agent.core.observation.RenewalView}. */
    public enum Renewal {
        NOT_DUE,
        DUE,
        IN_FLIGHT
    }

    /** Indicates whether a long operation is running. */
    public enum Work {
        IDLE,
        /**
         * An operation is starting, stopping, promoting or replacing the server, which may be unresponsive meanwhile.
         */
        BUSY,
        /** An operation is working on a running server, which must keep responding as usual. */
        TENDING,
        /** The last operation failed recently, and the next one is delayed. */
        BACKING_OFF
    }

    /** The result of comparing the data directory's system identifier with the cluster's recorded one. */
    public enum Identity {
        NONE_RECORDED,
        SAME,
        /** The system identifier is one that the cluster had before a PostgreSQL upgrade. */
        FORMER,
        FOREIGN
    }

    /** The upstream server of a standby's WAL receiver. */
    public enum Receiver {
        CUT,
        /** The WAL receiver is configured for the current primary or a usable upstream, whether or not it is connected. */
        AT_PRIMARY,
        /** The WAL receiver follows the current epoch, but must move between the primary and its upstream. */
        MUST_MOVE,
        /** The WAL receiver is configured for a node other than the current primary. */
        ELSEWHERE
    }

    /** The relation of this node's WAL to the primary's timeline history. See {@link LineageEvaluation}. */
    public enum Lineage {
        /** There is no promoted lease holder, or neither the Raft log nor the primary has provided the answer yet. */
        NOT_TOLD,
        IN_LINE,
        DIVERGED,
        /**
         * The WAL is part of the primary's timeline history, but the primary has removed WAL that this node still
         * needs.
         */
        WAL_GONE,
        /** This node has lost flushed WAL, so its data pages may be newer than its WAL, or has lost the contents of a volume. */
        DAMAGED,
        /** The WAL has diverged because a primary lost flushed WAL, of which this node may have the last copy. */
        LOST_BY_PRIMARY
    }
}
