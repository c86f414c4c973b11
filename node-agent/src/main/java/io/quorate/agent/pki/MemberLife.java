package io.quorate.agent.pki;

import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.Member;

/**
 * Which life of a member an invitation is for. A member that is replaced begins another one, and what its former machine was given counts no more.
 *
 * @param raftIncarnation number of its Raft identity
 * @param recovery of the quorum: each one begins to count the identities anew
 */
public record MemberLife(int raftIncarnation, int recovery) {
    /** Of a node with which the cluster is founded. */
    public static final MemberLife FOUNDER = new MemberLife(Member.FIRST_INCARNATION, 0);

    /** As it is recorded. */
    public static MemberLife of(Member member, ClusterState state) {
        return new MemberLife(member.raftIncarnation(), state.recovery());
    }

    /** What follows the day in an invitation. */
    String text() {
        if (equals(FOUNDER)) {
            return "";
        }
        return "-" + raftIncarnation + (recovery == 0 ? "" : "-" + recovery);
    }
}
