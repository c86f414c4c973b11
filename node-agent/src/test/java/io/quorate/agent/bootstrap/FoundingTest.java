package io.quorate.agent.bootstrap;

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

class FoundingTest {
    private static final NodeId A = new NodeId("node-a");
    private static final NodeId B = new NodeId("node-b");
    private static final NodeId C = new NodeId("node-c");
    private static final String WORD_A = "a".repeat(32);
    private static final String WORD_B = "b".repeat(32);
    private static final String WORD_C = "c".repeat(32);
    private static final String NEW_WORD = "d".repeat(32);
    private static final Set<String> ALL_WORDS = Set.of(WORD_A, WORD_B, WORD_C);

    private static final String OWN = "this process";

    private static final ProbeAnswer SILENT = new ProbeAnswer.None("does not listen");
    private static final ProbeAnswer NO_BOOTSTRAP = new ProbeAnswer.NeverInitialised("", "", List.of());
    private static final ProbeAnswer SAME_FOUNDING = founded(ALL_WORDS, Past.NOT_TOLD);
    private static final ProbeAnswer OTHER_FOUNDING = founded(Set.of(NEW_WORD, WORD_B, WORD_C), Past.NOT_TOLD);
    private static final ProbeAnswer SMALLER_FOUNDING = founded(Set.of(WORD_A, WORD_B), Past.NOT_TOLD);
    private static final ProbeAnswer FOREIGN = new ProbeAnswer.Foreign("other", "node-b");

    @Test
    void all_never_initialised_found_with_the_words_of_all() {
        assertThat(decide(fresh(), never(WORD_B), never(WORD_C)))
                .isEqualTo(new FoundingDecision.Found(new TreeSet<>(ALL_WORDS)));
    }

    private static ProbeAnswer founded(Set<String> words, Past past, Claim... claims) {
        return new ProbeAnswer.Initialised(words, List.of(claims), past, false, List.of());
    }

    @Test
    void who_was_not_there_at_the_founding_has_to_be_one_that_never_took_part() {
        ProbeAnswer unsure = founded(ALL_WORDS, Past.NOT_KNOWN);
        ProbeAnswer never = founded(ALL_WORDS, Past.NEVER);
        ProbeAnswer possible = founded(ALL_WORDS, Past.POSSIBLE);

        assertThat(decide(fresh(), never, unsure)).isInstanceOf(FoundingDecision.Found.class);
        assertThat(decide(fresh(), unsure, SILENT))
                .isInstanceOfSatisfying(
                        FoundingDecision.Await.class,
                        await -> assertThat(await.voters()).containsOnlyKeys(B));
        for (ProbeAnswer other : List.of(never, unsure, SAME_FOUNDING, SILENT)) {
            assertThat(message(decide(fresh(), other, possible))).contains("'clusterctl member replace node-a'");
        }
    }

    /**
     * Two of three agents were restarted just as the third bootstrapped. It has no majority, and never will have one
     * without them.
     */
    @Test
    void who_has_founded_alone_is_not_waited_for_by_those_that_it_needs() {
        Claim self = new Claim(A, OWN, "10.0.0.1", true);
        ProbeAnswer alone = founded(ALL_WORDS, Past.NOTHING_STORED);

        assertThat(decide(fresh(), alone, met(WORD_C, "c", self))).isInstanceOf(FoundingDecision.Found.class);
        for (ProbeAnswer other : List.of(SILENT, NO_BOOTSTRAP, met(WORD_C, "c"), alone)) {
            assertThat(decide(fresh(), alone, other))
                    .as("other nodes may have committed something, or will report it: %s", other)
                    .isInstanceOf(FoundingDecision.Await.class);
        }
        assertThat(decide(fresh(), founded(ALL_WORDS, Past.NOT_KNOWN), met(WORD_C, "c", self)))
                .isInstanceOf(FoundingDecision.Await.class);
    }

    /** Four disks were restored to before the bootstrap, so none of them knows what the fifth node knows. */
    @Test
    void who_knows_of_a_vote_counts_more_than_those_that_have_forgotten_theirs() {
        Claim self = new Claim(A, OWN, "10.0.0.1", true);
        NodeId d = new NodeId("node-d");
        NodeId e = new NodeId("node-e");
        Set<String> words = new TreeSet<>(ALL_WORDS);
        words.addAll(List.of(NEW_WORD, "e".repeat(32)));
        FoundingFacts facts =
                new FoundingFacts("demo", A, Set.of(B, C, d, e), true, Optional.empty(), true, Optional.of(word()));

        FoundingDecision decision = Founding.decide(
                facts,
                Map.of(
                        B,
                        met(WORD_B, "b", self),
                        C,
                        met(WORD_C, "c", self),
                        d,
                        met(NEW_WORD, "d", self),
                        e,
                        founded(words, Past.POSSIBLE)),
                OWN,
                List.of());

        assertThat(message(decision)).contains("'clusterctl member replace node-a'");
    }

    @Test
    void who_was_there_is_only_slower_whatever_has_become_of_the_cluster_since() {
        Claim self = new Claim(A, OWN, "10.0.0.1", true);
        Claim before = new Claim(A, "another process", "10.0.0.1", true);

        assertThat(decide(fresh(), founded(ALL_WORDS, Past.POSSIBLE, self), SILENT))
                .isInstanceOf(FoundingDecision.Found.class);
        assertThat(decide(fresh(), founded(ALL_WORDS, Past.POSSIBLE, before), SILENT))
                .isInstanceOf(FoundingDecision.Refuse.class);
    }

    /**
     * The late agent was killed during the bootstrap, or its disk was restored. Only nodes that have not voted can rule
     * out that it has voted.
     */
    @Test
    void a_late_agent_takes_part_when_those_that_wait_for_it_leave_no_majority() {
        Claim self = new Claim(A, OWN, "10.0.0.1", true);
        ProbeAnswer waiting = new ProbeAnswer.Initialised(ALL_WORDS, List.of(), Past.NOT_KNOWN, true, List.of(self));
        ProbeAnswer running = new ProbeAnswer.Initialised(ALL_WORDS, List.of(), Past.NOT_KNOWN, false, List.of(self));

        assertThat(decide(fresh(), waiting, waiting)).isInstanceOf(FoundingDecision.Found.class);
        assertThat(decide(fresh(), waiting, met(WORD_C, "c", self)))
                .as("the other one is late, too")
                .isInstanceOf(FoundingDecision.Found.class);
        assertThat(decide(fresh(), waiting, met(WORD_C, "c"))).isInstanceOf(FoundingDecision.Await.class);
        assertThat(decide(fresh(), waiting, SILENT)).isInstanceOf(FoundingDecision.Await.class);
        assertThat(decide(fresh(), waiting, running)).isInstanceOf(FoundingDecision.Await.class);
        assertThat(decide(fresh(), waiting, founded(ALL_WORDS, Past.POSSIBLE)))
                .isInstanceOf(FoundingDecision.Refuse.class);
    }

    private static ProbeAnswer met(String word, String claimant, Claim... claims) {
        return new ProbeAnswer.NeverInitialised(word, claimant, List.of(claims));
    }

    @Test
    void nobody_founds_whom_another_one_has_not_reached_at_his_address() {
        Claim reached = new Claim(A, OWN, "10.0.0.1", true);
        Claim asking = new Claim(A, OWN, "10.0.0.1", false);

        assertThat(decide(fresh(), met(WORD_B, "b", reached), met(WORD_C, "c", reached)))
                .isInstanceOf(FoundingDecision.Found.class);
        assertThat(decide(fresh(), never(WORD_B), met(WORD_C, "c", reached)))
                .as("an older agent does not report claims")
                .isInstanceOf(FoundingDecision.Found.class);
        for (ProbeAnswer other : List.of(met(WORD_C, "c", asking), met(WORD_C, "c"))) {
            assertThat(decide(fresh(), met(WORD_B, "b", reached), other))
                    .isInstanceOfSatisfying(
                            FoundingDecision.Await.class,
                            await -> assertThat(await.voters()).containsOnlyKeys(C));
        }
    }

    @Test
    void two_agents_of_one_name_are_told_with_their_addresses_whoever_has_met_them() {
        Claim self = new Claim(A, OWN, "10.0.0.1", true);
        Claim rival = new Claim(A, "another process", "10.0.0.9", false);
        Claim b = new Claim(B, "b", "10.0.0.2", true);
        Claim rivalOfB = new Claim(B, "x", "10.0.0.8", false);

        assertThat(rivals(decide(fresh(), met(WORD_B, "b", self, rival), met(WORD_C, "c", self))))
                .singleElement()
                .asString()
                .startsWith("2 agents wait to become node-a, at 10.0.0.1 and 10.0.0.9: end all but one");
        Map<NodeId, ProbeAnswer> answers = Map.of(B, met(WORD_B, "b", self), C, met(WORD_C, "c", self));
        assertThat(rivals(Founding.decide(fresh(), answers, OWN, List.of(b, rivalOfB))))
                .singleElement()
                .asString()
                .startsWith("2 agents wait to become node-b, at 10.0.0.2 and 10.0.0.8");
        assertThat(decide(fresh(), SAME_FOUNDING, met(WORD_C, "c", self, b, rivalOfB)))
                .as("the cluster has already been bootstrapped")
                .isInstanceOf(FoundingDecision.Found.class);
    }

    private static Set<String> rivals(FoundingDecision decision) {
        assertThat(decision).isInstanceOf(FoundingDecision.Await.class);
        return ((FoundingDecision.Await) decision).rivals();
    }

    @Test
    void a_node_that_is_merely_later_joins_the_founding_that_knows_its_word() {
        assertThat(decide(fresh(), SAME_FOUNDING, never(WORD_C)))
                .isEqualTo(new FoundingDecision.Found(new TreeSet<>(ALL_WORDS)));
        assertThat(decide(fresh(), SAME_FOUNDING, SILENT)).isInstanceOf(FoundingDecision.Found.class);
    }

    @Test
    void a_wiped_node_is_a_stranger_to_the_founding() {
        assertThat(message(decide(fresh(), OTHER_FOUNDING, never(WORD_C))))
                .contains("node-b has been initialised already")
                .contains("two wiped disks must never found a second cluster")
                .contains("new member");
    }

    @Test
    void a_wiped_node_refuses_although_another_is_silent_or_wiped() {
        assertThat(decide(fresh(), OTHER_FOUNDING, SILENT)).isInstanceOf(FoundingDecision.Refuse.class);
        assertThat(decide(fresh(), never(NEW_WORD), OTHER_FOUNDING)).isInstanceOf(FoundingDecision.Refuse.class);
    }

    @Test
    void silence_is_not_a_no() {
        assertThat(decide(fresh(), never(WORD_B), SILENT))
                .isInstanceOfSatisfying(
                        FoundingDecision.Await.class,
                        await -> assertThat(await.voters()).containsOnlyKeys(C).containsEntry(C, "does not listen"));
        assertThat(decideAlone(fresh()))
                .isInstanceOfSatisfying(
                        FoundingDecision.Await.class,
                        await -> assertThat(await.voters()).containsOnlyKeys(B, C));
    }

    @Test
    void a_node_without_bootstrap_is_waited_for() {
        assertThat(decide(fresh(), never(WORD_B), NO_BOOTSTRAP))
                .isInstanceOfSatisfying(
                        FoundingDecision.Await.class,
                        await -> assertThat(await.voters()).containsEntry(C, "was not started with --bootstrap"));
    }

    @Test
    void a_marker_and_a_log_start_with_and_without_bootstrap_and_ask_nobody() {
        for (boolean bootstrap : List.of(true, false)) {
            assertThat(decideAlone(facts(bootstrap, marker("demo", A), false))).isEqualTo(new FoundingDecision.Start());
        }
    }

    @Test
    void a_marker_without_a_log_is_refused_with_and_without_bootstrap() {
        for (boolean bootstrap : List.of(true, false)) {
            assertThat(message(decideAlone(facts(bootstrap, marker("demo", A), true))))
                    .contains("its log is lost")
                    .contains("only as a new member, never with --bootstrap");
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
    void a_new_node_without_bootstrap_is_told_what_to_do() {
        assertThat(message(decideAlone(facts(false, Optional.empty(), true))))
                .contains("never been initialised")
                .contains("--bootstrap")
                .contains("new member");
    }

    @Test
    void a_state_directory_of_another_node_or_cluster_is_refused() {
        assertThat(message(decideAlone(facts(false, marker("other", A), false))))
                .contains(
                        "belongs to node node-a of cluster other, the configuration says node node-a of cluster demo");
        assertThat(message(decideAlone(facts(false, marker("demo", B), false))))
                .contains("belongs to node node-b of cluster demo");
        FoundingRecord copied = new FoundingRecord("demo", B, WORD_B, new TreeSet<>());
        FoundingFacts facts =
                new FoundingFacts("demo", A, Set.of(B, C), true, Optional.empty(), true, Optional.of(copied));
        assertThat(message(decideAlone(facts))).contains("was used by node node-b");
    }

    @Test
    void two_nodes_with_one_word_are_a_copied_directory() {
        assertThat(message(decide(fresh(), never(WORD_A), never(WORD_C))))
                .contains("node-b has the same founding word");
        assertThat(message(decide(fresh(), never(WORD_B), never(WORD_B))))
                .contains("node-c has the same founding word");
    }

    @Test
    void another_cluster_at_the_address_of_a_voter_is_refused() {
        assertThat(message(decide(fresh(), FOREIGN, never(WORD_C))))
                .contains("at the address of node-b answers node 'node-b' of cluster 'other'");
    }

    @Test
    void a_founding_by_other_voters_than_configured_is_refused() {
        assertThat(message(decide(fresh(), SMALLER_FOUNDING, never(WORD_C))))
                .contains("founded by 2 voters, and peers of this node's configuration lists 3");
        assertThat(message(decide(fresh(), SMALLER_FOUNDING, SAME_FOUNDING))).contains("different foundings");
    }

    @Test
    void a_cluster_of_one_founds_alone() {
        FoundingFacts alone = new FoundingFacts("demo", A, Set.of(), true, Optional.empty(), true, Optional.of(word()));

        assertThat(decideAlone(alone)).isEqualTo(new FoundingDecision.Found(new TreeSet<>(Set.of(WORD_A))));
    }

    @Test
    void founding_without_a_word_is_a_defect() {
        FoundingFacts facts = new FoundingFacts("demo", A, Set.of(B), true, Optional.empty(), true, Optional.empty());

        assertThatThrownBy(() -> decideAlone(facts)).isInstanceOf(IllegalArgumentException.class);
    }

    /** Checks the package's safety guarantees for every combination of the relevant facts. */
    @Test
    void no_combination_founds_or_starts_where_it_must_not() {
        List<ProbeAnswer> answersOfB = answers(WORD_B);
        List<ProbeAnswer> answersOfC = answers(WORD_C);
        int combinations = 0;
        for (FoundingFacts facts : allFacts()) {
            for (ProbeAnswer b : answersOfB) {
                for (ProbeAnswer c : answersOfC) {
                    checkPromises(facts, List.of(b, c), decide(facts, b, c));
                    combinations++;
                }
            }
        }
        assertThat(combinations).isEqualTo(16 * 64);
    }

    private static void checkPromises(FoundingFacts facts, List<ProbeAnswer> answers, FoundingDecision decision) {
        String situation = facts + " " + answers + " -> " + decision;
        boolean isOwnMarker =
                facts.marker().filter(marker -> marker.node().equals(A)).isPresent();
        boolean startsExpected = isOwnMarker && !facts.isRaftDirectoryEmpty();
        assertThat(decision instanceof FoundingDecision.Start).as(situation).isEqualTo(startsExpected);
        if (!facts.mayFound() && !startsExpected) {
            assertThat(decision).as(situation).isInstanceOf(FoundingDecision.Refuse.class);
        }
        if (decision instanceof FoundingDecision.Found found) {
            assertThat(facts.mayFound()).as(situation).isTrue();
            assertThat(found.words()).as(situation).hasSize(3).contains(WORD_A);
            assertThat(answers).as(situation).noneMatch(answer -> answer instanceof ProbeAnswer.Foreign);
            List<ProbeAnswer.Initialised> initialised = initialised(answers);
            assertThat(initialised)
                    .as(situation)
                    .allMatch(each -> each.foundedWith().equals(found.words()));
            if (initialised.isEmpty()) {
                assertThat(answers).as(situation).allMatch(FoundingTest::hasWord);
            }
        }
        if (decision instanceof FoundingDecision.Await await) {
            assertThat(facts.mayFound()).as(situation).isTrue();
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

    private static boolean hasWord(ProbeAnswer answer) {
        return answer instanceof ProbeAnswer.NeverInitialised never
                && !never.word().isEmpty();
    }

    private static List<ProbeAnswer> answers(String word) {
        return List.of(
                SILENT,
                NO_BOOTSTRAP,
                never(word),
                never(WORD_A),
                SAME_FOUNDING,
                OTHER_FOUNDING,
                SMALLER_FOUNDING,
                FOREIGN);
    }

    private static Set<FoundingFacts> allFacts() {
        Set<FoundingFacts> all = new HashSet<>();
        List<Optional<FoundingRecord>> markers =
                List.of(Optional.empty(), marker("demo", A), marker("demo", B), marker("demo", C));
        for (boolean bootstrap : List.of(true, false)) {
            for (boolean empty : List.of(true, false)) {
                markers.forEach(marker -> all.add(facts(bootstrap, marker, empty)));
            }
        }
        return all;
    }

    private static FoundingFacts fresh() {
        return facts(true, Optional.empty(), true);
    }

    private static FoundingFacts facts(
            boolean bootstrap, Optional<FoundingRecord> marker, boolean isRaftDirectoryEmpty) {
        return new FoundingFacts("demo", A, Set.of(B, C), bootstrap, marker, isRaftDirectoryEmpty, Optional.of(word()));
    }

    private static FoundingRecord word() {
        return new FoundingRecord("demo", A, WORD_A, new TreeSet<>());
    }

    private static Optional<FoundingRecord> marker(String cluster, NodeId node) {
        return Optional.of(new FoundingRecord(cluster, node, WORD_A, new TreeSet<>(ALL_WORDS)));
    }

    private static ProbeAnswer never(String word) {
        return new ProbeAnswer.NeverInitialised(word, "", List.of());
    }

    private static FoundingDecision decide(FoundingFacts facts, ProbeAnswer b, ProbeAnswer c) {
        return Founding.decide(facts, Map.of(B, b, C, c), OWN, List.of());
    }

    private static FoundingDecision decideAlone(FoundingFacts facts) {
        return Founding.decide(facts, Map.of(), OWN, List.of());
    }

    private static String message(FoundingDecision decision) {
        assertThat(decision).isInstanceOf(FoundingDecision.Refuse.class);
        return ((FoundingDecision.Refuse) decision).message();
    }
}
