package io.quorate.deploy.failover;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.deploy.harness.BackupRepository;
import io.quorate.deploy.harness.ClusterLocation;
import io.quorate.deploy.harness.ClusterShape;
import io.quorate.deploy.harness.InsertLoad;
import io.quorate.deploy.harness.LocalCluster;
import io.quorate.deploy.harness.ProgramRun;
import java.time.Duration;
import java.util.HashSet;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Changes the policy of a running cluster as an operator would. */
@Tag("slow")
@Tag("failover")
class PolicyIT {
    private static final Duration TIMEOUT = Duration.ofMinutes(3);

    /** Each change, followed by how {@code synchronous_standby_names} must begin when the command returns. */
    private static final String TRANSITIONS = """
            durability=async |
            max_lag_on_failover=1GB |
            max_lag_on_failover=1MB |
            durability=quorum | ANY 1
            acknowledgements=2 | ANY 2
            acknowledgements=1 | ANY 1
            durability=strict | ANY 1
            acknowledgements=2 | ANY 2
            durability=async |
            durability=strict | ANY 2
            acknowledgements=1 | ANY 1
            durability=quorum | ANY 1
            eager_failover=true | ANY 1
            eager_failover=false | ANY 1
            lease.duration=3min lease.margin=20s lease.renewal_interval=40s | ANY 1
            lease.duration=15s lease.margin=1s lease.renewal_interval=1s | ANY 1
            """;

    @Test
    void no_transition_fails_a_statement_and_the_last_policy_survives_a_failover() throws Exception {
        try (LocalCluster cluster = LocalCluster.up(3, BackupRepository.LONG_LEASE);
                InsertLoad load = InsertLoad.start(cluster.jdbcUrl())) {
            String primary = cluster.awaitHealthy(TIMEOUT).primary().orElseThrow();
            ProgramRun unconfirmed = cluster.run("clusterctl", "policy", "set", "durability=async");
            assertThat(unconfirmed.exitCode()).isEqualTo(2);
            assertThat(unconfirmed.stderr()).contains("can lose acknowledged writes", "add --yes");
            set(cluster, "durability=async --dry-run");

            int version = 0;
            for (String line : TRANSITIONS.lines().toList()) {
                String[] transition = line.split("\\|", 2);
                assertThat(set(cluster, transition[0].strip())).contains("policy " + ++version + " is active");
                assertThat(sql(cluster, primary, "SHOW synchronous_standby_names")
                                .replaceFirst(" ?\\(.*", ""))
                        .as(line)
                        .isEqualTo(transition[1].strip());
                awaitWrites(cluster, load);
            }
            assertThat(load.lastFailure()).isEqualTo("none");
            assertThat(load.sessions()).isOne();
            assertThat(set(cluster, "durability=quorum")).contains("policy " + version + " is active");
            assertThat(policy(cluster, "history")).containsPattern("1 +superseded .* durability=async");
            assertThat(cluster.succeed("clusterctl", "events").stdout())
                    .contains("changed the policy to version 9: durability=async", "activated version 9 of the policy");

            cluster.crash(primary, "host");
            String next = awaitOtherPrimary(cluster, primary);
            awaitWrites(cluster, load);
            assertNothingLost(cluster, next, load);
            assertThat(policy(cluster, "show")).containsPattern("max_lag_on_failover +1MB +1MB");
        }
    }

    @Test
    void a_blocked_strict_cluster_is_unblocked_both_in_an_established_and_in_a_new_epoch() throws Exception {
        try (LocalCluster cluster = LocalCluster.in(
                        ClusterLocation.singleUse(3), ClusterShape.TWO_AND_A_WITNESS, BackupRepository.LONG_LEASE);
                InsertLoad load = InsertLoad.start(cluster.jdbcUrl())) {
            String primary = cluster.awaitHealthy(TIMEOUT).primary().orElseThrow();
            String standby = cluster.dataNamesExcept(primary).get(0);
            cluster.crash(standby, "host");
            cluster.await("the standby is missed", TIMEOUT, status -> !status.isStreaming(standby));
            assertThat(cluster.run("clusterctl", "policy", "set", "durability=strict")
                            .stderr())
                    .contains("--few-standbys");
            set(cluster, "durability=strict --few-standbys");
            cluster.awaitThat(
                    "a commit waits",
                    TIMEOUT,
                    () -> !sql(cluster, primary, "SELECT pid FROM pg_stat_activity WHERE wait_event = 'SyncRep'")
                            .isEmpty());
            set(cluster, "durability=quorum");
            awaitWrites(cluster, load);

            cluster.start(standby);
            cluster.awaitHealthy(TIMEOUT);
            set(cluster, "durability=strict");
            cluster.crash(primary, "host");
            awaitOtherPrimary(cluster, primary);
            assertThat(cluster.run("clusterctl", "policy", "set", "lease.duration=20s", "--timeout=8")
                            .exitCode())
                    .isEqualTo(4);
            assertThat(policy(cluster, "show"))
                    .contains("has not established its epoch")
                    .containsPattern("lease.duration +15s +20s");
            set(cluster, "durability=quorum");
            awaitWrites(cluster, load);
            assertNothingLost(cluster, standby, load);
        }
    }

    @Test
    void degraded_switchover_is_on_in_a_new_cluster_until_an_operator_turns_it_off() throws Exception {
        try (LocalCluster cluster = LocalCluster.up(3, BackupRepository.LONG_LEASE)) {
            cluster.awaitHealthy(TIMEOUT);

            assertThat(set(cluster, "degraded_switchover=true")).contains("policy 0 is active");
            set(cluster, "max_lag_on_failover=1MB");
            assertThat(policy(cluster, "show")).containsPattern("degraded_switchover +true +true");

            set(cluster, "degraded_switchover=false");
            assertThat(policy(cluster, "history")).containsPattern("2 +active .* degraded_switchover=false");
        }
    }

    private static String awaitOtherPrimary(LocalCluster cluster, String old) {
        return cluster.await(
                        "another node is the primary",
                        TIMEOUT,
                        status -> status.primary()
                                .filter(name -> !name.equals(old))
                                .isPresent())
                .primary()
                .orElseThrow();
    }

    private static void assertNothingLost(LocalCluster cluster, String node, InsertLoad load) {
        Set<Long> missing = new HashSet<>(load.acknowledgements().ids());
        sql(cluster, node, "SELECT id FROM " + load.table())
                .lines()
                .map(Long::valueOf)
                .forEach(missing::remove);
        assertThat(missing).isEmpty();
    }

    private static void awaitWrites(LocalCluster cluster, InsertLoad load) {
        int before = load.count();
        cluster.awaitThat("the client writes", TIMEOUT, () -> load.count() > before + 5);
    }

    private static String set(LocalCluster cluster, String arguments) {
        return policy(cluster, "set --yes " + arguments);
    }

    private static String policy(LocalCluster cluster, String arguments) {
        ProgramRun run = cluster.succeed("clusterctl", ("policy " + arguments).split(" ", -1));
        System.out.println(run.output());
        return run.stdout();
    }

    private static String sql(LocalCluster cluster, String node, String query) {
        return cluster.succeed("psql", node, "-AtXqc", query).stdout().strip();
    }
}
