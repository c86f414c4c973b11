package io.quorate.deploy.cluster;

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
final class StandbyTroubles implements AutoCloseable {
    private static final int TROUBLES = 2;
    private static final Duration LONGEST_PEACE = Duration.ofSeconds(3);

    /**
     * The longest fault. A dead standby is removed from the synchronous standbys after 2 s and a frozen one after 5 s,
     * so some faults end before the removal and some after it.
     */
    private static final Duration LONGEST_TROUBLE = Duration.ofSeconds(8);

    private static final Duration END = Duration.ofMinutes(2);

    private final LocalCluster cluster;
    private final long begun = System.nanoTime();
    private final List<String> told = Collections.synchronizedList(new ArrayList<>());
    private final List<Thread> threads = new ArrayList<>();
    private volatile boolean isClosed;

    private enum Trouble {
        POSTGRES_KILLED,
        AGENT_KILLED,
        HOST_KILLED,
        AGENT_FROZEN,
        HOST_FROZEN,
        RECEIVER_STOPPED
    }

    private StandbyTroubles(LocalCluster cluster) {
        this.cluster = cluster;
    }

    static StandbyTroubles begin(LocalCluster cluster, List<String> standbys, long seed) {
        StandbyTroubles troubles = new StandbyTroubles(cluster);
        Random draws = new Random(seed);
        for (String node : standbys) {
            Random own = new Random(draws.nextLong());
            troubles.threads.add(new Thread(() -> troubles.run(node, own), "troubles-of-" + node));
        }
        troubles.threads.forEach(Thread::start);
        return troubles;
    }

    /** Waits until all faults have been injected. Some nodes may still be down afterwards. */
    void awaitEnd() {
        for (Thread thread : threads) {
            try {
                thread.join(END.toMillis());
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
            }
            if (thread.isAlive()) {
                throw new AssertionError(thread.getName() + " is still running: " + told + "\n" + cluster.describe());
            }
        }
    }

    /** Continues frozen processes and starts nodes that are down. */
    void heal() {
        cluster.mend();
    }

    /** Returns the actions that were performed, each with the milliseconds since the start. */
    List<String> told() {
        return List.copyOf(told);
    }

    private void run(String node, Random draws) {
        Trouble[] all = Trouble.values();
        for (int i = 0; i < TROUBLES; i++) {
            pause(Rounds.draw(draws, Duration.ZERO, LONGEST_PEACE));
            Trouble trouble = all[draws.nextInt(all.length)];
            Duration length = Rounds.draw(draws, Duration.ZERO, LONGEST_TROUBLE);
            boolean isLast = i == TROUBLES - 1;
            tell(node, trouble.toString(), make(node, trouble));
            pause(length);
            // Sometimes leave the last fault in place, so that the failover has to cope with it.
            if (!isLast || draws.nextBoolean()) {
                tell(node, "end of " + trouble, undo(node, trouble));
            }
        }
    }

    private boolean make(String node, Trouble trouble) {
        return switch (trouble) {
            case POSTGRES_KILLED -> works("crash", node, "postgres");
            case AGENT_KILLED -> works("crash", node, "agent");
            case HOST_KILLED -> works("crash", node, "host");
            case AGENT_FROZEN -> works("freeze", node, "agent");
            case HOST_FROZEN -> works("freeze", node, "host");
            case RECEIVER_STOPPED -> stopReceiver(node);
        };
    }

    private boolean undo(String node, Trouble trouble) {
        return switch (trouble) {
            case POSTGRES_KILLED -> true;
            case AGENT_KILLED, HOST_KILLED -> works("start", node);
            case AGENT_FROZEN, HOST_FROZEN, RECEIVER_STOPPED -> works("thaw", node);
        };
    }

    private boolean works(String script, String... arguments) {
        return cluster.run(script, arguments).exitCode() == 0;
    }

    private boolean stopReceiver(String node) {
        Optional<Long> receiver = cluster.processes(node).walReceiver();
        return receiver.filter(pid -> NodeProcesses.signal("STOP", pid)).isPresent();
    }

    private void tell(String node, String what, boolean isDone) {
        long millis = Duration.ofNanos(System.nanoTime() - begun).toMillis();
        told.add(millis + " " + node + " " + what + (isDone ? "" : " was not possible"));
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
