package io.quorate.chaos.workload;

import io.quorate.chaos.history.Operation;
import io.quorate.chaos.history.ProcessId;
import io.quorate.chaos.history.Recorder;
import java.time.Duration;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * One strictly sequential client on its own thread. It runs an operation, waits for the response, pauses, and runs the
 * next one.
 */
final class Client implements AutoCloseable {
    private static final Duration END = Duration.ofSeconds(40);
    /**
     * The delay before reconnecting, as in a connection pool. All hosts share one machine, so a storm of logins would
     * starve them.
     */
    private static final Duration RECONNECT = Duration.ofMillis(300);

    private final int number;
    private final Recorder recorder;
    private final Session session;
    private final Supplier<Operation> operations;
    private final Duration pause;
    private final Thread thread;
    private volatile boolean isStopping;
    private volatile @Nullable RuntimeException failure;

    /**
     * Creates a client.
     *
     * @param number a unique number from 0 to the recorder's concurrency - 1
     */
    Client(int number, Recorder recorder, Session session, Supplier<Operation> operations, Duration pause) {
        this.number = number;
        this.recorder = recorder;
        this.session = session;
        this.operations = operations;
        this.pause = pause;
        this.thread = new Thread(this::run, "client-" + number);
    }

    void start() {
        thread.start();
    }

    private void run() {
        try {
            while (!isStopping) {
                once(number, recorder, session, operations.get());
                boolean waits = !session.isOpen() && pause.compareTo(RECONNECT) < 0;
                LockSupport.parkNanos((waits ? RECONNECT : pause).toNanos());
            }
        } catch (RuntimeException e) {
            failure = e;
        } finally {
            session.close();
        }
    }

    /** Runs one operation, and records its invocation and completion. */
    static void once(int number, Recorder recorder, Session session, Operation operation) {
        ProcessId process = recorder.process(number);
        recorder.invoke(process, operation);
        Session.Result result = session.execute(operation);
        switch (result.classification().outcome()) {
            case OK -> recorder.ok(process, result.found(), result.stamp());
            case FAIL -> recorder.fail(process, result.classification().why());
            case INFO -> recorder.info(process, result.classification().why());
        }
    }

    /** Stops the client from starting new operations. */
    void end() {
        isStopping = true;
    }

    /**
     * Waits until the client's last operation has completed.
     *
     * @throws IllegalStateException if it does not complete in time, or the client has failed, which is a bug in the
     *     harness
     */
    @Override
    public void close() {
        end();
        try {
            thread.join(END.toMillis());
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        if (thread.isAlive()) {
            throw new IllegalStateException(thread.getName() + " did not stop within " + END);
        }
        if (failure != null) {
            throw new IllegalStateException(thread.getName() + " failed", failure);
        }
    }
}
