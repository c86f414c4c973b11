package io.quorate.client.upgrade;

import static io.quorate.client.FakeClusterService.failing;
import static io.quorate.client.FakeClusterService.with;
import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.Status;
import io.quorate.client.FakeAgent;
import io.quorate.client.Statuses;
import io.quorate.client.cli.ClusterctlRunner;
import io.quorate.client.invocation.ExitCode;
import io.quorate.proto.v1.MemberStatus;
import io.quorate.proto.v1.RetainedData;
import io.quorate.proto.v1.UpgradeProgress;
import io.quorate.proto.v1.UpgradeServerRequest;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class UpgradeServerCommandTest {
    private static final UpgradeProgress DONE = UpgradeProgress.newBuilder()
            .setFinished(true)
            .setWarningsChecked(true)
            .build();

    private final FakeAgent primary = new FakeAgent();
    private final FakeAgent standby = new FakeAgent();

    @BeforeEach
    void stubAgents() {
        primary.service()
                .status(with(Statuses.healthy()
                        .clearMembers()
                        .addMembers(at(Statuses.primary("n1"), primary))
                        .addMembers(at(Statuses.standby("n2"), standby))
                        .build()))
                .upgrade(with(List.of(
                        UpgradeProgress.newBuilder()
                                .setPhase("running pg_upgrade")
                                .build(),
                        DONE)));
        standby.service().upgrade(with(DONE));
    }

    private static MemberStatus.Builder at(MemberStatus.Builder member, FakeAgent agent) {
        return Statuses.changeRecord(
                member, record -> record.setApiAddress(agent.endpoint().toString()));
    }

    @AfterEach
    void close() {
        primary.close();
        standby.close();
    }

    private ClusterctlRunner.Result run(String... arguments) {
        return new ClusterctlRunner().endpoints(primary.endpoint()).run(arguments);
    }

    @Test
    void the_primary_is_upgraded_after_every_node_has_been_checked() {
        ClusterctlRunner.Result result = run("upgrade-server", "--to", "18", "--yes");

        assertThat(result.err()).contains("running pg_upgrade");
        assertThat(result.out())
                .startsWith("the upgrade to PostgreSQL 18 finished after ")
                .contains("n1 accepts writes", "upgrade-server --back");
        assertThat(result.status()).isEqualTo(ExitCode.OK.number());
        assertThat(standby.service().commands())
                .singleElement()
                .isInstanceOfSatisfying(
                        UpgradeServerRequest.class,
                        request -> assertThat(request.getDryRun()).isTrue());
        assertThat(primary.service().commands()).hasSize(2);
    }

    @Test
    void obstacles_are_reported_per_node_and_the_upgrade_does_not_start() {
        standby.service()
                .upgrade(failing(
                        Status.FAILED_PRECONDITION.withDescription("n2: PostgreSQL 18 is not installed on n2")));

        ClusterctlRunner.Result result = run("upgrade-server", "--to", "18", "--yes");

        assertThat(result.out()).isEqualTo("""
                the upgrade to PostgreSQL 18 is not possible yet:
                - n2: PostgreSQL 18 is not installed on n2
                """);
        assertThat(result.status()).isEqualTo(ExitCode.REFUSED.number());
        assertThat(primary.service().commands()).hasSize(1);
    }

    @Test
    void a_check_changes_nothing_and_needs_no_confirmation() {
        assertThat(run("upgrade-server", "--to", "18", "--check").out())
                .isEqualTo("the upgrade to PostgreSQL 18 is possible (nothing was changed)\n");
        assertThat(run("upgrade-server", "--back", "--check", "-o", "json").out())
                .contains("\"command\": \"upgrade-server\"", "\"back\": true", "\"obstacles\": [ ]");
        assertThat(primary.service().commands())
                .allSatisfy(request ->
                        assertThat(((UpgradeServerRequest) request).getDryRun()).isTrue());
    }

    @Test
    void warnings_appear_in_the_check_before_the_upgrade_and_in_the_result() {
        UpgradeProgress phase =
                UpgradeProgress.newBuilder().setPhase("checking").build();
        primary.service()
                .upgrade(with(List.of(
                        phase,
                        DONE.toBuilder()
                                .addWarnings("REINDEX")
                                .addWarnings("resume s")
                                .build())));
        standby.service()
                .upgrade(with(
                        List.of(phase, DONE.toBuilder().addWarnings("REINDEX").build())));
        String warnings = "Warnings:\n- n1, n2: REINDEX\n- n1: resume s\n";

        assertThat(run("upgrade-server", "--to", "18", "--check").out()).endsWith(warnings);
        assertThat(run("upgrade-server", "--to", "18", "--check", "-o", "json").out())
                .contains("\"n1: resume s\"");
        ClusterctlRunner.Result result = run("upgrade-server", "--to", "18", "--yes");
        assertThat(result.err()).contains(warnings);
        assertThat(result.out()).contains(warnings);
    }

    @Test
    void an_older_agent_is_reported_as_not_checked() {
        primary.service()
                .upgrade(with(UpgradeProgress.newBuilder().setFinished(true).build()));

        assertThat(run("upgrade-server", "--to", "18", "--check").out())
                .contains("was not fully checked", "- n1: not checked")
                .doesNotContain("is possible", "n2");
        assertThat(run("upgrade-server", "--to", "18", "--yes").out()).contains("n1: not checked", "vacuumdb");
    }

    @Test
    void an_upgrade_with_link_does_not_offer_a_rollback() {
        assertThat(run("upgrade-server", "--to", "18", "--link", "--yes").out())
                .contains("cannot be rolled back", "Never start it")
                .doesNotContain("upgrade-server --back");
    }

    @Test
    void keep_standbys_requires_link_and_agents_that_know_the_option() {
        assertThat(run("upgrade-server", "--to", "18", "--keep-standbys").err()).contains("requires --to and --link");
        String[] command = {"upgrade-server", "--to", "18", "--link", "--keep-standbys", "--yes"};
        UpgradeProgress current = DONE.toBuilder().setCanKeepStandbys(true).build();
        primary.service().upgrade(with(current));

        assertThat(run(command).out()).contains("is not possible yet", "n2: its agent is too old for --keep-standbys");
        assertThat(primary.service().commands()).hasSize(1);

        standby.service().upgrade(with(current));
        assertThat(run(command).out()).contains("being upgraded").doesNotContain("--back");
        assertThat(primary.service().commands()).last().isInstanceOfSatisfying(UpgradeServerRequest.class, request -> {
            assertThat(request.getReleaseKeepingStandbys()).isEqualTo(18);
            assertThat(request.getRelease())
                    .as("an earlier agent must reject the request")
                    .isZero();
        });
    }

    @Test
    void an_unreachable_node_is_an_obstacle() {
        standby.service().upgrade(failing(Status.UNAVAILABLE));

        ClusterctlRunner.Result result = run("upgrade-server", "--to", "18", "--yes");

        assertThat(result.out()).contains("is not possible yet", "- n2: ");
        assertThat(primary.service().commands()).hasSize(1);
    }

    @Test
    void back_says_when_it_would_undo_a_restore() {
        RetainedData.Builder data =
                RetainedData.newBuilder().setPath("/srv/kept").setVersion(15).setPresentVersion(15);
        primary.service().upgrade(with(DONE.toBuilder().setReturnsTo(data).build()));

        assertThat(run("upgrade-server", "--back", "--check").out())
                .contains("the last restore or undo replaced", "/srv/kept")
                .doesNotContain("upgrade");
    }

    @Test
    void exactly_one_of_to_and_back_is_required() {
        for (List<String> wrong : List.of(
                List.of("upgrade-server"),
                List.of("upgrade-server", "--to", "18", "--back"),
                List.of("upgrade-server", "--to", "0"),
                List.of("upgrade-server", "--back", "--link"))) {
            ClusterctlRunner.Result result = run(wrong.toArray(String[]::new));
            assertThat(result.status()).isEqualTo(ExitCode.USAGE.number());
            assertThat(result.err()).contains("--to with a major version such as 18");
        }
        assertThat(primary.service().commands()).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(strings = {"upgrade-server --back --yes", "restore --undo --yes"})
    void a_switchover_is_advised_only_if_the_other_node_still_has_the_retained_data(String command) {
        primary.service()
                .upgrade(failing(Status.FAILED_PRECONDITION.withDescription(
                        "the retained data is on n2: run 'clusterctl switchover --to n2' first")));
        ClusterctlRunner.Result retained = run(command.split(" ", -1));
        assertThat(retained.out() + retained.err()).contains("switchover --to n2");

        standby.service().upgrade(failing(Status.FAILED_PRECONDITION.withDescription("n2: the data was removed")));
        ClusterctlRunner.Result removed = run(command.split(" ", -1));
        assertThat(removed.out() + removed.err())
                .contains("the data was removed")
                .doesNotContain("switchover");
        assertThat(removed.status()).isEqualTo(ExitCode.REFUSED.number());
    }
}
