package io.quorate.deploy.page;

import static io.quorate.consensus.model.ClusterStates.NODE_A;
import static io.quorate.consensus.model.ClusterStates.NODE_B;
import static io.quorate.consensus.model.ClusterStates.NODE_C;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.quorate.agent.core.events.DiscardReporter;
import io.quorate.agent.core.observation.RetainedCommits;
import io.quorate.client.invocation.TimeOfDay;
import io.quorate.client.output.Style;
import io.quorate.client.status.HistoryText;
import io.quorate.client.status.StatusTable;
import io.quorate.common.LegacyText;
import io.quorate.common.status.BackupState;
import io.quorate.common.status.EpochBegin;
import io.quorate.common.status.MemberView;
import io.quorate.common.status.ProblemList;
import io.quorate.consensus.model.ClusterSettings;
import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.ClusterStates;
import io.quorate.consensus.model.DecisionLog;
import io.quorate.consensus.model.Durability;
import io.quorate.consensus.model.Epoch;
import io.quorate.consensus.model.Lease;
import io.quorate.consensus.model.LoggedDecision;
import io.quorate.consensus.model.Promotion;
import io.quorate.consensus.model.Timeline;
import io.quorate.proto.v1.BackupFigures;
import io.quorate.proto.v1.ClusterStatus;
import io.quorate.proto.v1.NodeRole;
import io.quorate.proto.v1.NodeState;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;

/** Shows the same cluster to the web page and to {@code clusterctl}, and checks that both use the shared summaries. */
class PageAndStatusTest {
    private final FakeCluster cluster = new FakeCluster("orders");

    @AfterEach
    void end() {
        cluster.close();
    }

    static Stream<Arguments> situations() {
        return Stream.of(
                situation("healthy", "yes", cluster -> {}),
                situation("a standby lost", "yes", cluster -> cluster.silence(NODE_C)),
                situation(
                        "a standby behind",
                        "yes",
                        cluster -> cluster.updateStatus(NODE_C, it -> it.setLsn(0x100_0000))),
                situation(
                        "paused",
                        "yes",
                        cluster -> cluster.change(state -> ClusterStates.quorum(ClusterStates.paused()))),
                situation("the primary silent", "not_known", cluster -> cluster.silence(NODE_A)),
                situation(
                        "no majority",
                        "not_known",
                        cluster -> List.of(NODE_A, NODE_C).forEach(cluster::silence)),
                situation(
                        "a lease that ran out",
                        "no",
                        cluster -> cluster.updateStatus(NODE_A, it -> it.setLeaseRemainingMs(0))),
                situation(
                        "no client admitted",
                        "no",
                        cluster -> cluster.updateStatus(NODE_A, it -> it.setAdmitsClients(false))),
                situation(
                        "not established",
                        "no",
                        cluster -> cluster.change(
                                state -> state.change().sync(Optional.empty()).build())),
                situation(
                        "a suspected lease",
                        "not_known",
                        cluster -> cluster.change(state -> state.change()
                                .lease(state.lease().map(Lease::suspected))
                                .build())),
                situation(
                        "a primary that was not checked yet",
                        "not_known",
                        cluster -> cluster.updateStatus(
                                NODE_A, it -> it.getHealthBuilder().setServerChecked(false))),
                situation(
                        "a primary that refuses writes",
                        "no",
                        cluster -> cluster.updateStatus(
                                NODE_A,
                                it -> it.getHealthBuilder()
                                        .setServerChecked(true)
                                        .addFindingsBuilder()
                                        .setCode("xid_limit")
                                        .setDetail("database app"))),
                situation("no lease holder", "no", PageAndStatusTest::expireLease),
                situation("strict without standbys", "no", cluster -> {
                    use(cluster, Durability.STRICT);
                    List.of(NODE_B, NODE_C)
                            .forEach(node ->
                                    cluster.updateStatus(node, it -> it.setState(NodeState.NODE_STATE_CATCHING_UP)));
                }));
    }

    private static Arguments situation(String name, String writes, Consumer<FakeCluster> setup) {
        return Arguments.argumentSet(name, writes, setup);
    }

    private static void expireLease(FakeCluster cluster) {
        cluster.change(state -> ClusterStates.quorum(ClusterStates.expired()));
        cluster.updateStatus(
                NODE_A, it -> it.setRole(NodeRole.NODE_ROLE_UNSPECIFIED).setState(NodeState.NODE_STATE_STOPPED));
        cluster.updateStatus(NODE_C, it -> it.addProblems("PostgreSQL does not answer"));
    }

    private static void use(FakeCluster cluster, Durability durability) {
        ClusterSettings usual = ClusterSettings.DEFAULT;
        ClusterSettings settings = new ClusterSettings(
                usual.leaseDuration(), usual.leaseMargin(), usual.renewalInterval(), durability, 1, 1 << 20);
        cluster.change(state -> state.change().settings(settings).build());
    }

    @ParameterizedTest
    @MethodSource("situations")
    void both_report_the_same_primary_problems_and_nodes(String writes, Consumer<FakeCluster> setup) {
        setup.accept(cluster);
        JsonNode page = cluster.document("now.json");
        ClusterStatus status = cluster.status();

        assertThat(page.path("writes").asText()).isEqualTo(writes);
        assertThat(new StatusTable(Style.PLAIN)
                        .watched(status, Optional.empty())
                        .lines()
                        .toList()
                        .get(1))
                .startsWith(Map.of("yes", "node-a accepts writes", "not_known", "Write availability is unknown: ")
                        .getOrDefault(
                                writes,
                                "Writes are unavailable: " + page.path("detail").asText()));
        assertThat(rows(page.path("problems"), "node", "code", "remedy"))
                .isEqualTo(ProblemList.of(status).stream()
                        // The page shows this problem as its headline.
                        .filter(problem -> !problem.getCode().equals("status_unconfirmed"))
                        .map(problem -> problem.getNode() + "|" + problem.getCode() + "|" + problem.getRemedy())
                        .toList());
        assertThat(rows(page.path("nodes"), "name", "role", "state", "timeline", "lag_bytes"))
                .isEqualTo(status.getMembersList().stream()
                        .map(MemberView::of)
                        .map(member -> String.join(
                                "|",
                                member.name(),
                                member.role().word(),
                                member.state().orElseThrow().word(),
                                member.timeline().map(String::valueOf).orElse(""),
                                member.lagBytes().map(String::valueOf).orElse("")))
                        .toList());
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            QUORUM | 2          | the lease of node-a expired        | 0   | nothing
            QUORUM | 2          | the lease of node-a expired        | 512 | unacknowledged
            QUORUM | 2          | failover to node-b by alice        | 0   | not_known
            STRICT | 2          | failover to node-b by alice        | 512 | writes
            QUORUM | 1000000002 | the lease of node-a expired        | 0   | not_known
            QUORUM | 2          | a reason of a later version        | 0   | not_known
            STRICT | 2          | a reason of a later version        | 512 | writes
            ASYNC  | 2          | node-a released the lease: it died | 0   | not_known
            ASYNC  | 2          | the lease of node-a expired        | 512 | writes
            ASYNC  | 2          | switchover from node-a to node-b   | 0   | nothing
            """)
    void both_report_the_same_data_loss(Durability durability, long epoch, String reason, long lostBytes, String loss)
            throws IOException {
        use(cluster, durability);
        Promotion next = new Promotion(
                new Epoch(epoch),
                1,
                NODE_B,
                new Timeline(3),
                ClusterStates.TIMELINE,
                ClusterStates.FORK,
                reason,
                lostBytes);
        Promotion first = new Promotion(
                new Epoch(1),
                1,
                NODE_A,
                ClusterStates.TIMELINE,
                new Timeline(1),
                ClusterStates.FORK,
                LegacyText.BOOTSTRAP_REASON,
                0);
        cluster.change(state -> state.change().history(List.of(first, next)).build());

        assertThat(rows(cluster.document("now.json").path("epochs"), "loss")).containsExactly(loss, "first");
        assertThat(EpochBegin.of(
                        cluster.history(), cluster.status().getSettings().getDurability()))
                .extracting(begin -> begin.loss().name().toLowerCase(Locale.ROOT))
                .containsExactly(loss, "first");
        assertThat(rows(
                        new ObjectMapper().readTree(HistoryText.json(cluster.history(), TimeOfDay.clock(true))),
                        "loss_known"))
                .containsExactly("true", String.valueOf(!loss.equals("not_known")));

        cluster.change(state -> state.change().history(List.of(next)).build());
        assertThat(EpochBegin.of(
                        cluster.history(), cluster.status().getSettings().getDurability()))
                .as("after the older promotions have been dropped from the history")
                .extracting(begin -> begin.loss().name().toLowerCase(Locale.ROOT))
                .containsExactly(loss.equals("nothing") ? "first" : loss);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            QUORUM | 2          | the lease of node-a expired | 2 unconfirmed commits
            QUORUM | 2          | failover to node-b by alice | 2 commits
            QUORUM | 1000000002 | the lease of node-a expired | 2 commits
            QUORUM | 2          | a reason of a later version | 2 commits
            ASYNC  | 2          | the lease of node-a expired | 2 commits
            """)
    void both_count_the_commits_that_a_rejoin_has_found(
            Durability durability, long epoch, String reason, String count) {
        use(cluster, durability);
        Promotion next = new Promotion(
                new Epoch(epoch), 1, NODE_B, new Timeline(3), ClusterStates.TIMELINE, ClusterStates.FORK, reason, 0);
        cluster.change(state -> {
            ClusterState promoted = state.change()
                    .history(List.of(state.history().getFirst(), next))
                    .build();
            List<LoggedDecision> events = new ArrayList<>();
            new DiscardReporter(
                            NODE_A,
                            note -> events.add(
                                    new LoggedDecision(NODE_A, note.epoch(), "", note.what(), note.facts(), "", 0)))
                    .update(promoted, List.of(new RetainedCommits(ClusterStates.TIMELINE, 2, true, "/srv/old data")));
            return promoted.change().decisions(DecisionLog.EMPTY.with(events)).build();
        });

        assertThat(HistoryText.table(cluster.history(), Style.PLAIN, TimeOfDay.clock(false)))
                .contains("  " + count + "  ", "Epoch " + epoch + ": node-a retains " + count, "in /srv/old data\n");
        assertThat(cluster.document("now.json").at("/epochs/0/discarded").asText())
                .isEqualTo(count);
        assertThat(cluster.document("now.json").toString() + cluster.document("events.json"))
                .doesNotContain("/srv");
    }

    @Test
    void both_count_the_backup_verification_of_an_unreachable_node() {
        BackupFigures.Builder wanted = BackupFigures.newBuilder().setWanted(true);
        cluster.updateStatus(
                NODE_A,
                it -> it.setBackups(wanted.clone().setBackupAgeMs(60_000).setProofAgeMs(900_000)));
        cluster.updateStatus(NODE_C, it -> it.setBackups(wanted.clone().setProofAgeMs(30_000)));
        cluster.silence(NODE_C);
        JsonNode page = cluster.document("now.json").path("backups");
        BackupState status = BackupState.of(cluster.status()).orElseThrow();

        assertThat(status.verificationAge())
                .contains(37_000L)
                .contains(page.path("proof_age_ms").asLong());
        assertThat(status.backupAge()).contains(page.path("backup_age_ms").asLong());
    }

    private static List<String> rows(JsonNode array, String... fields) {
        List<String> rows = new ArrayList<>();
        array.forEach(row -> rows.add(
                Stream.of(fields).map(field -> row.path(field).asText()).collect(Collectors.joining("|"))));
        return rows;
    }
}
