package io.quorate.agent.core.decision.operator;

import static io.quorate.agent.core.decision.operator.TestCluster.A;
import static io.quorate.agent.core.decision.operator.TestCluster.B;
import static io.quorate.agent.core.decision.operator.TestCluster.C;
import static io.quorate.agent.core.decision.operator.TestCluster.coordinator;
import static io.quorate.agent.core.decision.operator.TestCluster.healthy;
import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.agent.core.observation.ElectionPromise;
import io.quorate.agent.core.observation.NodeState;
import io.quorate.agent.core.observation.Remarks;
import io.quorate.agent.network.peer.StatusBuilder;
import io.quorate.common.LegacyText;
import io.quorate.common.ProblemCode;
import io.quorate.common.ProblemSeverity;
import io.quorate.common.Remark;
import io.quorate.consensus.model.ClusterSettings;
import io.quorate.consensus.model.Durability;
import io.quorate.consensus.model.Incarnation;
import io.quorate.consensus.model.Lsn;
import io.quorate.consensus.model.NodeId;
import io.quorate.consensus.model.PauseState;
import io.quorate.consensus.model.Timeline;
import io.quorate.consensus.model.WalPosition;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests which problem an on-call operator sees first, and that it comes with a remedy. */
final class ProblemOrderTest {
    private static final String CAUSE = "starting failed: PostgreSQL says: invalid value for parameter \"port\": \"x\"";

    private static StatusBuilder broken(String node, String cause) {
        return StatusBuilder.unknown(node, NodeState.STARTING)
                .remarks(new Remarks(Optional.of(LegacyText.remark(cause)), List.of(), List.of(), false));
    }

    private static List<Finding> find(TestCluster cluster) {
        return ProblemFinder.find(cluster.view(), coordinator());
    }

    @Test
    void a_node_that_does_not_start_is_reported_with_its_cause_and_a_remedy() {
        assertThat(find(healthy().reports(broken("node-c", CAUSE))))
                .filteredOn(finding -> finding.node().equals(Optional.of(C)))
                .singleElement()
                .satisfies(finding -> {
                    assertThat(finding.what()).isEqualTo("does not stream: " + CAUSE);
                    assertThat(finding.remedy())
                            .startsWith("correct the parameter in the named file")
                            .doesNotContain("rejoining the cluster");
                });
    }

    /** A rebuild from a backup passes through both states, so an operator who followed such a hint would never finish. */
    @Test
    void no_hint_names_a_rebuild_for_a_state_that_the_agent_ends_itself() {
        Remark removed =
                ProblemCode.UNKNOWN.remark("PostgreSQL reports: requested WAL segment 0000 has already been removed");
        TestCluster cluster = TestCluster.healthy()
                .reports(StatusBuilder.standby("node-b", "node-a").state(NodeState.STOPPED))
                .reports(StatusBuilder.standby("node-c", "node-a")
                        .state(NodeState.CATCHING_UP)
                        .remarks(new Remarks(Optional.of(removed), List.of(), List.of(), false)));

        assertThat(ProblemFinder.find(cluster.view(), TestCluster.coordinator()))
                .filteredOn(finding -> finding.code().equals("not_streaming"))
                .hasSize(2)
                .flatExtracting(finding -> finding.hint().commands())
                .noneMatch(command -> command.contains("reinit"));
    }

    @Test
    void after_a_failed_rewind_the_advice_says_what_the_agent_does_next() {
        String gone = "rewinding failed: rewind: WAL segment 000000020000000000000026 has already been removed";
        String lost = "rewinding failed: rewind: the primary node-a restarted or became unreachable";

        assertThat(Remedies.forStandby(C, NodeState.CLONING, ProblemCode.REWIND_FAILED.remark(gone))
                        .text())
                .contains("is being cloned");
        assertThat(Remedies.forStandby(C, NodeState.REWINDING, ProblemCode.REWIND_FAILED.remark(lost))
                        .text())
                .contains("retries the rewind", "clusterctl reinit node-c");
        assertThat(Remedies.forStandby(C, NodeState.FENCED, ProblemCode.REWIND_BLOCKED.remark("Keine Berechtigung"))
                        .text())
                .contains("continues automatically")
                .doesNotContain("reinit");
    }

    @Test
    void a_clone_without_space_names_a_command_that_is_allowed_while_a_strict_cluster_waits_for_the_node() {
        Remark full = ProblemCode.CLONE_FAILED.remark("cloning failed: pg_basebackup: No space left on device");
        TestCluster cluster = healthy()
                .without(C)
                .policy(new ClusterSettings(
                        Duration.ofSeconds(6),
                        Duration.ofSeconds(1),
                        Duration.ofSeconds(1),
                        Durability.STRICT,
                        1,
                        1 << 20))
                .notEstablished()
                .reports(StatusBuilder.standby("node-b", "node-a")
                        .state(NodeState.FENCED)
                        .remarks(new Remarks(Optional.of(full), List.of(), List.of(), false)));

        assertThat(find(cluster))
                .flatExtracting(finding -> finding.hint().commands())
                .contains("clusterctl reinit node-b --discard-old-data");
        assertThat(ReinitPreflight.check(cluster.view(), TestCluster.B, false)).isEmpty();
    }

    @Test
    void does_not_advise_waiting_for_an_action_that_a_pause_prevents() {
        TestCluster paused = healthy().pause(PauseState.Kind.PAUSED).reports(StatusBuilder.standby("node-c", "node-b"));

        assertThat(find(paused))
                .filteredOn(finding -> finding.code().equals(ProblemCode.WRONG_UPSTREAM.id()))
                .singleElement()
                .satisfies(finding -> assertThat(finding.hint().commands()).containsExactly("clusterctl resume"));
    }

    @Test
    void does_not_advise_waiting_for_an_election_that_needs_a_stopped_node() {
        Finding first = find(healthy().withoutHolder(false).silent(A).silent(B)).get(0);

        assertThat(first.code()).isEqualTo(ProblemCode.NO_LEASE_HOLDER.id());
        assertThat(first.remedy()).startsWith("start the agent on node-a").contains("node-b");
    }

    @Test
    void does_not_advise_waiting_for_an_abandoned_clone() {
        String why = "cloning failed: permission denied for database postgres";
        StatusBuilder streams = StatusBuilder.standby("node-c", "node-a")
                .remarks(new Remarks(Optional.of(ProblemCode.CLONE_FAILED.remark(why)), List.of(), List.of(), false));

        assertThat(find(healthy().reports(streams))).singleElement().satisfies(finding -> {
            assertThat(finding.what()).isEqualTo(why);
            assertThat(finding.hint()).isEqualTo(ProblemCode.CLONE_FAILED.hint("node-c"));
            assertThat(finding.hint().commands()).containsExactly("clusterctl reinit node-c");
        });
    }

    @Test
    void a_missing_primary_is_reported_first_and_then_every_cause() {
        List<Finding> found = find(healthy()
                .withoutHolder(false)
                .reports(broken("node-b", "starting failed: No space left on device"))
                .reports(broken("node-c", CAUSE)));

        assertThat(found.get(0).what()).startsWith("no primary: no node holds the lease");
        assertThat(found).extracting(Finding::severity).isSorted();
        assertThat(found).extracting(Finding::what).contains("starting failed: No space left on device", CAUSE);
    }

    @Test
    void a_holder_that_is_not_promoted_is_reported_once_with_the_cause() {
        String why = "promoting failed: PostgreSQL says: could not write to file \"x\": No space left on device";

        List<Finding> found = find(healthy().lease(B, 8).silent(A).reports(broken("node-b", why)));

        assertThat(found.get(0).what())
                .isEqualTo("no primary yet: node-b holds the lease of epoch 8 but has not become primary: " + why);
        assertThat(found.get(0).remedy()).startsWith("free up space on that disk");
        assertThat(found).filteredOn(finding -> finding.what().contains(why)).hasSize(1);
    }

    @Test
    void the_most_severe_problem_comes_first() {
        StatusBuilder tidy = StatusBuilder.standby("node-b", "node-a")
                .remarks(new Remarks(
                        Optional.empty(),
                        List.of(),
                        List.of(ProblemCode.WAL_DISCARDED.remark("1 transaction was discarded")),
                        false));

        assertThat(find(healthy()
                        .silent(C)
                        .reports(tidy)
                        .reports(StatusBuilder.primary("node-a").guardDown())))
                .extracting(Finding::severity)
                .containsExactly(
                        ProblemSeverity.WRITES_WAIT,
                        ProblemSeverity.NO_SUCCESSOR,
                        ProblemSeverity.NODE,
                        ProblemSeverity.NOTE);
        assertThat(find(healthy().silent(C).silent(B)))
                .extracting(Finding::severity)
                .containsExactly(ProblemSeverity.NO_SUCCESSOR, ProblemSeverity.NODE, ProblemSeverity.NODE);
    }

    @Test
    void notes_about_dumps_and_backups_are_no_problems_with_asynchronous_replication() {
        List<Remark> notes = List.of(
                ProblemCode.DATABASE_NOT_DUMPED.remark("closed"),
                ProblemCode.EXTERNAL_BACKUPS.remark("backup1"),
                ProblemCode.ARCHIVE_GAP_ACKNOWLEDGED.remark("000000010000000000000005"));
        StatusBuilder primary =
                StatusBuilder.primary("node-a").remarks(new Remarks(Optional.empty(), List.of(), notes, false));

        assertThat(find(healthy().async().reports(primary)))
                .filteredOn(finding -> notes.stream().anyMatch(note -> note.id().equals(finding.code())))
                .extracting(Finding::severity)
                .containsExactly(ProblemSeverity.NOTE, ProblemSeverity.NOTE, ProblemSeverity.NOTE);
    }

    @Test
    void a_missing_archiver_is_critical_and_only_a_problem_of_the_primary() {
        Remarks remarks =
                new Remarks(Optional.empty(), List.of(ProblemCode.ARCHIVER_MISSING.remark("none")), List.of(), false);

        assertThat(find(healthy()
                        .reports(StatusBuilder.primary("node-a").remarks(remarks))
                        .reports(StatusBuilder.standby("node-b", "node-a").remarks(remarks))))
                .filteredOn(finding -> finding.what().equals("none"))
                .extracting(finding -> finding.severity().severity())
                .containsExactly("critical");
    }

    @Test
    void discarded_transactions_are_a_problem_with_asynchronous_replication() {
        StatusBuilder tidy = StatusBuilder.standby("node-b", "node-a")
                .remarks(new Remarks(
                        Optional.empty(),
                        List.of(),
                        List.of(ProblemCode.WAL_DISCARDED.remark("1 transaction was discarded")),
                        false));

        assertThat(find(healthy().async().reports(tidy)))
                .filteredOn(finding -> finding.what().equals("1 transaction was discarded"))
                .extracting(Finding::severity)
                .containsExactly(ProblemSeverity.NODE);
    }

    @ParameterizedTest
    @CsvSource({
        "8, the lease of node-b expired, NOTE",
        "8, failover to node-a by alice, NODE",
        "1000000008, the lease of node-b expired, NODE"
    })
    void discarded_transactions_are_a_problem_after_an_unknown_loss(
            long epoch, String reason, ProblemSeverity severity) {
        Remark discarded = ProblemCode.WAL_DISCARDED.remark("1 transaction was discarded");
        StatusBuilder rewound = StatusBuilder.standby("node-b", "node-a")
                .remarks(new Remarks(Optional.empty(), List.of(), List.of(discarded), false));

        assertThat(find(healthy().lease(A, epoch).promoted(A, epoch, 6, reason).reports(rewound)))
                .filteredOn(finding -> finding.what().equals(discarded.text()))
                .extracting(Finding::severity)
                .containsExactly(severity);
    }

    @Test
    void a_cluster_that_was_moved_by_copying_says_so_and_how_to_open_it() {
        TestCluster copied = healthy().withoutHolder(false);
        List.of(A, B, C).forEach(node -> copied.reports(copy(node)));
        String command = "'clusterctl failover --to node-a'";

        Finding first = find(copied).get(0);
        assertThat(first.what()).contains("the data directory of node-a, node-b, node-c was copied or replaced");
        assertThat(first.remedy()).contains(command);
        assertThat(first.hint().commands()).containsExactly("clusterctl failover --to node-a");
        assertThat(NextPrimary.of(copied.view(), B).reasons())
                .anySatisfy(reason -> assertThat(reason).contains("was copied", command));
    }

    private static StatusBuilder copy(NodeId node) {
        Incarnation other = new Incarnation("fedcba9876543210");
        WalPosition end = new WalPosition(new Timeline(5), new Lsn(10_000));
        return StatusBuilder.standby(node.name(), "node-a")
                .state(NodeState.FENCED)
                .directoryIncarnation(other)
                .cut(new ElectionPromise(TestCluster.EPOCH, end, other));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            could not write to file "x": No space left on device           | free up space on that disk
            requested WAL segment 0000 has already been removed            | the agent fetches the removed WAL from the archive
            could not access file "pgaudit": No such file or directory     | install the missing file or library
            cloning failed: permission denied for database postgres        | restore the privilege or password
            something new                                                  | fix the error; the agent retries automatically
            """)
    void a_remedy_fits_the_cause(String cause, String remedy) {
        assertThat(Remedies.of(B, cause).text()).startsWith(remedy);
    }
}
