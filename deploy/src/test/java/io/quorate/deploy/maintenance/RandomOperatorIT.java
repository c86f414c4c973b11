package io.quorate.deploy.maintenance;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.quorate.common.ProblemCode;
import io.quorate.consensus.needs.Requires;
import io.quorate.deploy.harness.AgentLog;
import io.quorate.deploy.harness.BackupRepository;
import io.quorate.deploy.harness.ClusterStatus;
import io.quorate.deploy.harness.EpochOrder;
import io.quorate.deploy.harness.HostSystems;
import io.quorate.deploy.harness.InsertLoad;
import io.quorate.deploy.harness.NetworkedCluster;
import io.quorate.deploy.harness.NodeFiles;
import io.quorate.deploy.harness.Rounds;
import io.quorate.deploy.harness.ServerAccount;
import io.quorate.deploy.harness.ServerProbe;
import io.quorate.deploy.harness.SlowFlushes;
import io.quorate.deploy.harness.UnpackedPrograms;
import io.quorate.deploy.harness.Waiting;
import io.quorate.deploy.harness.WordTables;
import io.quorate.deploy.harness.WritableWatch;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.PrimitiveIterator;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Predicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Acts as an operator under stress. Each round overlaps a command with a second command, a fault or an interrupt, while
 * a client inserts rows. The operator may then only start stopped hosts and run the commands that the hints of the status
 * name. The cluster must become healthy, with every acknowledged row on all nodes.
 *
 * <p>From round 4 on, every second round has a {@link HostFault}. 36 rounds cover each on a primary and on a standby.
 * While a fault lasts, the operator also tests the status: it kills a node whose loss the cluster is said to survive.
 *
 * <p>A round's number seeds its choices. {@code -Dseed=N} selects the first round, and {@code -Doperator.minutes=N}
 * continues for that time. {@code -Doperator.only=N,M} runs only those rounds.
 */
@Tag("maintenance")
@Tag("operator")
@Tag("slow")
@Tag("extended")
@Requires(
        namespaces = true,
        tools = {"gcc", "iptables", "locales"})
class RandomOperatorIT {
    private static final int ROUNDS = Integer.getInteger("operator.rounds", 3);
    private static final Duration RUN_TIME = Duration.ofMinutes(Integer.getInteger("operator.minutes", 0));
    private static final Duration MAX_SILENCE = Duration.ofSeconds(10);
    private static final Duration HOST_ABSENCE = Duration.ofSeconds(40);
    private static final Duration RECOVERY_TIMEOUT = Duration.ofMinutes(4);

    /** The time after which the operator interrupts a command, which may be waiting for a host that is down. */
    private static final Duration PATIENCE = Duration.ofSeconds(45);

    /** The time for which a problem must have been listed before the operator follows its hint. */
    private static final Duration HINT_DELAY = Duration.ofSeconds(4);

    /** The rounds before this one are the short run, for which a host fault takes too long. */
    private static final int FIRST_HOST_FAULT = 4;

    /** A run of this length must have seen the effect of every host fault in both roles. */
    private static final Duration LONG_RUN = Duration.ofMinutes(45);

    /** The time for the status to report a lasting fault. A standby's port is probed every 30 s. */
    private static final Duration DETECTION = Duration.ofSeconds(50);

    /** The time for which the agents and the operator act on a reported fault before it is repaired. */
    private static final Duration REPAIR_DELAY = Duration.ofSeconds(15);

    /** Exceeds the time for which the last report of a killed agent stays valid. */
    private static final Duration REPORT_VALIDITY = Duration.ofSeconds(3);

    /** The time in which the cluster must recover by itself from the loss of a node. */
    private static final Duration TAKEOVER = Duration.ofSeconds(90);

    private static final int REVERTED_ROWS = 300;

    /** The commands that accept no loss. A restore without a target replays all WAL of the stopped primary. */
    private static final List<String> COMMANDS = List.of(
            "switchover --yes",
            "switchover --to STANDBY --yes",
            "restart --yes",
            "restart STANDBY --yes",
            "restart PRIMARY --in-place --yes",
            "reinit STANDBY --yes",
            "reinit STANDBY --in-place --yes",
            "pause",
            "pause",
            "resume",
            "stop --yes",
            "start",
            "operations cancel reinit",
            "operations cancel restore",
            "reload",
            "backup now",
            "backup verify",
            "restore --yes",
            "settings set max_connections=1NUMBER",
            "policy set lease.duration=NUMBERs --yes",
            "member set STANDBY --maintenance on");

    /** The commands that take turns with the host faults. Their number is prime, so that each meets every fault and role. */
    private static final List<String> HOST_FAULT_COMMANDS = List.of(
            "pause",
            "switchover --yes",
            "restart --yes",
            "reinit STANDBY --yes",
            "restore --yes",
            "stop --yes",
            "switchover --to STANDBY --yes",
            "backup now",
            "policy set lease.duration=NUMBERs --yes",
            "restart STANDBY --yes",
            "reload");

    private static final List<String> FAULTS =
            List.of("PRIMARY host", "STANDBY host", "PRIMARY agent", "STANDBY agent", "PRIMARY postgres");

    /** Matches the commands in hints that accept a loss, or that do not return. */
    private static final Pattern NOT_FOLLOWED = Pattern.compile("failover|recover-quorum|restore|--watch|--follow");

    private static final Pattern EXCLUSION = Pattern.compile("member set (\\S+) --no-sync");
    private static final Pattern INTERNALS = Pattern.compile("internal error|Exception");

    private final List<TypedCommand.Result> silentCommands = new ArrayList<>();
    private final List<TypedCommand.Result> badMessages = new ArrayList<>();
    private final Map<String, Long> hintsSince = new HashMap<>();
    private final Set<String> excludedStandbys = new HashSet<>();

    /** For each host fault and role, whether each injection took effect. */
    private final Map<String, List<Boolean>> effects = new TreeMap<>();

    /** The node whose client certificate and Unix socket the operator uses. */
    private String console = "n3";

    private final HostSystems systems;
    private int survivedLosses;

    RandomOperatorIT() throws IOException {
        systems = new HostSystems(NetworkedCluster.NAMES);
    }

    @Test
    void the_hints_lead_back_to_health_after_any_two_commands_and_no_row_is_lost() throws IOException, SQLException {
        if (!RUN_TIME.isZero()) {
            UnpackedPrograms.ofThisRun().recordClasses();
        }
        try (NetworkedCluster cluster =
                NetworkedCluster.up(systems, Optional.of(new SlowFlushes()), BackupRepository.LONG_LEASE)) {
            WordTables words = WordTables.create(cluster, Optional.of(systems.tablespace()));
            enableBackups(cluster);
            // The hosts share the connection timeout, so a blocked first host would hide the others.
            InsertLoad load = InsertLoad.start(cluster.jdbcUrl() + "&loadBalanceHosts=true");
            try (load) {
                for (PrimitiveIterator.OfInt rounds = rounds().iterator(); rounds.hasNext(); ) {
                    runRound(cluster, load, words, rounds.nextInt());
                }
            } finally {
                System.out.printf("RESULT %d acknowledged rows%n", load.count());
                System.out.printf("RESULT %d predicted losses survived%n", survivedLosses);
                effects.forEach((fault, all) -> System.out.printf(
                        "RESULT %s: %d injected, %d took effect%n",
                        fault, all.size(), Collections.frequency(all, true)));
            }
            assertThat(EpochOrder.begunTooLate(load.acknowledgements().all()))
                    .as("rows that a superseded epoch acknowledged")
                    .isEmpty();
            assertThat(badMessages)
                    .as("commands with a usage error or an internal error")
                    .isEmpty();
            assertThat(silentCommands).as("commands that waited silently").isEmpty();
        }
        if (RUN_TIME.compareTo(LONG_RUN) >= 0) {
            assertThat(survivedLosses)
                    .as("nodes killed on the word of the status")
                    .isPositive();
            assertThat(effects)
                    .hasSize(2 * HostFault.values().length)
                    .allSatisfy((fault, all) ->
                            assertThat(all).as(fault + " took effect").contains(true));
        }
    }

    private static void enableBackups(NetworkedCluster cluster) throws IOException {
        Path repository =
                ServerAccount.newDirectory(cluster.node("n1").resolve("..").normalize());
        String stanza = "test-" + ProcessHandle.current().pid();
        cluster.ask("backup", "setup", "--repository=" + repository, "--stanza=" + stanza, "--keep=100");
        cluster.ask("restart", "--pending", "--yes", "--let-writes-wait");
        System.out.println(cluster.sql(cluster.awaitHealthy().primary().orElseThrow(), "SELECT version()"));
        cluster.ask("backup", "now", "--type=full");
    }

    private static IntStream rounds() {
        String only = System.getProperty("operator.only");
        if (only != null) {
            return Stream.of(only.split(",", -1)).mapToInt(Integer::parseInt);
        }
        long end = System.nanoTime() + RUN_TIME.toNanos();
        int first = Integer.getInteger("seed", 1);
        return IntStream.iterate(
                first, round -> round < first + ROUNDS || System.nanoTime() - end < 0, round -> round + 1);
    }

    private static boolean hasHostFault(int round) {
        return round >= FIRST_HOST_FAULT && round % 2 == 0;
    }

    private void runRound(NetworkedCluster cluster, InsertLoad load, WordTables words, int round) throws IOException {
        System.out.printf("round %d at %tT%n", round, System.currentTimeMillis());
        hintsSince.clear();
        if (!hasHostFault(round)) {
            disturb(cluster, Rounds.randomFor(round));
            recover(cluster, load, words, round);
            return;
        }
        try (WritableWatch watch = WritableWatch.on(
                NetworkedCluster.NAMES.stream().map(cluster::probe).toList())) {
            runHostFault(cluster, load, words, round);
            watch.assertOneAfterTheOther();
        }
    }

    private void runHostFault(NetworkedCluster cluster, InsertLoad load, WordTables words, int round)
            throws IOException {
        HostFault[] faults = HostFault.values();
        int turn = (round - FIRST_HOST_FAULT) / 2;
        HostFault fault = faults[turn % faults.length];
        Random draws = Rounds.randomFor(round);
        String primary = cluster.awaitHealthy().primary().orElseThrow();
        List<String> standbys = cluster.namesExcept(primary);
        String node = turn / faults.length % 2 == 0 ? primary : standbys.get(0);
        String command = HOST_FAULT_COMMANDS.get(turn % HOST_FAULT_COMMANDS.size());
        // A restore accepts the loss of any WAL that a dead primary has not archived, and a rebuild gives up a missing
        // volume.
        boolean losesWal = command.startsWith("restore") && fault.killsHost() && node.equals(primary);
        boolean losesVolume = command.startsWith("reinit") && fault == HostFault.MISSING_VOLUME;
        if (losesWal || losesVolume) {
            command = "restart PRIMARY --in-place --yes";
        }
        String line = draw(List.of(command), draws, primary, standbys.get(draws.nextInt(2)));
        console = standbys.get(1);
        NodeFiles files = new NodeFiles(cluster.node(node));
        int incarnation = files.raftIncarnation();
        if (fault == HostFault.REVERTED_NODE) {
            cluster.network.freeze(node);
            files.snapshot();
            cluster.network.thaw(node);
            awaitRows(cluster, load, REVERTED_ROWS);
        }
        String role = cluster.awaitHealthy().role(node);
        AgentLog log = AgentLog.of(cluster.node(node));

        TypedCommand typed = overlap(cluster, line, fault, node, draws);
        boolean isReported = isReportedDuring(typed, cluster, fault, node);
        if (fault.lasts()) {
            isReported |= repairOnceReported(cluster, load, words, fault, node, draws);
        }
        recover(cluster, load, words, round);

        boolean tookEffect =
                fault.lasts() ? isReported || fault.wasRepairedByAgent(log) : files.raftIncarnation() > incarnation;
        effects.computeIfAbsent(fault + " on a " + role, _ -> new ArrayList<>()).add(tookEffect);
    }

    /** Injects the fault shortly before or after the command starts. A killed host either reboots at once or stays off. */
    private TypedCommand overlap(NetworkedCluster cluster, String line, HostFault fault, String node, Random draws)
            throws IOException {
        boolean isFaultFirst = draws.nextInt(3) == 0;
        TypedCommand command;
        if (isFaultFirst) {
            fault.inject(cluster, systems, node);
            pauseRandomly(draws);
            command = type(cluster, line);
        } else {
            command = type(cluster, line);
            pauseRandomly(draws);
            fault.inject(cluster, systems, node);
        }
        if (draws.nextBoolean()) {
            startStoppedHosts(cluster);
        }
        pause(REPORT_VALIDITY);
        return command;
    }

    /**
     * Waits for the command, and returns true if the status has reported the fault meanwhile. A restart of the server ends
     * some faults before the command does.
     */
    private boolean isReportedDuring(TypedCommand command, NetworkedCluster cluster, HostFault fault, String node) {
        CompletableFuture<Boolean> finished =
                CompletableFuture.supplyAsync(() -> finish(command), Thread.ofPlatform()::start);
        boolean isReported = false;
        while (fault.lasts() && !isReported && !finished.isDone()) {
            isReported = fault.isReported(cluster.status(), node);
            pause(Duration.ofSeconds(1));
        }
        finished.join();
        System.out.printf("  reported during the command: %b%n", isReported);
        return isReported;
    }

    /** Follows the hints under a lasting fault, and then repairs it. Returns true if the status has reported the fault. */
    private boolean repairOnceReported(
            NetworkedCluster cluster, InsertLoad load, WordTables words, HostFault fault, String node, Random draws)
            throws IOException {
        startStoppedHosts(cluster);
        boolean isReported = followHintsUntil(cluster, DETECTION, status -> fault.isReported(status, node));
        int before = load.count();
        followHintsUntil(cluster, REPAIR_DELAY, status -> false);
        System.out.printf(
                "  reported: %b; %d rows were acknowledged from then until the repair%n",
                isReported, load.count() - before);
        killSurvivableNode(cluster, load, words, draws);
        fault.repair(cluster, systems, node);
        return isReported;
    }

    /** Kills a node whose loss the status says the cluster survives, if there is one. The application must then work without any hint. */
    private void killSurvivableNode(NetworkedCluster cluster, InsertLoad load, WordTables words, Random draws) {
        ClusterStatus status = cluster.status();
        List<String> survivable = status.survivableLosses();
        System.out.printf("  survives the loss of %s with the problems %s%n", survivable, status.problems());
        if (survivable.isEmpty()) {
            return;
        }
        // The loss of the primary tests the most, so it is preferred.
        String victim = status.primary()
                .filter(primary -> survivable.contains(primary) && draws.nextBoolean())
                .orElseGet(() -> survivable.get(draws.nextInt(survivable.size())));
        crash(cluster, victim, "host");
        words.assertUsableWithin(TAKEOVER);
        awaitRows(cluster, load, 1);
        System.out.printf(
                "  %tT survived the loss of %s, a %s; the primary is %s%n",
                System.currentTimeMillis(),
                victim,
                status.role(victim),
                cluster.status().primary().orElse("unknown"));
        survivedLosses++;
        startStoppedHosts(cluster);
    }

    private static void pauseRandomly(Random draws) {
        pause(Rounds.randomDuration(draws, Duration.ZERO, Duration.ofSeconds(4)));
    }

    private static void pause(Duration time) {
        long end = System.nanoTime() + time.toNanos();
        while (System.nanoTime() - end < 0) {
            LockSupport.parkNanos(end - System.nanoTime());
        }
    }

    private void disturb(NetworkedCluster cluster, Random draws) throws IOException {
        String primary = cluster.awaitHealthy().primary().orElseThrow();
        String standby = cluster.namesExcept(primary).get(draws.nextInt(2));
        TypedCommand first = type(cluster, draw(COMMANDS, draws, primary, standby));
        pauseRandomly(draws);
        int choice = draws.nextInt(6);
        if (choice == 0) {
            System.out.println("  interrupt");
            first.interrupt();
        } else if (choice <= 2) {
            String[] fault = draw(FAULTS, draws, primary, standby).split(" ", -1);
            crash(cluster, fault[0], fault[1]);
        } else {
            finish(type(cluster, draw(COMMANDS, draws, primary, standby)));
        }
        finish(first);
    }

    private static void crash(NetworkedCluster cluster, String node, String part) {
        System.out.printf("  %tT crash of %s: %s%n", System.currentTimeMillis(), node, part);
        if (part.equals("host")) {
            cluster.network.kill(node);
            return;
        }
        // The first command may have just stopped the process, which is no error here.
        Path pidFile = cluster.node(node).resolve(part.equals("agent") ? "agent.pid" : "data/postmaster.pid");
        System.out.println("  "
                + cluster.shell(node, "kill -s KILL $(head -n 1 " + pidFile + ") && echo killed || echo not running"));
    }

    private static String draw(List<String> choices, Random draws, String primary, String standby) {
        return choices.get(draws.nextInt(choices.size()))
                .replace("PRIMARY", primary)
                .replace("STANDBY", standby)
                .replace("NUMBER", Integer.toString(12 + draws.nextInt(7)));
    }

    private void recover(NetworkedCluster cluster, InsertLoad load, WordTables words, int round) throws IOException {
        // A lost host stays off at first, so that the operator also follows the hints for a cluster without a primary.
        followHintsUntil(
                cluster,
                HOST_ABSENCE,
                status -> status.primary()
                        .map(status::state)
                        .filter("running"::equals)
                        .isPresent());
        startStoppedHosts(cluster);
        awaitNoProblem(cluster, round);
        assertRowsOnAllNodes(cluster, load, round);
        words.assertUsableWithin(RECOVERY_TIMEOUT);
        // The first healthy status may have contained the last report of a killed process.
        awaitNoProblem(cluster, round);
    }

    private static void startStoppedHosts(NetworkedCluster cluster) {
        for (String node : NetworkedCluster.NAMES) {
            if (cluster.network.pids(node).isEmpty()) {
                System.out.printf("  %tT start of %s%n", System.currentTimeMillis(), node);
                cluster.start(node);
            }
        }
    }

    private void awaitNoProblem(NetworkedCluster cluster, int round) {
        cluster.awaitThat("the hints lead to a healthy cluster in round " + round, RECOVERY_TIMEOUT, () -> {
            // The manual's page on degraded nodes ends with this command.
            for (String node : List.copyOf(excludedStandbys)) {
                if (finish(type(cluster, "member set " + node + " --sync"))) {
                    excludedStandbys.remove(node);
                }
            }
            ClusterStatus status = followHints(cluster);
            return status.isHealthy(2)
                    && status.problems().isEmpty()
                    && status.json().path("operations").isEmpty();
        });
    }

    /** Follows the hints for at most the given time, and returns true as soon as the condition holds. */
    private boolean followHintsUntil(NetworkedCluster cluster, Duration limit, Predicate<ClusterStatus> condition)
            throws IOException {
        long end = System.nanoTime() + limit.toNanos();
        while (!condition.test(followHints(cluster))) {
            if (System.nanoTime() - end > 0) {
                return false;
            }
            pause(Duration.ofMillis(500));
        }
        return true;
    }

    /** Reads the status, and runs the first command that a hint has named for long enough. */
    private ClusterStatus followHints(NetworkedCluster cluster) throws IOException {
        ClusterStatus status = cluster.status();
        List<String> named = new ArrayList<>();
        for (JsonNode problem : status.json().path("problems")) {
            // The command for a missing volume gives it up. The operator mounts it instead.
            if (!problem.path("code").asText().equals(ProblemCode.VOLUME_MISSING.id())) {
                problem.path("commands").forEach(command -> named.add(command.asText()));
            }
        }
        named.removeIf(command -> !command.startsWith("clusterctl ")
                || NOT_FOLLOWED.matcher(command).find());
        hintsSince.keySet().retainAll(named);
        long now = System.nanoTime();
        named.forEach(command -> hintsSince.putIfAbsent(command, now));
        // A command that has just run goes to the end of the queue, so that every hint gets its turn.
        String oldest = hintsSince.entrySet().stream()
                .filter(hint -> now - hint.getValue() > HINT_DELAY.toNanos())
                .min(Map.Entry.comparingByValue())
                .map(Map.Entry::getKey)
                .orElse(null);
        if (oldest != null) {
            System.out.println("  problems: " + status.problems());
            finish(type(cluster, confirmed(cluster, oldest.substring("clusterctl ".length()))));
            hintsSince.remove(oldest);
            Matcher exclusion = EXCLUSION.matcher(oldest);
            if (exclusion.find()) {
                excludedStandbys.add(exclusion.group(1));
            }
        }
        return status;
    }

    /** Adds the option with which a script answers the command's prompt. */
    private static String confirmed(NetworkedCluster cluster, String line) {
        String help = cluster.clusterctl((line + " --help").split(" ", -1)).stdout();
        if (line.startsWith("declare-down ")) {
            return line + " --confirm " + line.split(" ", -1)[1];
        }
        return help.contains("--yes") && !line.contains("--yes") ? line + " --yes" : line;
    }

    private TypedCommand type(NetworkedCluster cluster, String line) throws IOException {
        System.out.printf("  %tT clusterctl %s%n", System.currentTimeMillis(), line);
        return new TypedCommand(cluster, console, line);
    }

    /** Waits for the command, records any bad output, and returns true if the command has succeeded. */
    private boolean finish(TypedCommand command) {
        TypedCommand.Result result = command.finish(PATIENCE);
        System.out.printf(
                "  %s exited with %d; longest silence %d ms%n%s",
                result.line(), result.exitCode(), result.longestSilence().toMillis(), result.output());
        if (result.exitCode() == 2 || INTERNALS.matcher(result.output()).find()) {
            badMessages.add(result);
        }
        if (result.longestSilence().compareTo(MAX_SILENCE) > 0) {
            silentCommands.add(result);
        }
        return result.exitCode() == 0;
    }

    private static void awaitRows(NetworkedCluster cluster, InsertLoad load, int rows) {
        int wanted = load.count() + rows;
        Waiting.until(
                "the client writes",
                RECOVERY_TIMEOUT,
                () -> load.count() >= wanted,
                () -> load.lastFailure() + "\n" + cluster.describe());
    }

    private static void assertRowsOnAllNodes(NetworkedCluster cluster, InsertLoad load, int round) {
        awaitRows(cluster, load, 1);
        Set<Long> missing = new HashSet<>();
        for (String node : NetworkedCluster.NAMES) {
            missing.addAll(load.acknowledgements().ids());
            try (ServerProbe probe = cluster.probe(node)) {
                Waiting.until(
                        node + " has every acknowledged row after round " + round,
                        RECOVERY_TIMEOUT,
                        () -> {
                            try {
                                missing.removeAll(probe.ids(load.table()));
                            } catch (SQLException e) {
                                System.out.println("  could not read the rows on " + node + ": " + e.getMessage());
                            }
                            return missing.isEmpty();
                        },
                        () -> missing.size() + " rows are missing\n" + cluster.describe());
            }
        }
    }
}
