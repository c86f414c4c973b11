package io.quorate.agent.core.loop;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.agent.core.events.Note;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Tests what the event log records about who made each decision, and why. */
class JournalScenarioTest {
    private final LoopCluster cluster = LoopCluster.healthy();

    @AfterEach
    void close() {
        cluster.close();
    }

    @Test
    void a_failover_and_the_rejoin_are_recorded_with_rule_and_facts() {
        Gate restart = cluster.crash(cluster.a());
        cluster.passUntil(LoopCluster.LEASE, "another serves in epoch 2", () -> cluster.isServedIn(2));
        restart.open();
        cluster.passUntil(
                LoopCluster.LEASE, "node-a streams", () -> cluster.a().server().isStreaming());

        Note release = only(cluster.a(), "N15");
        assertThat(release.facts()).contains("PostgreSQL is down", "a standby could take over");
        Note grant = only(cluster.c(), "C09");
        assertThat(grant.what()).startsWith("granted the lease of epoch 2 to node-b: node-a released the lease");
        assertThat(grant.facts())
                .anyMatch(fact -> fact.startsWith("node-b made a promise, with WAL up to"))
                .anyMatch(fact -> fact.startsWith("node-a "));
        assertThat(only(cluster.b(), "N34").facts())
                .contains(
                        "this node holds the lease, and the lease deadline has not passed",
                        "PostgreSQL is in recovery");
        assertThat(cluster.b().notes()).extracting(Note::what).contains("is primary of epoch 2");
        assertThat(only(cluster.a(), "N50").epoch().number()).isEqualTo(2);
    }

    @Test
    void a_blocked_election_is_recorded_with_what_is_missing() {
        cluster.b().server().steps().failAlwaysAt(FakeSteps.Step.CUT);
        cluster.a().server().killBy("a crash");
        cluster.a().stopAgent();

        cluster.passUntil(
                LoopCluster.LEASE.multipliedBy(3),
                "the refusal is noted",
                () -> !of(cluster.c(), "C09").isEmpty());

        Note refusal = of(cluster.c(), "C09").get(0);
        assertThat(refusal.what()).startsWith("did not grant the lease: ");
        assertThat(refusal.facts()).anyMatch(fact -> fact.equals("node-b has not made a promise in this election"));
    }

    private static Note only(LoopNode node, String rule) {
        assertThat(of(node, rule)).as(node.notes().toString()).hasSize(1);
        return of(node, rule).get(0);
    }

    private static List<Note> of(LoopNode node, String rule) {
        return node.notes().stream().filter(note -> note.rule().equals(rule)).toList();
    }
}
