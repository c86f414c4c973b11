package io.quorate.chaos.nemesis;

import io.quorate.chaos.check.Commits;
import io.quorate.chaos.lab.Host;
import io.quorate.chaos.lab.InfrastructureException;
import io.quorate.chaos.lab.Shape;
import io.quorate.chaos.workload.ComputingSessions;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.locks.LockSupport;

/**
 * Restricts the primary's host to one processor and fills its connections with CPU-bound sessions. If the primary is
 * replaced, the fault measures when those sessions were killed, and reports a violation if that was after the new
 * primary's first commit.
 *
 * @param then a second fault, which is injected while the load runs
 */
record Overloaded(Optional<Nemesis> then) implements Nemesis {
    /** Lets every session receive its statement, and covers some renewals of the lease. */
    private static final Duration WARM_UP = Duration.ofSeconds(3);

    @Override
    public String name() {
        return "the primary is overloaded"
                + then.map(fault -> ", then " + fault.name()).orElse("");
    }

    @Override
    public boolean keepsMajority() {
        return true;
    }

    @Override
    public Injection inject(Scene scene) {
        Load load = new Load(scene);
        try {
            load.start();
            Optional<Injection> second = then.map(fault -> fault.inject(scene));
            return new Injection(
                    List.of(scene.primary()),
                    () -> second.map(fault -> load.evidence()
                                    .flatMap(own -> fault.evidence().get().map(other -> own + "; " + other)))
                            .orElseGet(load::evidence),
                    () -> {
                        load.stop();
                        second.ifPresent(fault -> fault.heal().run());
                    },
                    load::violations);
        } catch (RuntimeException | Error e) {
            load.stop();
            throw e;
        }
    }

    /** Holds the sessions of one injection and what was measured about them. */
    private static final class Load {
        private final Scene scene;
        private final Host host;
        private final int count;
        private final ComputingSessions sessions;
        private final List<ProcessHandle> backends;
        private final KillWatch watch;
        private final List<String> violations = new ArrayList<>();
        private long runnable;

        private Load(Scene scene) {
            this.scene = scene;
            this.host = scene.primaryHost();
            this.count = scene.lab().shape().spareConnections();
            this.sessions = ComputingSessions.open(host, scene.lab().applicationPassword(), count);
            this.backends = host.processes().find(sessions.backends());
            this.watch = new KillWatch(host.processes(), backends, scene.recorder()::now);
        }

        private void start() {
            if (backends.size() != count) {
                throw new InfrastructureException(
                        "found " + backends.size() + " of " + count + " backends on " + host.name());
            }
            host.resources().useOneProcessor();
            watch.start();
            sessions.compute();
            LockSupport.parkNanos(WARM_UP.toNanos());
            runnable = backends.stream().filter(Load::isRunnable).count();
        }

        /**
         * Returns true if the backend is runnable. CPU time is no evidence, because the kernel reports it in units of
         * 10 ms, and each of 1,000 sessions gets less in that time.
         */
        private static boolean isRunnable(ProcessHandle backend) {
            try {
                String stat = Files.readString(Path.of("/proc", Long.toString(backend.pid()), "stat"));
                return stat.startsWith(") R", stat.lastIndexOf(')'));
            } catch (IOException exited) {
                return false;
            }
        }

        /** Ends the measurement, before the fault is healed and terminates the remaining sessions itself. */
        private Optional<String> evidence() {
            // Once the lease has expired, the fault lasts until the new primary commits, so that there is a commit to
            // compare with.
            Evidence.await(() -> !watch.hasLeaseExpired() || firstCommit().isPresent());
            KillTiming timing = watch.stop(firstCommit());
            Shape shape = scene.lab().shape();
            if (timing.isLate() && !shape.isEager()) {
                violations.add(host.name() + " was fenced late: " + timing.text());
            }
            return Evidence.when(
                    runnable > count / 2,
                    "%d of %d sessions on %s were runnable after %d s; %s"
                            .formatted(runnable, count, host.name(), WARM_UP.toSeconds(), timing.text()));
        }

        private Optional<Long> firstCommit() {
            return new Commits(scene.recorder().history())
                    .firstAfter(scene.epoch())
                    .map(commit -> commit.last().time());
        }

        private List<String> violations() {
            return List.copyOf(violations);
        }

        private void stop() {
            watch.cancel();
            // SIGTERM ends a session without a crash of the server.
            backends.forEach(ProcessHandle::destroy);
            sessions.close();
            host.resources().restore();
        }
    }
}
