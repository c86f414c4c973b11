package io.quorate.agent.simulation;

import java.util.ArrayDeque;
import java.util.Deque;

/**
 * A simulated process (an agent, a guard or PostgreSQL) that is running, stopped or dead. Events that become due while
 * it is stopped run when it continues. Events of a dead process never run.
 */
final class SimProcess {
    private final Events events;
    private final Deque<Runnable> missed = new ArrayDeque<>();
    private boolean isStopped;
    private boolean isSuspended;
    private boolean isDead;
    private long runningTime;
    private long countedUntil;

    SimProcess(Events events) {
        this.events = events;
    }

    void after(long nanos, Runnable event) {
        events.after(nanos, () -> run(event));
    }

    private void run(Runnable event) {
        if (isDead) {
            return;
        }
        if (isStopped || isSuspended) {
            missed.add(event);
        } else {
            event.run();
        }
    }

    boolean isRunning() {
        return !isDead && !isStopped && !isSuspended;
    }

    boolean isDead() {
        return isDead;
    }

    boolean isStopped() {
        return isStopped;
    }

    /** Stops the process as SIGSTOP does. */
    void stop() {
        countTime();
        isStopped = true;
    }

    /** Continues the process as SIGCONT does. */
    void continueRunning() {
        countTime();
        isStopped = false;
        catchUp();
    }

    /** Pauses the process because its machine is suspended. */
    void suspend() {
        countTime();
        isSuspended = true;
    }

    void resume() {
        countTime();
        isSuspended = false;
        catchUp();
    }

    /** Runs the missed events in order, until the process is stopped again. */
    private void catchUp() {
        while (isRunning() && !missed.isEmpty()) {
            missed.remove().run();
        }
    }

    void die() {
        isDead = true;
        missed.clear();
    }

    /** Returns the simulated time without the periods in which the process did not run. */
    long runningTime() {
        countTime();
        return runningTime;
    }

    private void countTime() {
        runningTime += isRunning() ? events.now() - countedUntil : 0;
        countedUntil = events.now();
    }
}
