package io.quorate.deploy.harness;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.locks.LockSupport;

/**
 * Continuously polls every server for whether it is writable, and in which epoch. Each server has its own thread,
 * because a frozen server blocks its caller.
 */
public final class WritableWatch implements AutoCloseable {
    private static final Duration PAUSE = Duration.ofMillis(10);
    private static final Duration STOP_TIMEOUT = Duration.ofSeconds(30);

    private final List<Answer> writable = Collections.synchronizedList(new ArrayList<>());
    private final List<Thread> threads;
    private volatile boolean isClosed;

    private WritableWatch(List<ServerProbe> probes) {
        threads = probes.stream()
                .map(probe -> new Thread(() -> ask(probe), "writable-watch"))
                .toList();
    }

    public static WritableWatch on(LocalCluster cluster) {
        return on(cluster.shape.dataNames().stream().map(cluster::probe).toList());
    }

    /** Starts polling with the given probes, and closes them when the watch is closed. */
    public static WritableWatch on(List<ServerProbe> probes) {
        WritableWatch watch = new WritableWatch(probes);
        watch.threads.forEach(Thread::start);
        return watch;
    }

    private void ask(ServerProbe probe) {
        try (probe) {
            while (!isClosed) {
                long begun = System.nanoTime();
                probe.writableEpoch().ifPresent(epoch -> writable.add(new Answer(0, epoch, begun, System.nanoTime())));
                LockSupport.parkNanos(PAUSE.toNanos());
            }
        }
    }

    /** Returns the number of answers from writable servers so far. */
    public int count() {
        return writable.size();
    }

    /** Returns the answers of writable servers, in no particular order across servers. */
    public List<Answer> answers() {
        synchronized (writable) {
            return List.copyOf(writable);
        }
    }

    /** Stops polling and asserts that no server was writable after a server of a later epoch had been. */
    public void assertOneAfterTheOther() {
        close();
        assertThat(writable).as("answers of writable servers").isNotEmpty();
        assertThat(EpochOrder.begunTooLate(List.copyOf(writable)))
                .as("writable in a superseded epoch")
                .isEmpty();
    }

    @Override
    public void close() {
        isClosed = true;
        for (Thread thread : threads) {
            try {
                thread.join(STOP_TIMEOUT.toMillis());
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
            }
        }
    }
}
