package io.quorate.agent.simulation;

import static java.nio.file.StandardOpenOption.APPEND;
import static java.nio.file.StandardOpenOption.CREATE;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;
import org.junit.jupiter.api.extension.ExtendWith;

/**
 * Executes many simulation runs over hours, and can be resumed. {@code -Dsimulation.record=FILE} records each block of
 * up to 1000 seeds, and the next invocation continues after the last block recorded for this commit.
 * {@code -Dsimulation.minutes=M} sets the time limit, and {@code -Dsimulation.seed=S} sets the first seed of the first
 * invocation. With {@code -Dsimulation.eager=true} the clusters use eager failover, and {@code -Dsimulation.restarts=true}
 * adds restarts of the primary; record each combination in a separate file.
 */
@ExtendWith(SuppressAgentLogs.class)
@EnabledIfSystemProperty(named = "simulation.record", matches = ".+")
@Tag("simulation")
@Tag("ranges")
@Tag("slow")
class SimulationRangesIT {
    private static final int CHUNK = 1000;
    private static final Path RECORD = Path.of(System.getProperty("simulation.record", ""));
    private static final Duration TIME = Duration.ofMinutes(Integer.getInteger("simulation.minutes", 10));

    private final String commit = Seeds.commit();

    @Test
    void no_invariant_is_violated_in_a_soak_test() throws IOException {
        long end = System.nanoTime() + TIME.toNanos();
        List<String> violations = new ArrayList<>();
        for (long first = next(); System.nanoTime() < end; first += CHUNK) {
            run(first, end, violations);
        }
        if (!violations.isEmpty()) {
            throw new AssertionError(String.join("\n\n", violations));
        }
    }

    private static Parts parts() {
        boolean isEager = Boolean.getBoolean("simulation.eager");
        if (Boolean.getBoolean("simulation.restarts")) {
            return isEager ? Parts.RESTARTS_EAGER : Parts.upgraded(Parts.RESTARTS);
        }
        return isEager ? Parts.EAGER : Parts.upgraded(Parts.REAL);
    }

    private long next() throws IOException {
        long next = Seeds.first(0);
        if (Files.exists(RECORD)) {
            for (String line : Files.readAllLines(RECORD)) {
                String[] fields = line.split("\t", -1);
                if (fields[0].equals(commit)) {
                    next = Long.parseLong(fields[1]) + Long.parseLong(fields[2]);
                }
            }
        }
        return next;
    }

    private void run(long first, long end, List<String> violations) throws IOException {
        long begun = System.nanoTime();
        List<Long> failedSeeds = new ArrayList<>();
        long seed = first;
        for (; seed < first + CHUNK && System.nanoTime() < end; seed++) {
            try {
                new SimulationRuns(parts()).run(seed, 1);
            } catch (AssertionError violation) {
                failedSeeds.add(seed);
                violations.add(String.valueOf(violation.getMessage()));
                System.out.println(violation.getMessage());
            }
        }
        double seconds = (System.nanoTime() - begun) / 1e9;
        List<Object> fields = List.of(commit, first, seed - first, seconds, failedSeeds);
        String line = String.format(Locale.ROOT, "%s\t%d\t%d\t%.1f\t%s%n", fields.toArray());
        Files.writeString(RECORD, line, CREATE, APPEND);
        System.out.println((seed - first) + " runs from seed " + first + "; failed seeds: " + failedSeeds);
    }
}
