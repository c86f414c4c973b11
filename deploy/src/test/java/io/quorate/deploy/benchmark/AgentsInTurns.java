package io.quorate.deploy.benchmark;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.deploy.harness.LocalCluster;
import io.quorate.deploy.harness.PairedMeasurements;
import io.quorate.deploy.harness.Pgbench;
import java.io.IOException;
import java.time.Duration;

/**
 * Measures the servers of one cluster alternately with and without their agents.
 *
 * @param primary the primary, which does not change
 * @param settle how long the load runs before each measurement, because resumed agents have a backlog of calls
 */
record AgentsInTurns(LocalCluster cluster, String primary, Pgbench load, Duration settle) {
    /** A measurement. */
    interface Measurement {
        double take() throws IOException;
    }

    /** Takes the given number of measurement pairs. Every second pair starts with the measurement without agents. */
    PairedMeasurements pairs(int count, Measurement measurement) throws IOException {
        PairedMeasurements pairs = new PairedMeasurements();
        for (int i = 0; i < count; i++) {
            if (i % 2 == 0) {
                double with = settled(measurement);
                pairs.add(with, without(measurement));
            } else {
                double without = without(measurement);
                pairs.add(settled(measurement), without);
            }
        }
        return pairs;
    }

    private double without(Measurement measurement) throws IOException {
        String waitedFor = waitedFor();
        try (FrozenAgents sleeping = FrozenAgents.of(cluster, primary)) {
            double measured = settled(measurement);
            assertThat(waitedFor())
                    .as("what commits wait for without " + sleeping)
                    .isEqualTo(waitedFor);
            return measured;
        }
    }

    private double settled(Measurement measurement) throws IOException {
        cluster.succeed("psql", primary, "-qc", "CHECKPOINT");
        load.throughput(settle);
        return measurement.take();
    }

    private String waitedFor() {
        return cluster.succeed("psql", primary, "-Atc", "SHOW synchronous_standby_names")
                .stdout();
    }
}
