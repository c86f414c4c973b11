package io.quorate.agent.bootstrap;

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
import org.junit.jupiter.api.Test;

/**
 * Runs the probes of bootstrapping agents in many random orders. One agent has a duplicate that is not at its node's
 * address.
 */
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
        private final FoundingRecord word;
        private final Claims claims = new Claims(Set.copyOf(NODES), MEMORY, () -> nanos);
        private final ProbeResponder responder;
        private final Map<NodeId, ProbeAnswer> answers = new HashMap<>();
        private Optional<Set<String>> founded = Optional.empty();

        Waiting(NodeId node, String word, boolean isOlder) {
            this.node = node;
            this.isOlder = isOlder;
            this.word = new FoundingRecord("demo", node, word, new TreeSet<>());
            this.responder = ProbeResponder.of(facts(), isOlder ? Optional.empty() : Optional.of(claims));
        }

        private FoundingFacts facts() {
            Set<NodeId> others =
                    NODES.stream().filter(each -> !each.equals(node)).collect(Collectors.toSet());
            return new FoundingFacts("demo", node, others, true, Optional.empty(), true, Optional.of(word));
        }

        /** Probes the next node, or decides when all have answered. */
        void step(Map<NodeId, Waiting> addresses) {
            if (founded.isPresent()) {
                return;
            }
            for (NodeId other : facts().others()) {
                if (!answers.containsKey(other)) {
                    ProbeAnswer answer = ask(Optional.ofNullable(addresses.get(other)), other);
                    claims.answered(other, answer, other + ":7401");
                    answers.put(other, answer);
                    return;
                }
            }
            List<Claim> met = isOlder ? List.of() : claims.present();
            if (Founding.decide(facts(), answers, isOlder ? "" : claims.own(), met)
                    instanceof FoundingDecision.Found found) {
                founded = Optional.of(found.words());
                responder.tell(word.withAll(found.words()));
            }
            answers.clear();
        }

        private ProbeAnswer ask(Optional<Waiting> listening, NodeId other) {
            if (listening.isEmpty()) {
                return new ProbeAnswer.None("does not listen");
            }
            ProbeRequest question = ProbeRequest.newBuilder()
                    .setFrom(node.name())
                    .setClaimant(isOlder ? "" : claims.own())
                    .build();
            listening.get().responder.asked(question, "10.0.0.1");
            ProbeReply reply = listening.get().responder.answer(question);
            ProbeReply heard = isOlder || listening.get().isOlder
                    ? reply.toBuilder()
                            .clearClaimant()
                            .clearClaims()
                            .clearParticipation()
                            .build()
                    : reply;
            return ProbeAnswer.of("demo", other, heard);
        }
    }

    @Test
    void a_twin_never_founds_and_all_others_do_together_once_it_has_gone() {
        int waited = 0;
        for (int seed = 0; seed < SCHEDULES; seed++) {
            Random random = new Random(seed);
            Map<NodeId, Waiting> addresses = new HashMap<>();
            // n3 always runs the current version and detects the duplicate. The others may run an older version.
            NODES.forEach(node -> addresses.put(
                    node,
                    new Waiting(node, FoundingRecord.newWord(), !node.equals(NODES.get(2)) && random.nextInt(3) == 0)));
            Waiting original = Objects.requireNonNull(addresses.get(NODES.get(1)));
            // A copied disk has the same bootstrap token.
            String word = random.nextBoolean() ? original.word.word() : FoundingRecord.newWord();
            Waiting twin = new Waiting(original.node, word, false);
            List<Waiting> all = new ArrayList<>(addresses.values());
            all.add(twin);

            run(random, all, addresses);
            waited += original.founded.isEmpty() ? 1 : 0;
            assertThat(twin.founded).as("duplicate agent, seed " + seed).isEmpty();
            all.remove(twin);
            nanos += MEMORY.toNanos() + 1;
            run(random, all, addresses);

            assertThat(all.stream().map(process -> process.founded).distinct())
                    .as("bootstrap results, seed " + seed)
                    .singleElement()
                    .satisfies(words -> assertThat(words).isPresent());
        }
        assertThat(waited).as("bootstraps that waited for the duplicate to stop").isGreaterThan(SCHEDULES / 4);
    }

    private void run(Random random, List<Waiting> all, Map<NodeId, Waiting> addresses) {
        for (int step = 0; step < STEPS; step++) {
            nanos += Duration.ofMillis(random.nextInt(100)).toNanos();
            all.get(random.nextInt(all.size())).step(addresses);
        }
    }
}
