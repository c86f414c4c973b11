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
public record MemberLife(int raftIncarnation, int recovery) {
    /** The incarnation of an initial member of the cluster. */
    public static final MemberLife FOUNDER = new MemberLife(Member.FIRST_INCARNATION, 0);

    /** Returns the recorded incarnation of the member. */
    public static MemberLife of(Member member, ClusterState state) {
        return new MemberLife(member.raftIncarnation(), state.recovery());
    }

    /** Returns the suffix that follows the day in a join token. */
    String text() {
        if (equals(FOUNDER)) {
            return "";
        }
        return "-" + raftIncarnation + (recovery == 0 ? "" : "-" + recovery);
    }
}
