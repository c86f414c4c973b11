package io.quorate.client.pool;

import io.quorate.client.PrimaryWatch;
import io.quorate.proto.v1.PoolReport;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;

/**
 * Receives updates from the agents, controls one PgBouncer accordingly, and reports to the agents when it is paused.
 * Everything runs on the calling thread.
 */
public final class Follower {
    private static final Duration TURN = Duration.ofMillis(250);

    private final PoolReport self;
    private final Steering steering;
    private final LatestPrimary latest = new LatestPrimary(System::nanoTime);
    private final Consumer<String> say;

    /**
     * Creates a follower for one PgBouncer.
     *
     * @param name the name of this host, for messages
     * @param say receives one log line for each event; nothing is logged while the cluster is unchanged
     */
    public Follower(String name, Path socket, DatabasesFile file, Limits limits, Consumer<String> say) {
        this.self = PoolReport.newBuilder()
                .setName(name)
                .setDrainMs(limits.drain().toMillis())
                .build();
        this.steering = new Steering(new PgBouncer(socket, file, say), limits.pause(), System::nanoTime, say);
        this.say = say;
    }

    /**
     * The time limits for a switchover.
     *
     * @param drain how long a switchover waits for the pool's transactions to finish
     * @param pause the longest time that the pool stays paused, even if the switchover has not finished
     */
    public record Limits(Duration drain, Duration pause) {}

    /**
     * Runs until it is asked to stop, or until PgBouncer or every agent refuses it. The pool is resumed in every case.
     *
     * @return the reason for the refusal; empty if it was asked to stop
     */
    public Optional<String> run(PrimaryWatch agents, BooleanSupplier isToEnd) throws InterruptedException {
        try {
            while (!isToEnd.getAsBoolean() && agents.refusal().isEmpty()) {
                steering.step(latest.get());
                agents.report(self.toBuilder().mergeFrom(steering.answer()).build());
                boolean isUrgent = steering.isDraining() && !steering.isFailing();
                agents.next(isUrgent ? Duration.ZERO : TURN).forEach(latest::hear);
            }
            return agents.refusal();
        } catch (ConsoleRefusal e) {
            return Optional.of(String.valueOf(e.getMessage()));
        } finally {
            letGo();
        }
    }

    private void letGo() {
        try {
            steering.letGo();
        } catch (IOException e) {
            say.accept("could not resume PgBouncer; the resume guard will try again: " + e.getMessage());
        }
    }
}
