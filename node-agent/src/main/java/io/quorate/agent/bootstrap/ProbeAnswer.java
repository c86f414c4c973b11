package io.quorate.agent.bootstrap;

import io.quorate.consensus.model.NodeId;
import io.quorate.proto.v1.ProbeReply;
import java.util.List;
import java.util.Set;

/** What another configured voter said when it was asked whether it has ever been part of a Raft group. */
sealed interface ProbeAnswer {

    <R> R accept(Handler<R> handler);

    /** One method for each kind of answer. */
    interface Handler<R> {
        R none(None answer);

        R neverInitialised(NeverInitialised answer);

        R initialised(Initialised answer);

        R foreign(Foreign answer);
    }

    /** Nothing came, or nothing that makes sense: nothing is known about the node. */
    record None(String reason) implements ProbeAnswer {
        @Override
        public <R> R accept(Handler<R> handler) {
            return handler.none(this);
        }
    }

    /**
     * @param word empty when the node does not take part in a founding (yet)
     * @param claimant the random word of the process that has answered; empty from older agents, which know no claims
     * @param claims whom it has met
     */
    record NeverInitialised(String word, String claimant, List<Claim> claims) implements ProbeAnswer {
        public NeverInitialised {
            claims = List.copyOf(claims);
        }

        @Override
        public <R> R accept(Handler<R> handler) {
            return handler.neverInitialised(this);
        }
    }

    /**
     * @param foundedWith the words of its founding
     * @param claims whom it had met when it founded; empty from older agents, and once its agent was started again
     * @param past of the node that has asked
     * @param waits its Raft server has never run
     * @param late whom it has met since at the addresses of nodes that it waits for
     */
    record Initialised(Set<String> foundedWith, List<Claim> claims, Past past, boolean waits, List<Claim> late)
            implements ProbeAnswer {
        public Initialised {
            late = List.copyOf(late);
            claims = List.copyOf(claims);
            foundedWith = Set.copyOf(foundedWith);
        }

        @Override
        public <R> R accept(Handler<R> handler) {
            return handler.initialised(this);
        }
    }

    /** Somebody else answers at the address of the voter. */
    record Foreign(String cluster, String node) implements ProbeAnswer {
        @Override
        public <R> R accept(Handler<R> handler) {
            return handler.foreign(this);
        }
    }

    /** Reads a reply to a question that was meant for this node of this cluster. */
    static ProbeAnswer of(String cluster, NodeId node, ProbeReply reply) {
        if (!reply.getCluster().equals(cluster) || !reply.getNode().equals(node.name())) {
            return new Foreign(reply.getCluster(), reply.getNode());
        }
        if (reply.getInitialised()) {
            return new Initialised(
                    Set.copyOf(reply.getFoundedWithList()),
                    claims(reply.getClaimsList()),
                    Past.of(reply.getParticipation()),
                    reply.getWaits(),
                    claims(reply.getLateList()));
        }
        return reply.getFoundedWithCount() == 0
                ? new NeverInitialised(reply.getFoundingWord(), reply.getClaimant(), claims(reply.getClaimsList()))
                : new None("it contradicts itself: founded, but not initialised");
    }

    private static List<Claim> claims(List<io.quorate.proto.v1.Claim> told) {
        return told.stream()
                .filter(claim -> NodeId.isValid(claim.getNode()))
                .map(claim -> new Claim(
                        new NodeId(claim.getNode()), claim.getClaimant(), claim.getAddress(), claim.getReached()))
                .toList();
    }
}
