package io.quorate.agent.app.bootstrap;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.consensus.model.NodeId;
import io.quorate.proto.v1.ProbeReply;
import io.quorate.proto.v1.ProbeRequest;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Runs the probes of bootstrapping agents in many random orders. One agent has a duplicate that is not at its node's
 * address.
 */
@Tag("lengthy")
class FoundingScheduleTest {
    private static final List<NodeId> NODES = List.of(new NodeId("n1"), new NodeId("n2"), new NodeId("n3"));
    private static final Duration MEMORY = Duration.ofSeconds(5);
    private static final int SCHEDULES = 1000;
    private static final int STEPS = 400;

    private long nanos;

    /** One agent process, with the answers that it has received so far. */
    private final class Waiting {
        private final NodeId node;
        private final boolean isOlder;
        private final BootstrapRecord token;
        private final BootstrapClaims claims = new BootstrapClaims(Set.copyOf(NODES), MEMORY, () -> nanos);
        private final ProbeResponder responder;
        private final Map<NodeId, ProbeAnswer> answers = new HashMap<>();
        private Optional<Set<String>> bootstrapped = Optional.empty();

        Waiting(NodeId node, String token, boolean isOlder) {
            this.node = node;
            this.isOlder = isOlder;
            this.token = new BootstrapRecord("demo", node, token, new TreeSet<>());
            this.responder = ProbeResponder.of(facts(), isOlder ? Optional.empty() : Optional.of(claims));
        }

        private BootstrapFacts facts() {
            Set<NodeId> others =
                    NODES.stream().filter(each -> !each.equals(node)).collect(Collectors.toSet());
            return new BootstrapFacts("demo", node, others, true, Optional.empty(), true, Optional.of(token));
        }

        /** Probes the next node, or decides when all have answered. */
        void step(Map<NodeId, Waiting> addresses) {
            if (bootstrapped.isPresent()) {
                return;
            }
            for (NodeId other : facts().others()) {
                if (!answers.containsKey(other)) {
                    ProbeAnswer answer = ask(Optional.ofNullable(addresses.get(other)), other);
                    claims.recordResponse(other, answer, other + ":7401");
                    answers.put(other, answer);
                    return;
                }
            }
            List<BootstrapClaim> seenClaims = isOlder ? List.of() : claims.recent();
            if (BootstrapRules.decide(facts(), answers, isOlder ? "" : claims.ownId(), seenClaims)
                    instanceof BootstrapDecision.Bootstrap found) {
                bootstrapped = Optional.of(found.tokens());
                responder.setRecord(token.withVoterTokens(found.tokens()));
            }
            answers.clear();
        }

        private ProbeAnswer ask(Optional<Waiting> listening, NodeId other) {
            if (listening.isEmpty()) {
                return new ProbeAnswer.None("is not listening");
            }
            ProbeRequest request = ProbeRequest.newBuilder()
                    .setFrom(node.name())
                    .setClaimant(isOlder ? "" : claims.ownId())
                    .build();
            listening.get().responder.recordProbe(request, "10.0.0.1");
            ProbeReply reply = listening.get().responder.answer(request);
            ProbeReply received = isOlder || listening.get().isOlder
                    ? reply.toBuilder()
                            .clearClaimant()
                            .clearClaims()
                            .clearParticipation()
                            .build()
                    : reply;
            return ProbeAnswer.of("demo", other, received);
        }
    }

    @Test
    void duplicate_never_bootstraps_and_the_others_do_once_it_has_stopped() {
        int waited = 0;
        for (int seed = 0; seed < SCHEDULES; seed++) {
            Random random = new Random(seed);
            Map<NodeId, Waiting> addresses = new HashMap<>();
            // n3 always runs the current version and detects the duplicate. The others may run an older version.
            NODES.forEach(node -> addresses.put(
                    node,
                    new Waiting(
                            node, BootstrapRecord.newToken(), !node.equals(NODES.get(2)) && random.nextInt(3) == 0)));
            Waiting original = Objects.requireNonNull(addresses.get(NODES.get(1)));
            // A copied disk has the same bootstrap token.
            String token = random.nextBoolean() ? original.token.token() : BootstrapRecord.newToken();
            Waiting twin = new Waiting(original.node, token, false);
            List<Waiting> all = new ArrayList<>(addresses.values());
            all.add(twin);

            run(random, all, addresses);
            waited += original.bootstrapped.isEmpty() ? 1 : 0;
            assertThat(twin.bootstrapped).as("duplicate agent, seed " + seed).isEmpty();
            all.remove(twin);
            nanos += MEMORY.toNanos() + 1;
            run(random, all, addresses);

            assertThat(all.stream().map(process -> process.bootstrapped).distinct())
                    .as("bootstrap results, seed " + seed)
                    .singleElement()
                    .satisfies(tokens -> assertThat(tokens).isPresent());
        }
        assertThat(waited)
                .as("bootstraps that waited for the duplicate to stop")
                .isGreaterThan(SCHEDULES / 4);
    }

    private void run(Random random, List<Waiting> all, Map<NodeId, Waiting> addresses) {
        for (int step = 0; step < STEPS; step++) {
            nanos += Duration.ofMillis(random.nextInt(100)).toNanos();
            all.get(random.nextInt(all.size())).step(addresses);
        }
    }
}
