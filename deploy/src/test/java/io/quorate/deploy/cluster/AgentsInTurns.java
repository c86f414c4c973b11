package io.quorate.deploy.cluster;

import static org.assertj.core.api.Assertions.assertThat;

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
    interface Figure {
        double take() throws IOException;
    }

    /** Takes the given number of measurement pairs. Every second pair starts with the measurement without agents. */
    Pairs pairs(int count, Figure figure) throws IOException {
        Pairs pairs = new Pairs();
        for (int i = 0; i < count; i++) {
            if (i % 2 == 0) {
                double with = settled(figure);
                pairs.add(with, without(figure));
            } else {
                double without = without(figure);
                pairs.add(settled(figure), without);
            }
        }
        return pairs;
    }

    private double without(Figure figure) throws IOException {
        String waitedFor = waitedFor();
        try (SleepingAgents sleeping = SleepingAgents.of(cluster, primary)) {
            double measured = settled(figure);
            assertThat(waitedFor())
                    .as("what commits wait for without " + sleeping)
                    .isEqualTo(waitedFor);
            return measured;
        }
    }

    private double settled(Figure figure) throws IOException {
        cluster.succeed("psql", primary, "-qc", "CHECKPOINT");
        load.throughput(settle);
        return figure.take();
    }

    private String waitedFor() {
        return cluster.succeed("psql", primary, "-Atc", "SHOW synchronous_standby_names")
                .stdout();
    }
}
