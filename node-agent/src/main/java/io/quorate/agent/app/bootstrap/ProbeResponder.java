package io.quorate.agent.app.bootstrap;

import io.quorate.agent.network.transport.CallerGate;
import io.quorate.consensus.model.NodeId;
import io.quorate.proto.v1.Participation;
import io.quorate.proto.v1.ProbeReply;
import io.quorate.proto.v1.ProbeRequest;
import java.util.Optional;
import java.util.Set;

/**
 * Responds to probes that ask whether this node has ever been part of a Raft group. Responses come from memory and
 * never block. This class is thread-safe.
 *
 * <p>It responds during the bootstrap and must continue to do so in the agent's regular API server, because a slower
 * node of the same bootstrap needs these responses to finish.
 */
public final class ProbeResponder {
    private final Optional<BootstrapClaims> claims;
    private volatile ProbeReply reply;

    private ProbeResponder(ProbeReply reply, Optional<BootstrapClaims> claims) {
        this.reply = reply;
        this.claims = claims;
    }

    /** Creates the responder of a node that is not waiting for a bootstrap. */
    static ProbeResponder of(BootstrapFacts facts) {
        return of(facts, Optional.empty());
    }

    /**
     * Creates a responder from the local state.
     *
     * @param claims the claims that this process tracks while it waits for the bootstrap
     */
    static ProbeResponder of(BootstrapFacts facts, Optional<BootstrapClaims> claims) {
        ProbeReply nothing = ProbeReply.newBuilder()
                .setCluster(facts.cluster())
                .setNode(facts.node().name())
                .build();
        ProbeResponder responder = new ProbeResponder(nothing, claims);
        Optional<BootstrapRecord> known = facts.marker().isPresent() ? facts.marker() : facts.tokenRecord();
        known.ifPresent(responder::setRecord);
        return responder;
    }

    /**
     * Responds with the given record from now on. The node is reported as initialised if the record contains the tokens
     * of a bootstrap.
     */
    void setRecord(BootstrapRecord bootstrapRecord) {
        boolean isInitialised = !bootstrapRecord.voterTokens().isEmpty();
        ProbeReply next = ProbeReply.newBuilder()
                .setCluster(bootstrapRecord.cluster())
                .setNode(bootstrapRecord.node().name())
                .setFoundingWord(bootstrapRecord.token())
                .setInitialised(isInitialised)
                .addAllFoundedWith(bootstrapRecord.voterTokens())
                .setParticipation(
                        isInitialised ? Participation.PARTICIPATION_NOT_KNOWN : Participation.PARTICIPATION_UNSPECIFIED)
                .build();
        // Keep reporting the processes that were present at the bootstrap, because they may still be completing it.
        reply = isInitialised && claims.isPresent()
                ? withClaims(next, claims.get()).toBuilder().setWaits(true).build()
                : next;
    }

    /**
     * Updates the late nodes in the response. This is called after the bootstrap, while this node waits for the others
     * and its Raft server has never run.
     *
     * @param missing the nodes that have never been seen to complete the bootstrap
     */
    void setLateNodes(Set<NodeId> missing) {
        ProbeReply.Builder next = reply.toBuilder().clearLate();
        claims.stream()
                .flatMap(own -> own.recent().stream())
                .filter(claim -> claim.isReached() && missing.contains(claim.node()))
                .forEach(claim -> next.addLate(toProto(claim)));
        reply = next.build();
    }

    /** Records that the Raft server is about to run. From now on this node cannot assert that no vote has been cast. */
    void markRaftStarted() {
        reply = reply.toBuilder().clearWaits().clearLate().build();
    }

    /**
     * Returns the response, which is the same for every caller. A caller from another cluster sees the name of this
     * cluster.
     */
    public ProbeReply answer(ProbeRequest request) {
        ProbeReply known = reply;
        return claims.isEmpty() || known.getInitialised() ? known : withClaims(known, claims.get());
    }

    private static ProbeReply withClaims(ProbeReply known, BootstrapClaims claims) {
        ProbeReply.Builder more = known.toBuilder().setClaimant(claims.ownId());
        for (BootstrapClaim claim : claims.recent()) {
            more.addClaims(toProto(claim));
        }
        return more.build();
    }

    private static io.quorate.proto.v1.Claim toProto(BootstrapClaim claim) {
        return io.quorate.proto.v1.Claim.newBuilder()
                .setNode(claim.node().name())
                .setClaimant(claim.claimant())
                .setAddress(claim.address())
                .setReached(claim.isReached())
                .build();
    }

    /**
     * Records the sender of a probe, before the probe is answered.
     *
     * @param address the source address of the probe
     */
    void recordProbe(ProbeRequest request, String address) {
        // A caller may claim only its own name, so that it cannot block the bootstrap in the name of another node.
        boolean isItself = CallerGate.caller()
                .map(caller -> caller.name().equals(request.getFrom()))
                .orElse(true);
        if (isItself
                && NodeId.isValid(request.getFrom())
                && !request.getClaimant().isEmpty()) {
            claims.ifPresent(own -> own.recordProbe(new NodeId(request.getFrom()), request.getClaimant(), address));
        }
    }
}
