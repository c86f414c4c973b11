package io.quorate.agent.simulation;

import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Semaphore;
import org.jspecify.annotations.Nullable;

/**
 * Code that can suspend itself, like an operation that waits for PostgreSQL. A coroutine has its own thread, but
 * control passes between that thread and the simulation thread so that only one of them runs at a time. Execution is
 * therefore as deterministic as a method call.
 */
final class Coroutine {
    private static final ExecutorService THREADS = Executors.newCachedThreadPool(task -> {
        Thread thread = new Thread(task, "coroutine");
        thread.setDaemon(true);
        return thread;
    });

    private static final ThreadLocal<@Nullable Coroutine> CURRENT = new ThreadLocal<>();

    private final Semaphore mayRun = new Semaphore(0);
    private final Semaphore hasStopped = new Semaphore(0);
    private final Runnable code;
    private boolean hasBegun;
    private boolean isOver;
    private boolean isKilled;
    private @Nullable Throwable failure;

    Coroutine(Runnable code) {
        this.code = code;
    }

    /** Returns the coroutine that runs the calling code. */
    static Coroutine current() {
        Coroutine current = CURRENT.get();
        if (current == null) {
            throw new IllegalStateException("only an operation can wait");
        }
        return current;
    }

    boolean isOver() {
        return isOver;
    }

    /** Resumes the coroutine and waits until it suspends or finishes. */
    void resume() {
        if (isOver) {
            return;
        }
        if (hasBegun) {
            mayRun.release();
        } else {
            hasBegun = true;
            THREADS.execute(this::run);
        }
        hasStopped.acquireUninterruptibly();
        if (failure instanceof Violation found) {
            throw found;
        }
        if (failure != null) {
            throw new AssertionError("an operation failed with " + failure, failure);
        }
    }

    /** Terminates the coroutine because its simulated process has died. */
    void kill() {
        isKilled = true;
        if (hasBegun) {
            resume();
        } else {
            isOver = true;
        }
    }

    /** Suspends the coroutine until it is resumed. Only the coroutine's own code may call this method. */
    void stop() {
        if (isKilled) {
            throw new Killed();
        }
        hasStopped.release();
        mayRun.acquireUninterruptibly();
        if (isKilled) {
            throw new Killed();
        }
    }

    private void run() {
        CURRENT.set(this);
        try {
            code.run();
        } catch (Killed over) {
            // As with a killed process, nothing that the code held is cleaned up.
        } catch (Throwable broken) {
            failure = broken;
        } finally {
            CURRENT.remove();
            isOver = true;
            hasStopped.release();
        }
    }

    /** Unwinds the code of a process that has died. */
    private static final class Killed extends Error {
        private static final long serialVersionUID = 1;

        Killed() {
            super("its process has died", null, false, false);
        }
    }
}
