package io.quorate.deploy.failover;

import io.quorate.deploy.harness.LocalCluster;
import io.quorate.deploy.harness.NodeProcesses;
import io.quorate.deploy.harness.Rounds;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.locks.LockSupport;

/**
 * Kills, freezes and restores standbys at random, with one thread per standby. A fault whose target process does not
 * exist is skipped.
 */
final class StandbyFaults implements AutoCloseable {
    private static final int FAULTS_PER_NODE = 2;
    private static final Duration MAX_TIME_BETWEEN_FAULTS = Duration.ofSeconds(3);

    /**
     * The longest fault. A dead standby is removed from the synchronous standbys after 2 s and a frozen one after 5 s,
     * so some faults end before the removal and some after it.
     */
    private static final Duration MAX_FAULT_DURATION = Duration.ofSeconds(8);

    private static final Duration JOIN_TIMEOUT = Duration.ofMinutes(2);

    private final LocalCluster cluster;
    private final long begun = System.nanoTime();
    private final List<String> actions = Collections.synchronizedList(new ArrayList<>());
    private final List<Thread> threads = new ArrayList<>();
    private volatile boolean isClosed;

    private enum Fault {
        POSTGRES_KILLED,
        AGENT_KILLED,
        HOST_KILLED,
        AGENT_FROZEN,
        HOST_FROZEN,
        RECEIVER_STOPPED
    }

    private StandbyFaults(LocalCluster cluster) {
        this.cluster = cluster;
    }

    static StandbyFaults begin(LocalCluster cluster, List<String> standbys, long seed) {
        StandbyFaults faults = new StandbyFaults(cluster);
        Random random = new Random(seed);
        for (String node : standbys) {
            Random own = new Random(random.nextLong());
            faults.threads.add(new Thread(() -> faults.run(node, own), "troubles-of-" + node));
        }
        faults.threads.forEach(Thread::start);
        return faults;
    }

    /** Waits until all faults have been injected. Some nodes may still be down afterwards. */
    void awaitEnd() {
        for (Thread thread : threads) {
            try {
                thread.join(JOIN_TIMEOUT.toMillis());
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
            }
            if (thread.isAlive()) {
                throw new AssertionError(
                        thread.getName() + " is still running: " + actions + "\n" + cluster.describe());
            }
        }
    }

    /** Continues frozen processes and starts nodes that are down. */
    void heal() {
        cluster.repair();
    }

    /** Returns the actions that were performed, each with the milliseconds since the start. */
    List<String> actions() {
        return List.copyOf(actions);
    }

    private void run(String node, Random random) {
        Fault[] all = Fault.values();
        for (int i = 0; i < FAULTS_PER_NODE; i++) {
            pause(Rounds.randomDuration(random, Duration.ZERO, MAX_TIME_BETWEEN_FAULTS));
            Fault fault = all[random.nextInt(all.length)];
            Duration length = Rounds.randomDuration(random, Duration.ZERO, MAX_FAULT_DURATION);
            boolean isLast = i == FAULTS_PER_NODE - 1;
            recordAction(node, fault.toString(), inject(node, fault));
            pause(length);
            // Sometimes leave the last fault in place, so that the failover has to cope with it.
            if (!isLast || random.nextBoolean()) {
                recordAction(node, "end of " + fault, undo(node, fault));
            }
        }
    }

    private boolean inject(String node, Fault fault) {
        return switch (fault) {
            case POSTGRES_KILLED -> succeeds("crash", node, "postgres");
            case AGENT_KILLED -> succeeds("crash", node, "agent");
            case HOST_KILLED -> succeeds("crash", node, "host");
            case AGENT_FROZEN -> succeeds("freeze", node, "agent");
            case HOST_FROZEN -> succeeds("freeze", node, "host");
            case RECEIVER_STOPPED -> stopReceiver(node);
        };
    }

    private boolean undo(String node, Fault fault) {
        return switch (fault) {
            case POSTGRES_KILLED -> true;
            case AGENT_KILLED, HOST_KILLED -> succeeds("start", node);
            case AGENT_FROZEN, HOST_FROZEN, RECEIVER_STOPPED -> succeeds("thaw", node);
        };
    }

    private boolean succeeds(String script, String... arguments) {
        return cluster.run(script, arguments).exitCode() == 0;
    }

    private boolean stopReceiver(String node) {
        Optional<Long> receiver = cluster.processes(node).walReceiver();
        return receiver.filter(pid -> NodeProcesses.signal("STOP", pid)).isPresent();
    }

    private void recordAction(String node, String what, boolean isDone) {
        long millis = Duration.ofNanos(System.nanoTime() - begun).toMillis();
        actions.add(millis + " " + node + " " + what + (isDone ? "" : " was not possible"));
    }

    private void pause(Duration length) {
        long until = System.nanoTime() + length.toNanos();
        while (!isClosed && System.nanoTime() - until < 0) {
            LockSupport.parkNanos(until - System.nanoTime());
        }
    }

    @Override
    public void close() {
        isClosed = true;
        threads.forEach(LockSupport::unpark);
        awaitEnd();
    }
}
