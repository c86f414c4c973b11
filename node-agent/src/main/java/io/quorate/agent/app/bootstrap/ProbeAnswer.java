package io.quorate.agent.app.bootstrap;

import io.quorate.consensus.model.NodeId;
import io.quorate.proto.v1.ProbeReply;
import java.util.List;
import java.util.Set;

/** The response of another configured voter to a probe that asks whether it has ever been part of a Raft group. */
sealed interface ProbeAnswer {

    <R> R accept(Handler<R> handler);

    /** A visitor with one method for each kind of response. */
    interface Handler<R> {
        R none(None answer);

        R neverInitialised(NeverInitialised answer);

        R initialised(Initialised answer);

        R foreign(Foreign answer);
    }

    /** There was no response, or an invalid one, so nothing is known about the node. */
    record None(String reason) implements ProbeAnswer {
        @Override
        public <R> R accept(Handler<R> handler) {
            return handler.none(this);
        }
    }

    /**
     * The node has never been initialised.
     *
     * @param token its bootstrap token; empty if the node is not taking part in a bootstrap (yet)
     * @param claimant the random ID of the responding process; empty for older agents, which do not support claims
     * @param claims the waiting processes that it has seen
     */
    record NeverInitialised(String token, String claimant, List<BootstrapClaim> claims) implements ProbeAnswer {
        public NeverInitialised {
            claims = List.copyOf(claims);
        }

        @Override
        public <R> R accept(Handler<R> handler) {
            return handler.neverInitialised(this);
        }
    }

    /**
     * The node is initialised.
     *
     * @param voterTokens the tokens of the bootstrap that initialised it
     * @param claims the processes that it had seen when it bootstrapped; empty for older agents, and after its agent
     *     has restarted
     * @param participation what it knows about the participation of the probing node
     * @param waits whether its Raft server has never run
     * @param late the processes that it has since reached at the addresses of the nodes that it is waiting for
     */
    record Initialised(
            Set<String> voterTokens,
            List<BootstrapClaim> claims,
            ParticipationState participation,
            boolean waits,
            List<BootstrapClaim> late)
            implements ProbeAnswer {
        public Initialised {
            late = List.copyOf(late);
            claims = List.copyOf(claims);
            voterTokens = Set.copyOf(voterTokens);
        }

        @Override
        public <R> R accept(Handler<R> handler) {
            return handler.initialised(this);
        }
    }

    /** A different node or cluster responds at the address of the voter. */
    record Foreign(String cluster, String node) implements ProbeAnswer {
        @Override
        public <R> R accept(Handler<R> handler) {
            return handler.foreign(this);
        }
    }

    /** Parses the reply to a probe that was addressed to the given node of the given cluster. */
    static ProbeAnswer of(String cluster, NodeId node, ProbeReply reply) {
        if (!reply.getCluster().equals(cluster) || !reply.getNode().equals(node.name())) {
            return new Foreign(reply.getCluster(), reply.getNode());
        }
        if (reply.getInitialised()) {
            return new Initialised(
                    Set.copyOf(reply.getFoundedWithList()),
                    claims(reply.getClaimsList()),
                    ParticipationState.of(reply.getParticipation()),
                    reply.getWaits(),
                    claims(reply.getLateList()));
        }
        return reply.getFoundedWithCount() == 0
                ? new NeverInitialised(reply.getFoundingWord(), reply.getClaimant(), claims(reply.getClaimsList()))
                : new None("sent an inconsistent response: it has bootstrapped but is not initialised");
    }

    private static List<BootstrapClaim> claims(List<io.quorate.proto.v1.Claim> reported) {
        return reported.stream()
                .filter(claim -> NodeId.isValid(claim.getNode()))
                .map(claim -> new BootstrapClaim(
                        new NodeId(claim.getNode()), claim.getClaimant(), claim.getAddress(), claim.getReached()))
                .toList();
    }
}
