package io.quorate.chaos.nemesis;

import io.quorate.chaos.lab.Host.ProcessGroup;
import io.quorate.chaos.lab.Lab;
import io.quorate.proto.v1.ClusterStatus;
import java.time.Duration;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;

/**
 * Kills a backend of the current primary every few seconds, like a query that crashes on every node. It reports a
 * violation if a node is cloned meanwhile.
 */
record BackendsCrash() implements Nemesis {
    private static final Duration MIN_PAUSE = Duration.ofSeconds(2);
    private static final Duration MAX_PAUSE = Duration.ofSeconds(6);

    @Override
    public String name() {
        return "the primary's backends crash repeatedly";
    }

    @Override
    public boolean keepsMajority() {
        return true;
    }

    @Override
    public Injection inject(Scene scene) {
        Lab lab = scene.lab();
        long clonesBefore = lab.clones();
        Crashes crashes = new Crashes(lab, scene.random().split());
        crashes.crash(scene.primary());
        CompletableFuture<Void> repeating =
                CompletableFuture.runAsync(crashes::repeat, task -> new Thread(task, "backend-crashes").start());
        return new Injection(
                List.of(),
                () -> Evidence.when(!crashes.hosts.isEmpty(), "SIGKILL to one backend each on " + crashes.hosts),
                () -> {
                    crashes.end.countDown();
                    repeating.join();
                },
                () -> lab.clones() > clonesBefore
                        ? List.of("a node was cloned after backend crashes on " + crashes.hosts)
                        : List.of());
    }

    /** Holds the state of one injection. */
    private static final class Crashes {
        private final Lab lab;
        private final SplittableRandom random;
        private final CountDownLatch end = new CountDownLatch(1);
        private final List<String> hosts = new CopyOnWriteArrayList<>();

        private Crashes(Lab lab, SplittableRandom random) {
            this.lab = lab;
            this.random = random;
        }

        private void repeat() {
            try {
                while (!end.await(random.nextLong(MIN_PAUSE.toMillis(), MAX_PAUSE.toMillis()), TimeUnit.MILLISECONDS)) {
                    lab.status()
                            .map(ClusterStatus::getPrimary)
                            .filter(name -> !name.isEmpty())
                            .ifPresent(this::crash);
                }
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
            }
        }

        private void crash(String host) {
            if (!lab.host(host).signal(ProcessGroup.BACKEND, "KILL").isEmpty()) {
                hosts.add(host);
            }
        }
    }
}
