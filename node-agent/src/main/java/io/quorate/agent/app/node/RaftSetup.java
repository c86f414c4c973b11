package io.quorate.agent.app.node;

import io.quorate.agent.app.bootstrap.BootstrapResult;
import io.quorate.agent.config.Address;
import io.quorate.agent.config.AgentConfig;
import io.quorate.agent.feature.quorumrecovery.RecoveryOrder;
import io.quorate.agent.network.transport.AgentTransport;
import io.quorate.consensus.model.Member;
import io.quorate.consensus.ratis.RaftTuning;
import io.quorate.consensus.ratis.RaftVoter;
import io.quorate.consensus.ratis.RatisSettings;
import io.quorate.consensus.transport.HostName;
import java.util.List;
import java.util.Optional;

/** Derives the Raft settings from the agent configuration. */
public final class RaftSetup {
    private RaftSetup() {}

    /**
     * Returns the Raft settings for this node. The initial voters of a recovered group are the surviving nodes. A
     * joining node starts without voters and is added by the existing ones.
     */
    public static RatisSettings settings(
            AgentConfig config, BootstrapResult.Proceed bootstrap, AgentTransport transport) {
        Optional<RecoveryOrder> recovery = bootstrap.recovery();
        Address listen = config.listen().raft();
        List<Member> members =
                recovery.map(order -> List.copyOf(order.members())).orElseGet(config::members);
        List<RaftVoter> voters = members.stream()
                .filter(_ -> bootstrap.raftIncarnation() == Member.FIRST_INCARNATION)
                .map(member ->
                        new RaftVoter(member.id(), Member.FIRST_INCARNATION, member.raftAddress(), !member.isVoter()))
                .toList();
        if (voters.isEmpty() && !config.self().isVoter()) {
            // Ratis takes the role from the initial group, and would otherwise start an election from this node.
            voters = List.of(new RaftVoter(
                    config.node(), bootstrap.raftIncarnation(), config.self().raftAddress(), true));
        }
        RaftTuning tuning = new RaftTuning(
                config.raft().electionTimeoutMin(),
                config.raft().electionTimeoutMax(),
                RaftTuning.DEFAULT.snapshotThreshold(),
                RaftTuning.DEFAULT.logSegmentBytes(),
                RaftTuning.DEFAULT.idleWriteInterval());
        return RatisSettings.of(
                        config.cluster(),
                        config.node(),
                        bootstrap.raftIncarnation(),
                        config.directories().raft(),
                        HostName.usable(listen.host()).get(0),
                        listen.port(),
                        voters)
                .withRecovery(recovery.map(RecoveryOrder::name).orElse(""))
                .withMarker(config.directories().raftMarker())
                .withTuning(tuning)
                .withTls(transport.raftTls());
    }
}
