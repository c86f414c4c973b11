package io.quorate.client.pool;

import io.quorate.client.PrimaryWatch;
import io.quorate.common.status.PoolConditions;
import io.quorate.proto.v1.PoolReport;
import io.quorate.proto.v1.PrimaryNews;
import java.io.IOException;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;

/**
 * Receives updates from the agents, controls one PgBouncer accordingly, and reports to the agents when it is paused
 * and whether it reaches the primary. Everything but that check runs on the calling thread.
 */
public final class PoolFollower {
    private static final Duration POLL_INTERVAL = Duration.ofMillis(250);

    private final PoolReport self;
    private final PoolController controller;
    private final PoolProbe probe;
    private final LatestPrimary latest = new LatestPrimary(System::nanoTime);
    private final Consumer<String> log;

    /**
     * Creates a follower for one PgBouncer.
     *
     * @param name the name of this host, for messages
     * @param log receives one log line for each event; nothing is logged while the cluster is unchanged
     */
    public PoolFollower(String name, Path socket, DatabasesFile file, Limits limits, Consumer<String> log) {
        this.self = PoolReport.newBuilder()
                .setName(name)
                .setInstance(new SecureRandom().nextLong())
                .setDrainMs(limits.drain().toMillis())
                .build();
        this.controller = new PoolController(new PgBouncer(socket, file, log), limits.pause(), System::nanoTime, log);
        this.probe = new PoolProbe(socket);
        this.log = log;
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
     * @param listener also receives every update
     * @return the reason for the refusal; empty if it was asked to stop
     */
    public Optional<String> run(PrimaryWatch agents, Consumer<PrimaryNews> listener, BooleanSupplier shouldStop)
            throws InterruptedException {
        ExecutorService checks = Executors.newSingleThreadExecutor(task -> {
            Thread thread = new Thread(task, "pool-check");
            thread.setDaemon(true);
            return thread;
        });
        PoolMonitor monitor = new PoolMonitor(
                target -> CompletableFuture.supplyAsync(() -> probe.check(target), checks), System::nanoTime, log);
        try {
            while (!shouldStop.getAsBoolean() && agents.refusal().isEmpty()) {
                controller.step(latest.get());
                Optional<PoolProbe.Target> target = latest.confirmed().flatMap(controller::target);
                agents.report(self.toBuilder()
                        .mergeFrom(controller.report())
                        .setCondition(PoolConditions.toProto(monitor.step(target)))
                        .setEpoch(target.map(PoolProbe.Target::epoch).orElse(0L))
                        .build());
                boolean isUrgent = controller.isDraining() && !controller.isFailing();
                agents.next(isUrgent ? Duration.ZERO : POLL_INTERVAL).forEach(listener.andThen(latest::update));
            }
            return agents.refusal();
        } catch (ConsoleRefusal e) {
            return Optional.of(String.valueOf(e.getMessage()));
        } finally {
            checks.shutdown();
            resumeOnExit();
        }
    }

    private void resumeOnExit() {
        try {
            controller.resumeOnExit();
        } catch (IOException e) {
            log.accept("could not resume PgBouncer; the resume guard will try again: " + e.getMessage());
        }
    }
}
