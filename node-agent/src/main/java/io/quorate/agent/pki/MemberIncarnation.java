package io.quorate.agent.pki;

import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.Member;

/**
 * The incarnation of a member for which a join token is valid. Replacing a member starts a new incarnation, which
 * invalidates the tokens of its previous machine.
 *
 * @param raftIncarnation the number of the member's Raft identity
 * @param recovery the number of the quorum recovery; each recovery restarts the numbering of the identities
 */
public record MemberIncarnation(int raftIncarnation, int recovery) {
    /** The incarnation of an initial member of the cluster. */
    public static final MemberIncarnation INITIAL = new MemberIncarnation(Member.FIRST_INCARNATION, 0);

    /** Returns the recorded incarnation of the member. */
    public static MemberIncarnation of(Member member, ClusterState state) {
        return new MemberIncarnation(member.raftIncarnation(), state.recovery());
    }

    /** Returns the suffix that follows the day in a join token. */
    String text() {
        if (equals(INITIAL)) {
            return "";
        }
        return "-" + raftIncarnation + (recovery == 0 ? "" : "-" + recovery);
    }
}
