package io.quorate.agent.bootstrap;

import io.quorate.agent.transport.CallerGate;
import io.quorate.consensus.model.NodeId;
import io.quorate.proto.v1.Participation;
import io.quorate.proto.v1.ProbeReply;
import io.quorate.proto.v1.ProbeRequest;
import java.util.Optional;
import java.util.Set;

/**
 * This node's answer to the question whether it has ever been part of a Raft group. Answers from memory, never blocks. Thread-safe.
 *
 * <p>It speaks while the founding waits, and must go on in the agent's full service: a node that is slower in the same founding
 * finishes by what it hears here.
 */
public final class ProbeResponder {
    private final Optional<Claims> claims;
    private volatile ProbeReply reply;

    private ProbeResponder(ProbeReply reply, Optional<Claims> claims) {
        this.reply = reply;
        this.claims = claims;
    }

    /** Of a node that waits for no founding. */
    static ProbeResponder of(FoundingFacts facts) {
        return of(facts, Optional.empty());
    }

    /** @param claims of this process while it waits for the founding */
    static ProbeResponder of(FoundingFacts facts, Optional<Claims> claims) {
        ProbeReply nothing = ProbeReply.newBuilder()
                .setCluster(facts.cluster())
                .setNode(facts.node().name())
                .build();
        ProbeResponder responder = new ProbeResponder(nothing, claims);
        Optional<FoundingRecord> known = facts.marker().isPresent() ? facts.marker() : facts.word();
        known.ifPresent(responder::tell);
        return responder;
    }

    /** From now on this is the answer; initialised when the record has the words of a founding. */
    void tell(FoundingRecord founding) {
        boolean isInitialised = !founding.foundedWith().isEmpty();
        ProbeReply next = ProbeReply.newBuilder()
                .setCluster(founding.cluster())
                .setNode(founding.node().name())
                .setFoundingWord(founding.word())
                .setInitialised(isInitialised)
                .addAllFoundedWith(founding.foundedWith())
                .setParticipation(
                        isInitialised ? Participation.PARTICIPATION_NOT_KNOWN : Participation.PARTICIPATION_UNSPECIFIED)
                .build();
        // Who was there when the cluster was founded stays told: he may be slower in the same founding.
        reply = isInitialised && claims.isPresent()
                ? withClaims(next, claims.get()).toBuilder().setWaits(true).build()
                : next;
    }

    /**
     * After the founding, while this node waits for others and its Raft server has never run.
     *
     * @param missing those that have not founded, as far as it has ever heard
     */
    void tellWhoIsLate(Set<NodeId> missing) {
        ProbeReply.Builder next = reply.toBuilder().clearLate();
        claims.stream()
                .flatMap(own -> own.present().stream())
                .filter(claim -> claim.isReached() && missing.contains(claim.node()))
                .forEach(claim -> next.addLate(toProto(claim)));
        reply = next.build();
    }

    /** Its Raft server is about to run: from now on this node cannot say any more that nobody has voted. */
    void tellItRuns() {
        reply = reply.toBuilder().clearWaits().clearLate().build();
    }

    /** The same answer to everybody: whoever asks for another cluster sees the name of this one. */
    public ProbeReply answer(ProbeRequest request) {
        ProbeReply known = reply;
        return claims.isEmpty() || known.getInitialised() ? known : withClaims(known, claims.get());
    }

    private static ProbeReply withClaims(ProbeReply known, Claims claims) {
        ProbeReply.Builder more = known.toBuilder().setClaimant(claims.own());
        for (Claim claim : claims.present()) {
            more.addClaims(toProto(claim));
        }
        return more.build();
    }

    private static io.quorate.proto.v1.Claim toProto(Claim claim) {
        return io.quorate.proto.v1.Claim.newBuilder()
                .setNode(claim.node().name())
                .setClaimant(claim.claimant())
                .setAddress(claim.address())
                .setReached(claim.isReached())
                .build();
    }

    /**
     * Takes note of who asks, before it is answered.
     *
     * @param address where it asks from
     */
    void asked(ProbeRequest request, String address) {
        // Each for itself: nobody holds the founding up in another node's name.
        boolean isItself = CallerGate.caller()
                .map(caller -> caller.name().equals(request.getFrom()))
                .orElse(true);
        if (isItself
                && NodeId.isValid(request.getFrom())
                && !request.getClaimant().isEmpty()) {
            claims.ifPresent(own -> own.asked(new NodeId(request.getFrom()), request.getClaimant(), address));
        }
    }
}
