package io.quorate.agent.decision;

import io.quorate.agent.observation.ServerRequest;

/**
 * The decisive facts of one node at one moment, each reduced to the few cases that a rule may depend on. The whole space is small
 * enough to be searched: {@code NodeRulesExhaustiveTest} does.
 *
 * @param guard state of the guard process
 * @param work whether a long operation is under way
 * @param lineage how this node's WAL relates to the line of the promoted holder
 * @param order what an operator has asked of this node's server
 * @param others whatever else is so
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
        ServerRequest order,
        FactSet others) {

    public boolean is(Fact fact) {
        return others.has(fact);
    }

    /**
     * A holder renews only while its server answers or makes progress, or is known to be down, or an operation with a deadline starts, stops or replaces
     * it. A primary that gets nothing onto its disk is of no use meanwhile either, and the operation may itself hang on that disk.
     */
    boolean answers() {
        return switch (server) {
            case SILENT, HUNG, DISPLACED -> work == Work.BUSY;
            case STALLED, FOREIGN -> false;
            // It could not be promoted: the lease is somebody else's soon.
            case REFUSING -> work == Work.BUSY;
            case REFUSING_PRIMARY, SLOW_PRIMARY, SLOW_STANDBY -> true;
            case NO_DATA, UNFINISHED, DOWN, STARTING, STANDBY, PRIMARY -> true;
        };
    }

    /** It was seen to have left recovery, or may have where nobody looks after it any more. */
    boolean isWritable() {
        return isPrimary() || server == Server.STALLED || server == Server.DISPLACED;
    }

    /** It has left recovery, whether it lets the agent in or not. */
    boolean isPrimary() {
        return server == Server.PRIMARY || server == Server.REFUSING_PRIMARY || server == Server.SLOW_PRIMARY;
    }

    /** The cluster is paused for all that this node knows: a resting guard says so to an agent that has not been told yet. */
    boolean isLeftAlone() {
        return is(Fact.PAUSED) || (standing == Standing.NOT_TOLD_SAFE && guard == Guard.PAUSED);
    }

    /** No process of the data directory can write, now or when it wakes up. */
    boolean isReadOnly() {
        boolean isReadOnlyNow = switch (server) {
            case NO_DATA, UNFINISHED, FOREIGN, DOWN -> true;
            case STANDBY -> is(Fact.FENCE_STANDS);
            case STARTING, SILENT, HUNG, DISPLACED, REFUSING, REFUSING_PRIMARY, STALLED, PRIMARY -> false;
            // An old answer proves nothing: the standby may have been promoted since.
            case SLOW_STANDBY, SLOW_PRIMARY -> false;
        };
        return isReadOnlyNow && !isOperating();
    }

    boolean isOperating() {
        return work == Work.BUSY || work == Work.TENDING;
    }

    /** There is no directory that a server could be started in. */
    boolean isBare() {
        return server == Server.NO_DATA || server == Server.UNFINISHED;
    }

    /** What stands in the data directory's place is somebody else's, or another cluster's. */
    boolean isForeign() {
        return server == Server.FOREIGN || identity == Identity.FOREIGN;
    }

    /** Whatever writes there writes into a database that is not the cluster's, or not any more. */
    boolean isOfOtherSystem() {
        return identity == Identity.FOREIGN || identity == Identity.FORMER;
    }

    /** This node cannot be primary in this epoch. */
    boolean isHopeless() {
        return is(Fact.FAILED) || isForeign() || isOfOtherSystem() || (isBare() && identity != Identity.NONE_RECORDED);
    }

    /** It has to replace what it holds, and must not while that is relied on. */
    public boolean waitsToLeave() {
        return is(Fact.COUNTED)
                && is(Fact.PRIMARY_UP)
                && (isBare() || is(Fact.DATA_UNUSABLE) || !canGoOn() || order == ServerRequest.REINIT);
    }

    /** It is not known that what it holds must be replaced. */
    private boolean canGoOn() {
        return switch (lineage) {
            case NOT_TOLD, IN_LINE -> true;
            case DIVERGED, WAL_GONE -> false;
        };
    }

    /** Whose lease it is, and what this node's own clock says of it. */
    public enum Standing {
        /** The log has not caught up since this agent started, and no deadline of an earlier agent lies ahead. */
        NOT_TOLD,
        /** The log has not caught up since this agent started; the guard still holds a deadline that an earlier agent had earned. */
        NOT_TOLD_SAFE,
        /** No cluster yet. */
        NOT_FOUNDED,
        /** There is a cluster, and this node has been taken out of it. */
        NO_MEMBER,
        /** Nobody holds a lease. */
        VACANT,
        /** Another node holds it. */
        OTHERS,
        /** Recorded as this node's, and no renewal has been answered yet: worth nothing. */
        MINE_NEW,
        /** This node's, and the deadline lies ahead. */
        MINE_SAFE,
        /** This node's for all it knows, and the deadline has passed. */
        MINE_PASSED,
        /** This node's, and the cluster is paused: nobody may expire or grant, so it needs no renewal. */
        MINE_PAUSED,
        /** This node's, and a resume waits for a renewal that names it. */
        MINE_RESUMING;

        /** The right to write exists: by the node's own clock, or because nobody can take it away. */
        public boolean mayWrite() {
            return this == MINE_SAFE || this == MINE_PAUSED || this == MINE_RESUMING || this == NOT_TOLD_SAFE;
        }

        public boolean isMine() {
            return isTold() && (mayWrite() || this == MINE_NEW || this == MINE_PASSED);
        }

        /** Renewals keep it, or give it its first worth. */
        public boolean renews() {
            return this == MINE_NEW || this == MINE_SAFE || this == MINE_PASSED;
        }

        public boolean isTold() {
            return this != NOT_TOLD && this != NOT_TOLD_SAFE;
        }
    }

    /** Data directory and server in one: what can be done next. */
    public enum Server {
        NO_DATA,
        /** A clone, rewind or initdb has not ended. */
        UNFINISHED,
        /** What stands there is not the cluster's, or not yet, whatever runs in it. */
        FOREIGN,
        DOWN,
        STARTING,
        /** Does not answer, and has not for long. */
        SILENT,
        /** Has not answered, come up, or got a write onto its disk for longer than it is given. */
        HUNG,
        /** Runs in a directory that was renamed, removed or covered. */
        DISPLACED,
        /** Lives, lets the agent not in, and has not left recovery for all that is known. */
        REFUSING,
        /** Lives, lets the agent not in, and accepts writes. */
        REFUSING_PRIMARY,
        /** Was last seen in recovery, answers late, and makes progress. */
        SLOW_STANDBY,
        /** Accepts writes, answers late, and makes progress. */
        SLOW_PRIMARY,
        STANDBY,
        /** Accepts writes, and gets none of them onto its disk. */
        STALLED,
        PRIMARY
    }

    /** See {@link io.quorate.agent.observation.GuardView}. */
    public enum Guard {
        DEAD,
        IDLE,
        ARMED,
        PAUSED
    }

    /** See {@link io.quorate.agent.observation.RenewalView}. */
    public enum Renewal {
        NOT_DUE,
        DUE,
        IN_FLIGHT
    }

    /** Whether something long is going on. */
    public enum Work {
        IDLE,
        /** The server is started, stopped, promoted or replaced: it may be silent meanwhile. */
        BUSY,
        /** Something is done for a server that goes on: it has to answer as at any other time. */
        TENDING,
        /** The last operation failed a moment ago. */
        BACKING_OFF
    }

    /** The local data's system identifier against the recorded one. */
    public enum Identity {
        NONE_RECORDED,
        SAME,
        /** That of the cluster before an upgrade of PostgreSQL. */
        FORMER,
        FOREIGN
    }

    /** Where a standby's receiver is pointed. */
    public enum Receiver {
        CUT,
        /** At the promoted holder, with success or without. */
        AT_PRIMARY,
        /** At a node that is not the promoted holder. */
        ELSEWHERE
    }

    /** See {@link LineageReading}. */
    public enum Lineage {
        /** No promoted holder, or neither the log nor the primary has told yet. */
        NOT_TOLD,
        IN_LINE,
        DIVERGED,
        /** In line, and the primary has removed WAL that this node lacks. */
        WAL_GONE
    }
}
