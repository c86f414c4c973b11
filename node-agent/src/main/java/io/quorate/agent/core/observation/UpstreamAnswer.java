package io.quorate.agent.core.observation;

import io.quorate.common.ProblemCode;
import io.quorate.common.Remark;
import io.quorate.consensus.model.Epoch;
import io.quorate.consensus.model.Lsn;
import io.quorate.consensus.model.WalPosition;
import java.util.Optional;

/**
 * The primary's assessment of a standby's WAL. The standby asks for it if it is not streaming, or if the Raft log does
 * not determine whether it can follow.
 *
 * @param epoch the epoch of the primary that was queried
 * @param position the end of this node's WAL at that time; the assessment does not apply to any other position
 * @param reason why the standby is not streaming, as far as that is known, for operators
 * @param fork where the primary's history leaves this node's WAL, if they have diverged at a known position
 */
public record UpstreamAnswer(Epoch epoch, WalPosition position, Verdict verdict, String reason, Optional<Lsn> fork) {
    public UpstreamAnswer(Epoch epoch, WalPosition position, Verdict verdict, String reason) {
        this(epoch, position, verdict, reason, Optional.empty());
    }

    /**
     * How the standby's WAL relates to the primary's. Only {@link #DIVERGED} and {@link #WAL_GONE} mean that the
     * standby cannot continue with its data.
     */
    public enum Verdict {
        /** The WAL {@link #FITS}, and nothing prevents the primary from sending the rest. */
        READY,
        /** The standby's WAL is a prefix of the primary's, and the primary has all WAL that follows it. */
        FITS,
        /**
         * All complete records of the standby are part of the primary's WAL, but its WAL ends in an incomplete record
         * that reaches beyond the primary's end or into the next segment. The standby would wait for the rest of that
         * record, or skip the beginning of the new timeline.
         */
        INCOMPLETE_RECORD,
        /** The standby's WAL continues beyond the point where the primary's timeline history forked from it. */
        DIVERGED,
        /** The standby's WAL is a prefix of the primary's, but the primary has removed WAL that follows it. */
        WAL_GONE,
        /** The primary has removed WAL that the standby needs, and the standby fetches it from the archive. */
        FROM_ARCHIVE,
        /** The primary could not be queried, or gave no result. */
        NOT_KNOWN
    }

    /** Returns true if this assessment was made by the primary of the given epoch for exactly this WAL position. */
    public boolean appliesTo(Epoch primary, WalPosition end) {
        return epoch.equals(primary) && position.equals(end);
    }

    /** Returns true if the primary has removed WAL that the standby needs, whether or not the archive has it. */
    public boolean isWalRemoved() {
        return verdict == Verdict.WAL_GONE || verdict == Verdict.FROM_ARCHIVE;
    }

    /** Returns another assessment of the same position. */
    public UpstreamAnswer with(Verdict newVerdict, String newReason) {
        return new UpstreamAnswer(epoch, position, newVerdict, newReason, fork);
    }

    /** Returns the reason as the problem of a standby that does not stream. */
    public Remark remark() {
        ProblemCode code = switch (verdict) {
            case READY, FITS, INCOMPLETE_RECORD -> ProblemCode.WAL_RECEIVER_IDLE;
            case DIVERGED -> ProblemCode.WAL_DIVERGED;
            case WAL_GONE -> ProblemCode.WAL_REMOVED;
            case FROM_ARCHIVE -> ProblemCode.ARCHIVE_CATCH_UP;
            case NOT_KNOWN -> ProblemCode.UPSTREAM_CHECK_FAILED;
        };
        return code.remark(reason);
    }
}
