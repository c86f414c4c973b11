package io.quorate.agent.observation;

import io.quorate.common.ProblemCode;
import io.quorate.common.Remark;
import io.quorate.consensus.model.Epoch;
import io.quorate.consensus.model.WalPosition;

/**
 * What the primary said of a standby's WAL when it was asked, because the standby did not stream or the log does not tell.
 *
 * @param epoch of the primary that was asked
 * @param position where this node's WAL ended then: of any other the answer says nothing
 * @param reason why the standby does not stream, as far as that is known, for people
 */
public record UpstreamAnswer(Epoch epoch, WalPosition position, Verdict verdict, String reason) {
    /** Only {@link #DIVERGED} and {@link #WAL_GONE} say that the data cannot be gone on with. */
    public enum Verdict {
        /** As {@link #FITS}, and nothing keeps the primary from sending that. */
        READY,
        /** The WAL is a part of the primary's, which has all that follows it. */
        FITS,
        /**
         * All its complete records are part of the primary's WAL, but it ends in an incomplete record that reaches beyond the primary's end or
         * into the next segment. The standby would wait for the rest of that record, or skip the beginning of the new timeline.
         */
        INCOMPLETE_RECORD,
        /** It goes on after the place where the primary's line left it. */
        DIVERGED,
        /** It is a part of the primary's, which has removed some that follows it. */
        WAL_GONE,
        /** The primary could not be asked, or did not say. */
        NOT_KNOWN
    }

    /** Whether it was given about this very WAL by this very primary. */
    public boolean isAbout(Epoch primary, WalPosition end) {
        return epoch.equals(primary) && position.equals(end);
    }

    /** Returns the reason as the problem of a standby that does not stream. */
    public Remark remark() {
        ProblemCode code = switch (verdict) {
            case READY, FITS, INCOMPLETE_RECORD -> ProblemCode.WAL_RECEIVER_IDLE;
            case DIVERGED -> ProblemCode.WAL_DIVERGED;
            case WAL_GONE -> ProblemCode.WAL_REMOVED;
            case NOT_KNOWN -> ProblemCode.UPSTREAM_CHECK_FAILED;
        };
        return code.remark(reason);
    }
}
