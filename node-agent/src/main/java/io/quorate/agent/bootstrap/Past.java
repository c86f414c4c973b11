package io.quorate.agent.bootstrap;

import io.quorate.proto.v1.Participation;

/** What another node knows of whether this one has ever taken part in the log. */
enum Past {
    /** Its agent is an older one. */
    NOT_TOLD,
    NOT_KNOWN,
    /** It knows of no leader, and has stored nothing of any. */
    NOTHING_STORED,
    NEVER,
    /** It was heard, or may have voted unheard. */
    POSSIBLE;

    static Past of(Participation told) {
        return switch (told) {
            case PARTICIPATION_UNSPECIFIED -> NOT_TOLD;
            case PARTICIPATION_NOTHING_STORED -> NOTHING_STORED;
            case PARTICIPATION_NEVER -> NEVER;
            case PARTICIPATION_POSSIBLE -> POSSIBLE;
            case PARTICIPATION_NOT_KNOWN, UNRECOGNIZED -> NOT_KNOWN;
        };
    }
}
