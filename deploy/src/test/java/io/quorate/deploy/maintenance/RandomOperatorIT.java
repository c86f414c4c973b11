package io.quorate.deploy.maintenance;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.quorate.deploy.harness.BackupRepository;
import io.quorate.deploy.harness.ClusterStatus;
import io.quorate.deploy.harness.EpochOrder;
import io.quorate.deploy.harness.InsertLoad;
import io.quorate.deploy.harness.LocalCluster;
import io.quorate.deploy.harness.Rounds;
import io.quorate.deploy.harness.ServerProbe;
import io.quorate.deploy.harness.Waiting;
import java.io.IOException;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.locks.LockSupport;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Acts as an operator under stress. Each round overlaps a command with a second command, a fault or an interrupt, while
 * a client inserts rows. The operator may then only start stopped hosts and run the commands that the hints of the status
 * name. The cluster must become healthy, with every acknowledged row on all nodes.
 *
 * <p>A round's number seeds its choices. {@code -Dseed=N} selects the first round, and {@code -Doperator.minutes=N}
 * continues for that time.
 */
@Tag("maintenance")
@Tag("operator")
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

    private static final List<String> FAULTS = List.of(
            "PRIMARY host", "STANDBY host", "PRIMARY agent --restart", "STANDBY agent --restart", "PRIMARY postgres");

    /** Matches the commands in hints that accept a loss, or that do not return. */
    private static final Pattern NOT_FOLLOWED = Pattern.compile("failover|recover-quorum|restore|--watch|--follow");

    private static final Pattern INTERNALS = Pattern.compile("internal error|Exception");

    private final List<TypedCommand.Result> silentCommands = new ArrayList<>();
    private final List<TypedCommand.Result> badMessages = new ArrayList<>();
    private final Map<String, Long> hintsSince = new HashMap<>();

    @Test
    void the_hints_lead_back_to_health_after_any_two_commands_and_no_row_is_lost() throws IOException, SQLException {
        try (LocalCluster cluster = LocalCluster.up(3, BackupRepository.LONG_LEASE);
                BackupRepository backups = new BackupRepository(cluster)) {
            backups.turnOn();
            InsertLoad load = InsertLoad.start(cluster.jdbcUrl());
            try (load) {
                long end = System.nanoTime() + RUN_TIME.toNanos();
                int first = Integer.getInteger("seed", 1);
                for (int round = first; round < first + ROUNDS || System.nanoTime() - end < 0; round++) {
                    System.out.printf("round %d%n", round);
                    disturb(cluster, Rounds.randomFor(round));
                    recover(cluster, round);
                    assertRowsOnAllNodes(cluster, load, round);
                }
            }
            assertThat(EpochOrder.begunTooLate(load.acknowledgements().all()))
                    .as("rows that a superseded epoch acknowledged")
                    .isEmpty();
            assertThat(badMessages)
                    .as("commands with a usage error or an internal error")
                    .isEmpty();
            assertThat(silentCommands).as("commands that waited silently").isEmpty();
        }
    }

    private void disturb(LocalCluster cluster, Random draws) throws IOException {
        String primary = cluster.awaitHealthy(RECOVERY_TIMEOUT).primary().orElseThrow();
        String standby = cluster.dataNamesExcept(primary).get(draws.nextInt(2));
        TypedCommand first = type(cluster, draw(COMMANDS, draws, primary, standby));
        LockSupport.parkNanos(Rounds.randomDuration(draws, Duration.ZERO, Duration.ofSeconds(4))
                .toNanos());
        int choice = draws.nextInt(6);
        if (choice == 0) {
            System.out.println("  interrupt");
            first.interrupt();
        } else if (choice <= 2) {
            // The script fails if the first command has just stopped the process, which is no error here.
            String[] fault = draw(FAULTS, draws, primary, standby).split(" ", -1);
            System.out.println(
                    "  " + cluster.run("crash", fault).output().strip().replace('\n', ' '));
        } else {
            finish(type(cluster, draw(COMMANDS, draws, primary, standby)));
        }
        finish(first);
    }

    private static String draw(List<String> choices, Random draws, String primary, String standby) {
        return choices.get(draws.nextInt(choices.size()))
                .replace("PRIMARY", primary)
                .replace("STANDBY", standby)
                .replace("NUMBER", Integer.toString(12 + draws.nextInt(7)));
    }

    private void recover(LocalCluster cluster, int round) {
        hintsSince.clear();
        // A lost host stays off at first, so that the operator also follows the hints for a cluster without a primary.
        long hostReturns = System.nanoTime() + HOST_ABSENCE.toNanos();
        cluster.awaitThat("the hints can be followed in round " + round, RECOVERY_TIMEOUT, () -> {
            ClusterStatus status = followHints(cluster);
            return status.primary().map(status::state).filter("running"::equals).isPresent()
                    || System.nanoTime() - hostReturns > 0;
        });
        cluster.names().forEach(cluster::start);
        cluster.awaitThat("the hints lead to a healthy cluster in round " + round, RECOVERY_TIMEOUT, () -> {
            ClusterStatus status = followHints(cluster);
            return status.isHealthy(2)
                    && status.problems().isEmpty()
                    && status.json().path("operations").isEmpty();
        });
    }

    /** Reads the status, and runs the first command that a hint has named for long enough. */
    private ClusterStatus followHints(LocalCluster cluster) throws IOException {
        ClusterStatus status = cluster.status();
        List<String> named = new ArrayList<>();
        for (JsonNode problem : status.json().path("problems")) {
            problem.path("commands").forEach(command -> named.add(command.asText()));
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
        }
        return status;
    }

    /** Adds the option with which a script answers the command's prompt. */
    private static String confirmed(LocalCluster cluster, String line) {
        String help =
                cluster.run("clusterctl", (line + " --help").split(" ", -1)).stdout();
        if (line.startsWith("declare-down ")) {
            return line + " --confirm " + line.split(" ", -1)[1];
        }
        return help.contains("--yes") && !line.contains("--yes") ? line + " --yes" : line;
    }

    private static TypedCommand type(LocalCluster cluster, String line) throws IOException {
        System.out.printf("  %tT clusterctl %s%n", System.currentTimeMillis(), line);
        return new TypedCommand(cluster, line);
    }

    private void finish(TypedCommand command) {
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
    }

    private static void assertRowsOnAllNodes(LocalCluster cluster, InsertLoad load, int round) {
        int before = load.count();
        cluster.awaitThat("the client writes after round " + round, RECOVERY_TIMEOUT, () -> load.count() > before);
        Set<Long> missing = new HashSet<>();
        for (String node : cluster.names()) {
            missing.addAll(load.acknowledgements().ids());
            try (ServerProbe probe = cluster.probe(node)) {
                Waiting.until(
                        node + " has every acknowledged row after round " + round,
                        RECOVERY_TIMEOUT,
                        () -> {
                            missing.removeAll(probe.ids(load.table()));
                            return missing.isEmpty();
                        },
                        () -> missing.size() + " rows are missing\n" + cluster.describe());
            }
        }
    }
}
