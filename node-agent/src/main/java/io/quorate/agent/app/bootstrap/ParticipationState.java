package io.quorate.agent.app.bootstrap;

import io.quorate.proto.v1.Participation;

/** What another node knows about whether this node has ever taken part in the Raft group. */
enum ParticipationState {
    /** The other node did not report this, because its agent is an older version. */
    NOT_TOLD,
    NOT_KNOWN,
    /** The other node knows of no Raft leader, and has stored no entries from one. */
    NOTHING_STORED,
    NEVER,
    /** This node has been seen in the Raft group, or may have voted without being seen. */
    POSSIBLE;

    static ParticipationState of(Participation reported) {
        return switch (reported) {
            case PARTICIPATION_UNSPECIFIED -> NOT_TOLD;
            case PARTICIPATION_NOTHING_STORED -> NOTHING_STORED;
            case PARTICIPATION_NEVER -> NEVER;
            case PARTICIPATION_POSSIBLE -> POSSIBLE;
            case PARTICIPATION_NOT_KNOWN, UNRECOGNIZED -> NOT_KNOWN;
        };
    }
}
