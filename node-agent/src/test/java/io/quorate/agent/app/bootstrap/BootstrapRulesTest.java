package io.quorate.agent.app.bootstrap;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.quorate.consensus.model.NodeId;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;

class BootstrapRulesTest {
    private static final NodeId A = new NodeId("node-a");
    private static final NodeId B = new NodeId("node-b");
    private static final NodeId C = new NodeId("node-c");
    private static final String TOKEN_A = "a".repeat(32);
    private static final String TOKEN_B = "b".repeat(32);
    private static final String TOKEN_C = "c".repeat(32);
    private static final String NEW_TOKEN = "d".repeat(32);
    private static final Set<String> ALL_TOKENS = Set.of(TOKEN_A, TOKEN_B, TOKEN_C);

    private static final String OWN = "this process";

    private static final ProbeAnswer SILENT = new ProbeAnswer.None("is not listening");
    private static final ProbeAnswer NO_BOOTSTRAP = new ProbeAnswer.NeverInitialised("", "", List.of());
    private static final ProbeAnswer SAME_BOOTSTRAP = bootstrapped(ALL_TOKENS, ParticipationState.NOT_TOLD);
    private static final ProbeAnswer OTHER_BOOTSTRAP =
            bootstrapped(Set.of(NEW_TOKEN, TOKEN_B, TOKEN_C), ParticipationState.NOT_TOLD);
    private static final ProbeAnswer SMALLER_BOOTSTRAP =
            bootstrapped(Set.of(TOKEN_A, TOKEN_B), ParticipationState.NOT_TOLD);
    private static final ProbeAnswer FOREIGN = new ProbeAnswer.Foreign("other", "node-b");

    @Test
    void uninitialized_nodes_bootstrap_with_the_tokens_of_all() {
        assertThat(decide(fresh(), never(TOKEN_B), never(TOKEN_C)))
                .isEqualTo(new BootstrapDecision.Bootstrap(new TreeSet<>(ALL_TOKENS)));
    }

    private static ProbeAnswer bootstrapped(Set<String> tokens, ParticipationState past, BootstrapClaim... claims) {
        return new ProbeAnswer.Initialised(tokens, List.of(claims), past, false, List.of());
    }

    @Test
    void late_node_bootstraps_only_if_it_has_never_participated() {
        ProbeAnswer unsure = bootstrapped(ALL_TOKENS, ParticipationState.NOT_KNOWN);
        ProbeAnswer never = bootstrapped(ALL_TOKENS, ParticipationState.NEVER);
        ProbeAnswer possible = bootstrapped(ALL_TOKENS, ParticipationState.POSSIBLE);

        assertThat(decide(fresh(), never, unsure)).isInstanceOf(BootstrapDecision.Bootstrap.class);
        assertThat(decide(fresh(), unsure, SILENT))
                .isInstanceOfSatisfying(
                        BootstrapDecision.Await.class,
                        await -> assertThat(await.voters()).containsOnlyKeys(B));
        for (ProbeAnswer other : List.of(never, unsure, SAME_BOOTSTRAP, SILENT)) {
            assertThat(message(decide(fresh(), other, possible))).contains("'clusterctl member replace node-a'");
        }
    }

    /**
     * Two of three agents were restarted just as the third bootstrapped. It has no majority, and never will have one
     * without them.
     */
    @Test
    void node_that_bootstrapped_alone_does_not_block_the_nodes_that_it_needs() {
        BootstrapClaim self = new BootstrapClaim(A, OWN, "10.0.0.1", true);
        ProbeAnswer alone = bootstrapped(ALL_TOKENS, ParticipationState.NOTHING_STORED);

        assertThat(decide(fresh(), alone, withClaims(TOKEN_C, "c", self)))
                .isInstanceOf(BootstrapDecision.Bootstrap.class);
        for (ProbeAnswer other : List.of(SILENT, NO_BOOTSTRAP, withClaims(TOKEN_C, "c"), alone)) {
            assertThat(decide(fresh(), alone, other))
                    .as("other nodes may have committed something, or will report it: %s", other)
                    .isInstanceOf(BootstrapDecision.Await.class);
        }
        assertThat(decide(
                        fresh(),
                        bootstrapped(ALL_TOKENS, ParticipationState.NOT_KNOWN),
                        withClaims(TOKEN_C, "c", self)))
                .isInstanceOf(BootstrapDecision.Await.class);
    }

    /** Four disks were restored to before the bootstrap, so none of them knows what the fifth node knows. */
    @Test
    void one_node_that_remembers_a_vote_outweighs_nodes_that_lost_their_state() {
        BootstrapClaim self = new BootstrapClaim(A, OWN, "10.0.0.1", true);
        NodeId d = new NodeId("node-d");
        NodeId e = new NodeId("node-e");
        Set<String> tokens = new TreeSet<>(ALL_TOKENS);
        tokens.addAll(List.of(NEW_TOKEN, "e".repeat(32)));
        BootstrapFacts facts =
                new BootstrapFacts("demo", A, Set.of(B, C, d, e), true, Optional.empty(), true, Optional.of(token()));

        BootstrapDecision decision = BootstrapRules.decide(
                facts,
                Map.of(
                        B,
                        withClaims(TOKEN_B, "b", self),
                        C,
                        withClaims(TOKEN_C, "c", self),
                        d,
                        withClaims(NEW_TOKEN, "d", self),
                        e,
                        bootstrapped(tokens, ParticipationState.POSSIBLE)),
                OWN,
                List.of());

        assertThat(message(decision)).contains("'clusterctl member replace node-a'");
    }

    @Test
    void process_seen_during_the_bootstrap_may_complete_it_later() {
        BootstrapClaim self = new BootstrapClaim(A, OWN, "10.0.0.1", true);
        BootstrapClaim before = new BootstrapClaim(A, "another process", "10.0.0.1", true);

        assertThat(decide(fresh(), bootstrapped(ALL_TOKENS, ParticipationState.POSSIBLE, self), SILENT))
                .isInstanceOf(BootstrapDecision.Bootstrap.class);
        assertThat(decide(fresh(), bootstrapped(ALL_TOKENS, ParticipationState.POSSIBLE, before), SILENT))
                .isInstanceOf(BootstrapDecision.Refuse.class);
    }

    /**
     * The late agent was killed during the bootstrap, or its disk was restored. Only nodes that have not voted can rule
     * out that it has voted.
     */
    @Test
    void late_agent_participates_if_no_majority_can_exist_without_the_waiting_nodes() {
        BootstrapClaim self = new BootstrapClaim(A, OWN, "10.0.0.1", true);
        ProbeAnswer waiting =
                new ProbeAnswer.Initialised(ALL_TOKENS, List.of(), ParticipationState.NOT_KNOWN, true, List.of(self));
        ProbeAnswer running =
                new ProbeAnswer.Initialised(ALL_TOKENS, List.of(), ParticipationState.NOT_KNOWN, false, List.of(self));

        assertThat(decide(fresh(), waiting, waiting)).isInstanceOf(BootstrapDecision.Bootstrap.class);
        assertThat(decide(fresh(), waiting, withClaims(TOKEN_C, "c", self)))
                .as("the other node is also late")
                .isInstanceOf(BootstrapDecision.Bootstrap.class);
        assertThat(decide(fresh(), waiting, withClaims(TOKEN_C, "c"))).isInstanceOf(BootstrapDecision.Await.class);
        assertThat(decide(fresh(), waiting, SILENT)).isInstanceOf(BootstrapDecision.Await.class);
        assertThat(decide(fresh(), waiting, running)).isInstanceOf(BootstrapDecision.Await.class);
        assertThat(decide(fresh(), waiting, bootstrapped(ALL_TOKENS, ParticipationState.POSSIBLE)))
                .isInstanceOf(BootstrapDecision.Refuse.class);
    }

    private static ProbeAnswer withClaims(String token, String claimant, BootstrapClaim... claims) {
        return new ProbeAnswer.NeverInitialised(token, claimant, List.of(claims));
    }

    @Test
    void node_bootstraps_only_after_the_others_have_reached_it_at_its_address() {
        BootstrapClaim reached = new BootstrapClaim(A, OWN, "10.0.0.1", true);
        BootstrapClaim asking = new BootstrapClaim(A, OWN, "10.0.0.1", false);

        assertThat(decide(fresh(), withClaims(TOKEN_B, "b", reached), withClaims(TOKEN_C, "c", reached)))
                .isInstanceOf(BootstrapDecision.Bootstrap.class);
        assertThat(decide(fresh(), never(TOKEN_B), withClaims(TOKEN_C, "c", reached)))
                .as("an older agent does not report claims")
                .isInstanceOf(BootstrapDecision.Bootstrap.class);
        for (ProbeAnswer other : List.of(withClaims(TOKEN_C, "c", asking), withClaims(TOKEN_C, "c"))) {
            assertThat(decide(fresh(), withClaims(TOKEN_B, "b", reached), other))
                    .isInstanceOfSatisfying(
                            BootstrapDecision.Await.class,
                            await -> assertThat(await.voters()).containsOnlyKeys(C));
        }
    }

    @Test
    void reports_duplicate_agents_with_their_addresses_whichever_node_saw_them() {
        BootstrapClaim self = new BootstrapClaim(A, OWN, "10.0.0.1", true);
        BootstrapClaim rival = new BootstrapClaim(A, "another process", "10.0.0.9", false);
        BootstrapClaim b = new BootstrapClaim(B, "b", "10.0.0.2", true);
        BootstrapClaim rivalOfB = new BootstrapClaim(B, "x", "10.0.0.8", false);

        assertThat(rivals(decide(fresh(), withClaims(TOKEN_B, "b", self, rival), withClaims(TOKEN_C, "c", self))))
                .singleElement()
                .asString()
                .startsWith("2 agents are waiting to become node node-a, at 10.0.0.1 and 10.0.0.9: stop all but one");
        Map<NodeId, ProbeAnswer> answers = Map.of(B, withClaims(TOKEN_B, "b", self), C, withClaims(TOKEN_C, "c", self));
        assertThat(rivals(BootstrapRules.decide(fresh(), answers, OWN, List.of(b, rivalOfB))))
                .singleElement()
                .asString()
                .startsWith("2 agents are waiting to become node node-b, at 10.0.0.2 and 10.0.0.8");
        assertThat(decide(fresh(), SAME_BOOTSTRAP, withClaims(TOKEN_C, "c", self, b, rivalOfB)))
                .as("the cluster has already been bootstrapped")
                .isInstanceOf(BootstrapDecision.Bootstrap.class);
    }

    private static Set<String> rivals(BootstrapDecision decision) {
        assertThat(decision).isInstanceOf(BootstrapDecision.Await.class);
        return ((BootstrapDecision.Await) decision).duplicates();
    }

    @Test
    void late_node_joins_a_bootstrap_that_includes_its_token() {
        assertThat(decide(fresh(), SAME_BOOTSTRAP, never(TOKEN_C)))
                .isEqualTo(new BootstrapDecision.Bootstrap(new TreeSet<>(ALL_TOKENS)));
        assertThat(decide(fresh(), SAME_BOOTSTRAP, SILENT)).isInstanceOf(BootstrapDecision.Bootstrap.class);
    }

    @Test
    void wiped_node_is_not_part_of_the_original_bootstrap() {
        assertThat(message(decide(fresh(), OTHER_BOOTSTRAP, never(TOKEN_C))))
                .contains("node-b is already initialised")
                .contains("prevents two nodes with wiped disks from creating a second cluster")
                .contains("new member");
    }

    @Test
    void a_wiped_node_refuses_although_another_is_silent_or_wiped() {
        assertThat(decide(fresh(), OTHER_BOOTSTRAP, SILENT)).isInstanceOf(BootstrapDecision.Refuse.class);
        assertThat(decide(fresh(), never(NEW_TOKEN), OTHER_BOOTSTRAP)).isInstanceOf(BootstrapDecision.Refuse.class);
    }

    @Test
    void waits_for_a_node_that_does_not_respond() {
        assertThat(decide(fresh(), never(TOKEN_B), SILENT))
                .isInstanceOfSatisfying(
                        BootstrapDecision.Await.class,
                        await -> assertThat(await.voters()).containsOnlyKeys(C).containsEntry(C, "is not listening"));
        assertThat(decideAlone(fresh()))
                .isInstanceOfSatisfying(
                        BootstrapDecision.Await.class,
                        await -> assertThat(await.voters()).containsOnlyKeys(B, C));
    }

    @Test
    void a_node_without_bootstrap_is_waited_for() {
        assertThat(decide(fresh(), never(TOKEN_B), NO_BOOTSTRAP))
                .isInstanceOfSatisfying(
                        BootstrapDecision.Await.class,
                        await -> assertThat(await.voters()).containsEntry(C, "was not started with --bootstrap"));
    }

    @Test
    void node_with_a_marker_and_a_log_starts_without_probing() {
        for (boolean bootstrap : List.of(true, false)) {
            assertThat(decideAlone(facts(bootstrap, marker("demo", A), false)))
                    .isEqualTo(new BootstrapDecision.Start());
        }
    }

    @Test
    void a_marker_without_a_log_is_refused_with_and_without_bootstrap() {
        for (boolean bootstrap : List.of(true, false)) {
            assertThat(message(decideAlone(facts(bootstrap, marker("demo", A), true))))
                    .contains("the log is lost")
                    .contains("quorate-agent repair-raft");
        }
    }

    @Test
    void a_log_without_a_marker_is_refused() {
        for (boolean bootstrap : List.of(true, false)) {
            assertThat(message(decideAlone(facts(bootstrap, Optional.empty(), false))))
                    .contains("the marker was lost, or the log was copied");
        }
    }

    @Test
    void new_node_without_bootstrap_gets_a_hint() {
        assertThat(message(decideAlone(facts(false, Optional.empty(), true))))
                .contains("never been initialised")
                .contains("--bootstrap")
                .contains("new member");
    }

    @Test
    void a_state_directory_of_another_node_or_cluster_is_refused() {
        assertThat(message(decideAlone(facts(false, marker("other", A), false))))
                .contains(
                        "belongs to node node-a of cluster other, but the configuration specifies node node-a of cluster demo");
        assertThat(message(decideAlone(facts(false, marker("demo", B), false))))
                .contains("belongs to node node-b of cluster demo");
        BootstrapRecord copied = new BootstrapRecord("demo", B, TOKEN_B, new TreeSet<>());
        BootstrapFacts facts =
                new BootstrapFacts("demo", A, Set.of(B, C), true, Optional.empty(), true, Optional.of(copied));
        assertThat(message(decideAlone(facts))).contains("was used by node node-b");
    }

    @Test
    void duplicate_token_indicates_a_copied_directory() {
        assertThat(message(decide(fresh(), never(TOKEN_A), never(TOKEN_C))))
                .contains("node-b has the same bootstrap token");
        assertThat(message(decide(fresh(), never(TOKEN_B), never(TOKEN_B))))
                .contains("node-c has the same bootstrap token");
    }

    @Test
    void another_cluster_at_the_address_of_a_voter_is_refused() {
        assertThat(message(decide(fresh(), FOREIGN, never(TOKEN_C))))
                .contains("the address of node-b is used by node 'node-b' of cluster 'other'");
    }

    @Test
    void refuses_a_bootstrap_by_other_voters_than_configured() {
        assertThat(message(decide(fresh(), SMALLER_BOOTSTRAP, never(TOKEN_C))))
                .contains("created with 2 voters, but peers in this node's configuration lists 3");
        assertThat(message(decide(fresh(), SMALLER_BOOTSTRAP, SAME_BOOTSTRAP))).contains("different bootstraps");
    }

    @Test
    void single_node_cluster_bootstraps_alone() {
        BootstrapFacts alone =
                new BootstrapFacts("demo", A, Set.of(), true, Optional.empty(), true, Optional.of(token()));

        assertThat(decideAlone(alone)).isEqualTo(new BootstrapDecision.Bootstrap(new TreeSet<>(Set.of(TOKEN_A))));
    }

    @Test
    void bootstrap_without_a_token_is_a_programming_error() {
        BootstrapFacts facts = new BootstrapFacts("demo", A, Set.of(B), true, Optional.empty(), true, Optional.empty());

        assertThatThrownBy(() -> decideAlone(facts)).isInstanceOf(IllegalArgumentException.class);
    }

    /** Checks the package's safety guarantees for every combination of the relevant facts. */
    @Test
    void no_combination_bootstraps_or_starts_when_it_must_not() {
        List<ProbeAnswer> answersOfB = answers(TOKEN_B);
        List<ProbeAnswer> answersOfC = answers(TOKEN_C);
        int combinations = 0;
        for (BootstrapFacts facts : allFacts()) {
            for (ProbeAnswer b : answersOfB) {
                for (ProbeAnswer c : answersOfC) {
                    checkGuarantees(facts, List.of(b, c), decide(facts, b, c));
                    combinations++;
                }
            }
        }
        assertThat(combinations).isEqualTo(16 * 64);
    }

    private static void checkGuarantees(BootstrapFacts facts, List<ProbeAnswer> answers, BootstrapDecision decision) {
        String situation = facts + " " + answers + " -> " + decision;
        boolean isOwnMarker =
                facts.marker().filter(marker -> marker.node().equals(A)).isPresent();
        boolean startsExpected = isOwnMarker && !facts.isRaftDirectoryEmpty();
        assertThat(decision instanceof BootstrapDecision.Start).as(situation).isEqualTo(startsExpected);
        if (!facts.mayBootstrap() && !startsExpected) {
            assertThat(decision).as(situation).isInstanceOf(BootstrapDecision.Refuse.class);
        }
        if (decision instanceof BootstrapDecision.Bootstrap found) {
            assertThat(facts.mayBootstrap()).as(situation).isTrue();
            assertThat(found.tokens()).as(situation).hasSize(3).contains(TOKEN_A);
            assertThat(answers).as(situation).noneMatch(answer -> answer instanceof ProbeAnswer.Foreign);
            List<ProbeAnswer.Initialised> initialised = initialised(answers);
            assertThat(initialised)
                    .as(situation)
                    .allMatch(each -> each.voterTokens().equals(found.tokens()));
            if (initialised.isEmpty()) {
                assertThat(answers).as(situation).allMatch(BootstrapRulesTest::hasToken);
            }
        }
        if (decision instanceof BootstrapDecision.Await await) {
            assertThat(facts.mayBootstrap()).as(situation).isTrue();
            assertThat(await.voters()).as(situation).isNotEmpty();
            assertThat(initialised(answers)).as(situation).isEmpty();
        }
    }

    private static List<ProbeAnswer.Initialised> initialised(List<ProbeAnswer> answers) {
        List<ProbeAnswer.Initialised> found = new ArrayList<>();
        for (ProbeAnswer answer : answers) {
            if (answer instanceof ProbeAnswer.Initialised initialised) {
                found.add(initialised);
            }
        }
        return found;
    }

    private static boolean hasToken(ProbeAnswer answer) {
        return answer instanceof ProbeAnswer.NeverInitialised never
                && !never.token().isEmpty();
    }

    private static List<ProbeAnswer> answers(String token) {
        return List.of(
                SILENT,
                NO_BOOTSTRAP,
                never(token),
                never(TOKEN_A),
                SAME_BOOTSTRAP,
                OTHER_BOOTSTRAP,
                SMALLER_BOOTSTRAP,
                FOREIGN);
    }

    private static Set<BootstrapFacts> allFacts() {
        Set<BootstrapFacts> all = new HashSet<>();
        List<Optional<BootstrapRecord>> markers =
                List.of(Optional.empty(), marker("demo", A), marker("demo", B), marker("demo", C));
        for (boolean bootstrap : List.of(true, false)) {
            for (boolean empty : List.of(true, false)) {
                markers.forEach(marker -> all.add(facts(bootstrap, marker, empty)));
            }
        }
        return all;
    }

    private static BootstrapFacts fresh() {
        return facts(true, Optional.empty(), true);
    }

    private static BootstrapFacts facts(
            boolean bootstrap, Optional<BootstrapRecord> marker, boolean isRaftDirectoryEmpty) {
        return new BootstrapFacts(
                "demo", A, Set.of(B, C), bootstrap, marker, isRaftDirectoryEmpty, Optional.of(token()));
    }

    private static BootstrapRecord token() {
        return new BootstrapRecord("demo", A, TOKEN_A, new TreeSet<>());
    }

    private static Optional<BootstrapRecord> marker(String cluster, NodeId node) {
        return Optional.of(new BootstrapRecord(cluster, node, TOKEN_A, new TreeSet<>(ALL_TOKENS)));
    }

    private static ProbeAnswer never(String token) {
        return new ProbeAnswer.NeverInitialised(token, "", List.of());
    }

    private static BootstrapDecision decide(BootstrapFacts facts, ProbeAnswer b, ProbeAnswer c) {
        return BootstrapRules.decide(facts, Map.of(B, b, C, c), OWN, List.of());
    }

    private static BootstrapDecision decideAlone(BootstrapFacts facts) {
        return BootstrapRules.decide(facts, Map.of(), OWN, List.of());
    }

    private static String message(BootstrapDecision decision) {
        assertThat(decision).isInstanceOf(BootstrapDecision.Refuse.class);
        return ((BootstrapDecision.Refuse) decision).message();
    }
}
