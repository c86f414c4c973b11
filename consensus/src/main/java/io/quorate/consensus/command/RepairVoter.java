package io.quorate.consensus.command;

import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.Member;
import io.quorate.consensus.model.NodeId;
import java.util.Optional;

/**
 * Gives a member whose Raft log is damaged the next Raft incarnation. The member keeps its data, its promises, its lease and
 * its place among the synchronous standbys, so the command needs no primary. It is rejected unless the recovery number, the
 * incarnation and the address are the member's current ones, and therefore succeeds only once.
 */
public record RepairVoter(NodeId node, int recovery, int raftIncarnation, String raftAddress)
        implements ClusterCommand.Repair {
    /** Returns the member if it is at this address, and in this Raft group. */
    public Optional<Member> memberIn(ClusterState state) {
        return Optional.ofNullable(state.members().get(node))
                .filter(member ->
                        state.recovery() == recovery && member.raftAddress().equals(raftAddress));
    }

    @Override
    public int formatVersion() {
        return REPAIR_FORMAT;
    }

    @Override
    public <R> R accept(CommandHandler<R> handler) {
        return handler.repairVoter(this);
    }
}
