package io.quorate.deploy.upgrade;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.deploy.harness.AgentLog;
import io.quorate.deploy.harness.BackupRepository;
import io.quorate.deploy.harness.FollowedPool;
import io.quorate.deploy.harness.Incident;
import io.quorate.deploy.harness.InsertLoad;
import io.quorate.deploy.harness.LocalCluster;
import io.quorate.deploy.harness.LogicalSlots;
import io.quorate.deploy.harness.MeasurementTable;
import io.quorate.deploy.harness.ProgramRun;
import io.quorate.deploy.harness.ReleasedPrograms;
import io.quorate.deploy.harness.Subscriber;
import io.quorate.deploy.harness.TlsChangeover;
import io.quorate.deploy.harness.UnpackedPrograms;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Replaces the agents of a released version one by one while a client writes. Each version is built from its commit once. */
@Tag("slow")
@Tag("upgrade")
class RollingUpgradeIT {
    private static final String LATEST_RELEASE = "281157ee";
    private static final String RELEASE_WITHOUT_FAILOVER_SLOTS = "136a7c00";
    private static final String RELEASE_WITHOUT_POOL_ROLE = "65bcf0be";
    private static final String FIRST_RELEASE = "e4f5f91";
    private static final String RELEASE_WITH_BACKUPS = "d5d084c2";
    private static final Duration AGENT_TIMEOUT = Duration.ofSeconds(60);
    private static final String NEXT_FORMAT = "switched to Raft log format 13";

    @TempDir
    static Path folder;

    private final MeasurementTable figures = new MeasurementTable();

    @Test
    void an_upgrade_from_the_latest_release_costs_clients_one_switchover() throws IOException, SQLException {
        try (LocalCluster cluster = LocalCluster.createWith(ReleasedPrograms.build(LATEST_RELEASE, folder), 3)) {
            Incident upgrade = Incident.in(cluster, figures);
            try (InsertLoad load = upgrade.load()) {
                upgrade.awaitRows("rows before", load);
                cluster.install(UnpackedPrograms.ofThisRun().programs());
                replaceStandbyAgents(upgrade);
                assertSessions(cluster, load, 1);

                cluster.succeed("clusterctl", "switchover", "--yes");
                upgrade.awaitSuccessor(load);
                replaceAgent(cluster, upgrade.primary());

                assertSessions(cluster, load, 2);
                upgrade.report("agents of the latest release replaced", load, Duration.ZERO);
            }
        }
    }

    @Test
    void agents_without_the_pool_role_reject_its_certificates() throws IOException {
        try (LocalCluster cluster =
                        LocalCluster.createWith(ReleasedPrograms.build(RELEASE_WITHOUT_POOL_ROLE, folder), 3);
                FollowedPool pool = new FollowedPool(cluster)) {
            cluster.install(UnpackedPrograms.ofThisRun().programs());
            replaceAgent(cluster, "n1");
            String certificate = pool.newCertificate("pool1");

            ProgramRun pause = cluster.run(
                    "clusterctl",
                    "--access=" + Files.writeString(pool.home.resolve("pool1.pem"), certificate),
                    "--endpoints=127.0.0.1:" + cluster.apiPort("n2"),
                    "pause");

            assertThat(pause.stderr()).contains("does not identify a Quorate node or user");
            assertThat(pool.setUp(certificate, "app", pool.password).output())
                    .contains("exit code 1", "requires Raft log format 13");
        }
    }

    @Test
    void clients_notice_one_switchover_and_the_next_format_waits_for_the_last_agent() throws IOException, SQLException {
        Path released = ReleasedPrograms.build(FIRST_RELEASE, folder);
        try (LocalCluster cluster = LocalCluster.createWith(released, 3, LocalCluster.INSTALLED_VERSION)) {
            Incident upgrade = Incident.in(cluster, figures);
            try (InsertLoad load = upgrade.load()) {
                upgrade.awaitRows("rows before", load);
                cluster.install(UnpackedPrograms.ofThisRun().programs());
                replaceStandbyAgents(upgrade);
                assertSessions(cluster, load, 1);
                // The old agent may be the Raft leader for a few seconds, and it does not report this problem.
                cluster.await(
                        "the status names the last old agent",
                        AGENT_TIMEOUT,
                        now -> now.problems().stream()
                                .anyMatch(problem ->
                                        problem.contains("to support format") && problem.contains(upgrade.primary())));
                assertThat(events(cluster)).doesNotContain(NEXT_FORMAT);
                for (String standby : upgrade.standbys()) {
                    awaitSetting(cluster, standby, "primary_conninfo", ".*wal_sender_timeout=5s.*");
                    // The old agent's standby will rely on this value after the switchover.
                    awaitSetting(cluster, standby, "wal_sender_timeout", "5s");
                }

                cluster.succeed("clusterctl", "switchover", "--yes");
                upgrade.awaitSuccessor(load);
                replaceAgent(cluster, upgrade.primary());

                // There may briefly be no Raft leader, in which case the events are reported without a quorum.
                cluster.awaitThat(
                        "the next format is used",
                        AGENT_TIMEOUT,
                        () -> cluster.run("clusterctl", "events").stdout().contains(NEXT_FORMAT));
                cluster.names().forEach(node -> awaitSetting(cluster, node, "wal_sender_timeout", "1min"));
                assertSessions(cluster, load, 2);
                migrateToTls(cluster);
                assertSessions(cluster, load, 2);
                upgrade.report("agents replaced, then migrated to TLS", load, Duration.ZERO);
            }
            assertOldVersionRefusesToStart(cluster, released, upgrade.primary());
        }
    }

    @Test
    void backups_continue_while_old_and_new_agents_run_side_by_side() throws IOException, SQLException {
        Path released = ReleasedPrograms.build(RELEASE_WITH_BACKUPS, folder);
        LocalCluster cluster = LocalCluster.createWith(released, 3, LocalCluster.INSTALLED_VERSION);
        try (BackupRepository repository = new BackupRepository(cluster)) {
            repository.turnOn();
            List<String> releasedBackups = repository.labels();
            // That release prints warnings about its class archive on Java 25, which issueCertificate would reject.
            Path releasedCertificate = cluster.node("n1").resolve("alice.pem");
            Path config = cluster.node("n1").resolve("quorate-agent.yaml");
            cluster.agent(config, "access", "alice", "--file", releasedCertificate.toString())
                    .checkedOutput();
            Incident upgrade = Incident.in(cluster, figures);
            try (InsertLoad load = upgrade.load()) {
                upgrade.awaitRows("rows before", load);
                cluster.install(UnpackedPrograms.ofThisRun().programs());
                replaceStandbyAgents(upgrade);
                // The old agent of the primary makes this backup, and a new agent verifies it.
                repository.backUp();
                cluster.succeed("clusterctl", "backup", "verify");
                assertNewCommandsWaitFor(cluster, upgrade.primary());
                assertSessions(cluster, load, 1);

                cluster.succeed("clusterctl", "switchover", "--yes");
                upgrade.awaitSuccessor(load);
                repository.backUp();
                replaceAgent(cluster, upgrade.primary());
                cluster.succeed("clusterctl", "policy", "set", "lease.duration=20s", "--yes");
                cluster.succeed("clusterctl", "access", "revoke", "alice", "--yes", "--unlisted");
                assertThat(cluster.run("clusterctl", "status", "--access", releasedCertificate.toString())
                                .stderr())
                        .contains("was revoked");
                cluster.succeed("clusterctl", "access", "rotate-ca", "--yes");
                assertSessions(cluster, load, 2);
                upgrade.report("agents replaced with backups enabled", load, Duration.ZERO);
            }
            repository.awaitArchived();
            cluster.succeed("clusterctl", "backup", "verify");
            cluster.succeed("clusterctl", "check", "backup", "archive");
            assertThat(repository.labels()).containsAll(releasedBackups).hasSizeGreaterThan(releasedBackups.size() + 1);
        }
    }

    @Test
    void a_held_format_allows_a_downgrade_after_all_agents_have_been_upgraded() throws IOException {
        Path released = ReleasedPrograms.build(RELEASE_WITH_BACKUPS, folder);
        try (LocalCluster cluster = LocalCluster.createWith(released, 3, LocalCluster.INSTALLED_VERSION)) {
            cluster.install(UnpackedPrograms.ofThisRun().programs());
            assertThat(cluster.holdFormat("n1")).contains("you can downgrade");
            for (String node : cluster.names()) {
                replaceAgent(cluster, node);
            }
            cluster.succeed("clusterctl", "switchover", "--yes");
            assertThat(cluster.awaitHealthy(AGENT_TIMEOUT).json().toString())
                    .contains("format_held")
                    .doesNotContain("agent_outdated");
            assertThat(cluster.run("clusterctl", "policy", "set", "lease.duration=20s", "--yes")
                            .stderr())
                    .contains("hold-format --end");

            cluster.install(released);
            AgentLog log = AgentLog.of(cluster.node("n2"));
            cluster.restartAgent("n2");
            cluster.awaitThat("the released agent runs", AGENT_TIMEOUT, () -> log.contains("version=\"0.1.0\""));
            cluster.awaitHealthy(AGENT_TIMEOUT);
            cluster.install(UnpackedPrograms.ofThisRun().programs());
            replaceAgent(cluster, "n2");
            assertThat(events(cluster)).doesNotContain(NEXT_FORMAT);

            cluster.holdFormat("n1", "--end");
            cluster.awaitThat(
                    "the next format is used",
                    AGENT_TIMEOUT,
                    () -> events(cluster).contains(NEXT_FORMAT));
            assertThat(cluster.holdFormat("n1")).contains("no longer possible");
        }
    }

    @Test
    void the_subscriber_of_a_permanent_slot_misses_nothing() throws IOException, SQLException {
        try (LocalCluster cluster =
                        LocalCluster.createWith(ReleasedPrograms.build(RELEASE_WITHOUT_FAILOVER_SLOTS, folder), 3);
                InsertLoad load = Subscriber.publish(cluster);
                Subscriber subscriber = new Subscriber(cluster)) {
            addSlotAsReleased(cluster);
            subscriber.subscribe("WITH (create_slot = false, slot_name = 'changes')");

            Incident upgrade = Incident.in(cluster, figures);
            cluster.install(UnpackedPrograms.ofThisRun().programs());
            replaceStandbyAgents(upgrade);
            LogicalSlots slots = new LogicalSlots(cluster);
            slots.switchOver(1);
            replaceAgent(cluster, upgrade.primary());
            slots.switchOver(2);

            slots.await("protected", "changes");
            if (LogicalSlots.hasFailoverSlots()) {
                String query = "SELECT failover FROM pg_replication_slots WHERE slot_name = 'changes'";
                cluster.awaitThat(
                        "the slot is a failover slot",
                        Subscriber.TIMEOUT,
                        () -> cluster.queryPrimary(query).equals("t"));
            }
            upgrade.awaitRows("rows after the upgrade", load);
            subscriber.assertEqualsPrimary(load);
        }
    }

    /** Adds a permanent slot as the manual of that version describes. */
    private static void addSlotAsReleased(LocalCluster cluster) {
        cluster.succeed("clusterctl", "settings", "set", "--add-slot", "changes:app:pgoutput");
        cluster.awaitThat(
                "both standbys need a restart to load the slot",
                Subscriber.TIMEOUT,
                () -> cluster.run("clusterctl", "settings", "show")
                                .stdout()
                                .lines()
                                .filter(line -> line.matches("n\\d .*changes.*"))
                                .count()
                        == 2);
        cluster.succeed("clusterctl", "restart", "--pending", "--yes");
        cluster.succeed("clusterctl", "wait", "--for", "healthy");
    }

    /** The released client recognizes a forced failover only by the start of its stored reason. */
    @Test
    void the_released_clusterctl_reports_a_forced_failover_of_new_agents() throws IOException {
        Path clusterctl =
                ReleasedPrograms.unpackClusterctl(ReleasedPrograms.build(RELEASE_WITH_BACKUPS, folder), folder);
        try (LocalCluster cluster = LocalCluster.up(3, Map.of())) {
            String primary = cluster.status().primary().orElseThrow();
            List<String> standbys = cluster.dataNamesExcept(primary);
            String target = standbys.get(0);
            // With priority 0 no standby is promoted automatically, so only the command can fail over.
            for (String standby : standbys) {
                cluster.succeed("clusterctl", "member", "set", standby, "--priority", "0");
            }
            cluster.crash(primary, "host");
            cluster.awaitThat(
                    "the failover is allowed",
                    AGENT_TIMEOUT,
                    () -> cluster.run("clusterctl", "failover", "--to", target, "--dry-run")
                                    .exitCode()
                            == 0);
            cluster.succeed("clusterctl", "failover", "--to", target, "--yes");
            cluster.start(primary);
            cluster.awaitHealthy(AGENT_TIMEOUT);

            assertThat(cluster.history().findValuesAsText("reason_code")).endsWith("forced_failover");
            // These sentences belong to the released program, so they never change.
            assertThat(watchOnce(clusterctl, cluster, target))
                    .containsPattern("last change of primary: .* -> " + target
                            + "; (whether writes were lost is not known|at least .* of WAL were lost)")
                    .doesNotContain("no acknowledged write was lost");
        }
    }

    /** Runs {@code status --watch} until it has printed its first screen. It exits when its output is closed. */
    private static String watchOnce(Path clusterctl, LocalCluster cluster, String node) {
        Map<String, String> environment = Map.of(
                "JAVA_HOME", requireNonNull(System.getProperty("java.home")),
                "CLUSTERCTL_ENDPOINTS", "127.0.0.1:" + cluster.apiPort(node),
                "CLUSTERCTL_ACCESS",
                        cluster.node(node).resolve("state/tls/operator.pem").toString());
        String script = "\"$0\" status --watch=1 --timeout=30 | sed '/^epochs:/q'";
        return ProgramRun.of(environment, AGENT_TIMEOUT, List.of("bash", "-c", script, clusterctl.toString()))
                .output();
    }

    private static void assertNewCommandsWaitFor(LocalCluster cluster, String outdated) {
        for (String command : List.of(
                "policy set lease.duration=20s --yes",
                "member move " + cluster.dataNamesExcept(outdated).get(0) + " --host 127.0.0.9",
                "access revoke alice --unlisted --yes",
                "access rotate-ca --yes",
                "switchover --at +1h --yes")) {
            ProgramRun run = cluster.run("clusterctl", (command + " --timeout 5").split(" ", -1));
            assertThat(run.exitCode()).as(run.output()).isOne();
            assertThat(run.stderr())
                    .contains(
                            "all agents support Raft log format 7: upgrade the agent on " + outdated,
                            "nothing was changed");
        }
    }

    private static void assertSessions(LocalCluster cluster, InsertLoad load, int expected) {
        assertThat(load.sessions())
                .as(() -> "sessions of the client: " + load.lastFailure() + "\n" + cluster.describe())
                .isEqualTo(expected);
    }

    /** Migrates all nodes to TLS, with the primary last. */
    private static void migrateToTls(LocalCluster cluster) throws IOException {
        List<String> nodes = new ArrayList<>(cluster.names());
        String primary = cluster.status().primary().orElseThrow();
        nodes.remove(primary);
        nodes.add(primary);
        new TlsChangeover(cluster).run(nodes);
    }

    private static String events(LocalCluster cluster) {
        return cluster.succeed("clusterctl", "events").stdout();
    }

    private static void awaitSetting(LocalCluster cluster, String node, String name, String pattern) {
        cluster.awaitThat(
                name + " on " + node + " matches " + pattern,
                AGENT_TIMEOUT,
                () -> cluster.run("psql", node, "-Atc", "SHOW " + name)
                        .stdout()
                        .strip()
                        .matches(pattern));
    }

    /** Replaces the coordinator last, as the manual says. */
    private static void replaceStandbyAgents(Incident upgrade) throws IOException {
        String coordinator = upgrade.cluster()
                .await(
                        "a standby is the coordinator",
                        AGENT_TIMEOUT,
                        now -> upgrade.standbys().contains(now.coordinator()))
                .coordinator();
        for (String standby : upgrade.standbys()) {
            if (!standby.equals(coordinator)) {
                replaceAgent(upgrade.cluster(), standby);
            }
        }
        replaceAgent(upgrade.cluster(), coordinator);
    }

    /** Restarts the agent, so that its supervisor starts the currently installed version. */
    private static void replaceAgent(LocalCluster cluster, String node) throws IOException {
        AgentLog log = AgentLog.of(cluster.node(node));
        cluster.restartAgent(node);
        cluster.awaitThat("the agent of " + node + " runs", AGENT_TIMEOUT, log::isRunning);
        cluster.succeed("clusterctl", "wait", "--for", "healthy");
        cluster.awaitHealthy(AGENT_TIMEOUT);
    }

    private static void assertOldVersionRefusesToStart(LocalCluster cluster, Path released, String node)
            throws IOException {
        cluster.installWithoutClientAccess(released);
        AgentLog log = AgentLog.of(cluster.node(node));
        cluster.restartAgent(node);
        cluster.awaitThat(
                "an agent of the old version refuses to start",
                AGENT_TIMEOUT,
                () -> log.contains("written by a newer agent"));
        cluster.install(UnpackedPrograms.ofThisRun().programs());
        List<String> others = new ArrayList<>(cluster.names());
        others.remove(node);
        assertThat(cluster.status().primary())
                .hasValueSatisfying(primary -> assertThat(others).contains(primary));
    }
}
