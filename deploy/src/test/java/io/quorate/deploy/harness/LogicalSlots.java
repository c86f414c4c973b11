package io.quorate.deploy.harness;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/** The logical replication slots of a cluster, as {@code clusterctl} reports them. */
public record LogicalSlots(LocalCluster cluster) {
    public static final int SWITCHOVERS = Integer.getInteger("logical.switchovers", 4);

    /** Returns true if the servers run PostgreSQL 17 or later. */
    public static boolean hasFailoverSlots() {
        String postgres = LocalCluster.postgresPrograms().resolve("postgres").toString();
        String version = ProgramRun.of(Map.of(), Subscriber.TIMEOUT, List.of(postgres, "--version"))
                .checkedOutput();
        return Integer.parseInt(version.replaceFirst("\\D*(\\d+).*", "$1")) >= 17;
    }

    /** Waits until {@code slot list} reports the given state for all the given slots. */
    public void await(String state, String... names) {
        Waiting.until(
                List.of(names) + " are " + state,
                Subscriber.TIMEOUT,
                () -> namesIn(state).containsAll(List.of(names)),
                () -> list().output() + cluster.describe());
    }

    /** Returns the names of the slots that {@code slot list} currently reports in the given state. */
    public List<String> namesIn(String state) {
        return list().json()
                .path("slots")
                .valueStream()
                .filter(slot -> slot.path("state").asText().equals(state))
                .map(slot -> slot.path("name").asText())
                .toList();
    }

    private ProgramRun list() {
        return cluster.run("clusterctl", "-o", "json", "slot", "list");
    }

    /** Runs switchovers without a break, so that only the command itself can wait for the copies of the slots. */
    public void switchOver(int count, String... options) {
        for (int number = 1; number <= count; number++) {
            long start = System.nanoTime();
            cluster.succeed(
                    "clusterctl",
                    Stream.concat(Stream.of("switchover", "--yes"), Stream.of(options))
                            .toArray(String[]::new));
            System.out.printf(
                    "switchover %d of %d: %d ms%n",
                    number, count, Duration.ofNanos(System.nanoTime() - start).toMillis());
        }
    }
}
