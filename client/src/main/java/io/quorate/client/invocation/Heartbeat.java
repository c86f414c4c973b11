package io.quorate.client.invocation;

import io.quorate.client.WaitListener;
import java.io.PrintWriter;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/**
 * Prints what the command is waiting for whenever it has printed nothing for a while. Every request and every polling
 * loop reports its wait here. A prompt or an editor does not, and so is never interrupted.
 */
final class Heartbeat implements WaitListener, Runnable {
    /** Leaves time for the start of the JVM within the documented limit of 10 s. */
    static final Duration INTERVAL = Duration.ofSeconds(7);

    private final Duration interval;
    private final PrintWriter output;
    private final Timeouts sinceStart = Timeouts.of(Duration.ZERO);
    private final Map<Object, String> reasons = new LinkedHashMap<>();
    private Timeouts silence;
    private boolean isRunning;

    Heartbeat(Duration interval, PrintWriter output) {
        this.interval = interval;
        this.output = output;
        this.silence = Timeouts.of(interval);
    }

    /** Starts the interval again, after the command has printed something or has waited for its user. */
    synchronized void postpone() {
        silence = Timeouts.of(interval);
    }

    @Override
    public synchronized Runnable begin(String reason) {
        Object key = new Object();
        reasons.put(key, reason);
        if (!isRunning) {
            isRunning = true;
            Thread thread = new Thread(this, "heartbeat");
            thread.setDaemon(true);
            thread.start();
        }
        return () -> end(key);
    }

    private synchronized void end(Object key) {
        reasons.remove(key);
    }

    /** Prints the oldest wait, which is the cause of the later ones. The thread exits when nothing is awaited. */
    @Override
    public synchronized void run() {
        try {
            do {
                while (!silence.left().isZero()) {
                    TimeUnit.NANOSECONDS.timedWait(this, silence.left().toNanos());
                }
                if (!reasons.isEmpty()) {
                    output.println("clusterctl: still waiting after "
                            + sinceStart.elapsed().toSeconds() + " s: "
                            + reasons.values().iterator().next());
                    postpone();
                }
            } while (!reasons.isEmpty());
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
        } finally {
            isRunning = false;
        }
    }
}
