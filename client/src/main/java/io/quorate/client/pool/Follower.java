package io.quorate.client.pool;

import io.quorate.client.PrimaryWatch;
import io.quorate.proto.v1.PoolReport;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;

/** Hears the agents, steers one PgBouncer, and tells the agents when it is paused; all on the thread of its caller. */
public final class Follower {
    private static final Duration TURN = Duration.ofMillis(250);

    private final PoolReport self;
    private final Steering steering;
    private final LatestPrimary latest = new LatestPrimary(System::nanoTime);
    private final Consumer<String> say;

    /**
     * @param name of this host, for people
     * @param say gets a line for each thing that happens; a quiet cluster has none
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
     * @param drain how long a switchover waits for the pool's transactions
     * @param pause how long the pool's clients wait, whatever becomes of the switchover
     */
    public record Limits(Duration drain, Duration pause) {}

    /**
     * Follows until it is told to end, or is refused by PgBouncer or by every agent. However it ends, the pool is resumed.
     *
     * @return the refusal; empty when it was told to end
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
            say.accept("could not resume, its guard tries again: " + e.getMessage());
        }
    }
}
