package io.quorate.client.check;

import static io.quorate.client.FakeClusterService.failing;
import static io.quorate.client.FakeClusterService.with;
import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.Status;
import io.quorate.client.DeadAgent;
import io.quorate.client.Endpoint;
import io.quorate.client.FakeAgent;
import io.quorate.client.NodeAnswers;
import io.quorate.client.Statuses;
import io.quorate.client.cli.ClusterctlRunner;
import io.quorate.client.invocation.ExitCode;
import io.quorate.proto.v1.CheckNodeReply;
import io.quorate.proto.v1.ClusterStatus;
import io.quorate.proto.v1.MemberStatus;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class CheckCommandTest {
    private static final int WARNING = 1;
    private static final int CRITICAL = 2;
    private static final int UNKNOWN = 3;

    private final FakeAgent n1 = new FakeAgent();
    private final FakeAgent n2 = new FakeAgent();
    private final FakeAgent n3 = new FakeAgent();

    @BeforeEach
    void stubAgents() {
        ClusterStatus status = Statuses.healthy()
                .setMembers(0, at(Statuses.primary("n1"), n1.endpoint()))
                .setMembers(1, at(Statuses.standby("n2"), n2.endpoint()))
                .setMembers(2, at(Statuses.standby("n3"), n3.endpoint()))
                .build();
        n1.service().status(with(status)).check(observer -> with(now("n1", 0)).accept(observer));
        n2.service().check(observer -> with(now("n2", 0)).accept(observer));
        n3.service().check(observer -> with(now("n3", 0)).accept(observer));
    }

    @AfterEach
    void close() {
        n1.close();
        n2.close();
        n3.close();
    }

    private static MemberStatus.Builder at(MemberStatus.Builder member, Endpoint endpoint) {
        return Statuses.changeRecord(member, record -> record.setApiAddress(endpoint.toString()));
    }

    private static CheckNodeReply now(String node, long clockOffset) {
        return NodeAnswers.reply(node)
                .setClockMs(System.currentTimeMillis() + clockOffset)
                .build();
    }

    private ClusterctlRunner.Result check(String options) {
        return new ClusterctlRunner()
                .endpoints(n1.endpoint())
                .run(("check " + options).strip().split(" "));
    }

    @Test
    void a_healthy_cluster_is_a_table_with_exit_code_0() {
        ClusterctlRunner.Result result = check("");

        assertThat(result.out())
                .startsWith("NODE  CHECK    VERDICT  WHY\n")
                .contains("\nn3    disk     OK ")
                .doesNotContain("WARNING", "CRITICAL", "UNKNOWN");
        assertThat(result.err()).isEmpty();
        assertThat(result.status()).isEqualTo(ExitCode.OK.number());
    }

    @Test
    void an_agent_that_is_gone_makes_its_checks_critical_and_an_old_one_unknown() {
        n2.close();
        n3.service().check(failing(Status.UNIMPLEMENTED));

        ClusterctlRunner.Result result = check("disk");

        assertThat(result.out())
                .contains("n1    disk   OK", "n2    disk   CRITICAL  the agent does not respond: ")
                .contains("n3    disk   UNKNOWN   the agent did not report this information: ");
        assertThat(result.status()).isEqualTo(ExitCode.DEGRADED.number());
    }

    @Test
    void nagios_mode_prints_one_line_and_exits_with_the_worst_status() {
        ClusterctlRunner.Result healthy = check("--nagios --node n2 disk");
        ClusterctlRunner.Result full = check("--nagios --node n2 --warning disk=50% disk role");
        ClusterctlRunner.Result paged = check("--nagios --warning disk=50% --critical disk=44% disk");

        assertThat(healthy.out())
                .isEqualTo("QUORATE OK: n2 disk: data: 43 % free, 43 GB (/var/lib/quorate/data)"
                        + " | n2_disk_data=43%;20:;10: n2_disk_wal=43%;20:;10: n2_disk_state=60%;20:;10:"
                        + " n2_disk_raft=60%;20:;10:\n");
        assertThat(healthy.status()).isZero();
        assertThat(full.out()).startsWith("QUORATE WARNING: n2 disk: data: 43 % free");
        assertThat(full.status()).isEqualTo(WARNING);
        assertThat(paged.status()).isEqualTo(CRITICAL);
    }

    @Test
    void clocks_are_compared_as_they_are_read() {
        n3.service().check(observer -> with(now("n3", 3_600_000)).accept(observer));

        assertThat(check("clock").out())
                .contains(
                        "n1    clock  OK", "n2    clock  OK", "n3    clock  CRITICAL  the clock differs by at least 3")
                .contains(" s from those of the other nodes");
    }

    @Test
    void nagios_mode_reports_critical_when_no_agent_responds() {
        try (DeadAgent dead = new DeadAgent()) {
            ClusterctlRunner typed = new ClusterctlRunner().endpoints(dead.endpoint());

            assertThat(typed.run("check", "--nagios").out()).startsWith("QUORATE CRITICAL: no agent responded: ");
            assertThat(typed.run("check", "--nagios").status()).isEqualTo(CRITICAL);
            assertThat(typed.run("check").status()).isEqualTo(ExitCode.NO_QUORUM.number());
        }
    }

    @Test
    void nagios_mode_reports_unknown_for_invalid_arguments() {
        for (String invalidOptions :
                new String[] {"--nagios --node n9", "--nagios speed", "--nagios --warning disk=x"}) {
            ClusterctlRunner.Result result = check(invalidOptions);

            assertThat(result.out()).startsWith("QUORATE UNKNOWN: ").containsPattern("[,:] expected ");
            assertThat(result.status()).isEqualTo(UNKNOWN);
        }
        assertThat(check("--node n9").status()).isEqualTo(ExitCode.USAGE.number());
    }
}
