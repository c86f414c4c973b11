package io.quorate.chaos.history;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.LongSupplier;

/**
 * Records the operations of the clients and the nemesis. Thread-safe: a single lock orders all events, so their indexes
 * show which was observed first. An event that would make the history invalid, such as a process that runs two
 * operations at once or continues after an unknown outcome, causes an {@link IllegalStateException}, because it is a
 * bug in the harness.
 */
public final class Recorder implements AutoCloseable {
    private final int concurrency;
    private final LongSupplier nanos;
    private final long origin;
    private final List<HistoryFile> files;
    private final List<Event> events = new ArrayList<>();
    private final Map<ProcessId, Event> open = new HashMap<>();
    /** The current process ID of each concurrent client. */
    private final List<ProcessId> current = new ArrayList<>();

    /**
     * Creates a recorder.
     *
     * @param concurrency the number of concurrent clients
     * @param nanos a monotonic clock, such as {@link System#nanoTime}
     * @param files the files to which each event is written immediately; they are closed with the recorder
     */
    public Recorder(int concurrency, LongSupplier nanos, List<HistoryFile> files) {
        if (concurrency < 1) {
            throw new IllegalArgumentException("a run needs at least 1 client, not " + concurrency);
        }
        this.concurrency = concurrency;
        this.nanos = nanos;
        this.origin = nanos.getAsLong();
        this.files = List.copyOf(files);
        for (int client = 0; client < concurrency; client++) {
            current.add(new ProcessId(client));
        }
    }

    /** Returns the current process ID of a client, numbered from 0 to concurrency - 1. */
    public synchronized ProcessId process(int client) {
        return current.get(client);
    }

    public synchronized Event invoke(ProcessId process, Operation operation) {
        require(
                !process.isNemesis()
                        && current.get(process.number() % concurrency).equals(process),
                process,
                "has been retired");
        require(!open.containsKey(process), process, "has not finished its previous operation");
        Event event = record(EventType.INVOKE, process, operation, Optional.empty(), Optional.empty());
        open.put(process, event);
        return event;
    }

    /** Records that the operation succeeded, with its result. */
    public synchronized Event ok(ProcessId process, Operation operation, Optional<Stamp> stamp) {
        Event begun = completePending(process);
        require(begun.operation().getClass() == operation.getClass(), process, "invoked a different operation");
        return record(EventType.OK, process, operation, stamp, Optional.empty());
    }

    /** Records that the operation certainly did not take effect. */
    public synchronized Event fail(ProcessId process, String error) {
        return record(
                EventType.FAIL, process, completePending(process).operation(), Optional.empty(), Optional.of(error));
    }

    /**
     * Records that the outcome of the operation is unknown. This retires the process, and returns the process that
     * replaces it.
     */
    public synchronized ProcessId info(ProcessId process, String error) {
        record(EventType.INFO, process, completePending(process).operation(), Optional.empty(), Optional.of(error));
        ProcessId next = new ProcessId(Math.addExact(process.number(), concurrency));
        current.set(process.number() % concurrency, next);
        return next;
    }

    /** Records the start or the end of a nemesis action. */
    public synchronized Event nemesis(Fault fault) {
        return record(EventType.INFO, ProcessId.NEMESIS, fault, Optional.empty(), Optional.empty());
    }

    /** Returns the nanoseconds since the run began. */
    public long now() {
        return nanos.getAsLong() - origin;
    }

    /** Returns the history of all events so far. */
    public synchronized History history() {
        return new History(events);
    }

    @Override
    public synchronized void close() {
        files.forEach(HistoryFile::close);
    }

    private Event completePending(ProcessId process) {
        Event begun = open.remove(process);
        if (begun == null) {
            throw new IllegalStateException("process " + process + " has no operation to complete");
        }
        return begun;
    }

    private Event record(
            EventType type, ProcessId process, Operation operation, Optional<Stamp> stamp, Optional<String> error) {
        Event event = new Event(events.size(), type, process, operation, nanos.getAsLong() - origin, stamp, error);
        events.add(event);
        files.forEach(file -> file.write(event));
        return event;
    }

    private static void require(boolean isAllowed, ProcessId process, String problem) {
        if (!isAllowed) {
            throw new IllegalStateException("process " + process + " " + problem);
        }
    }
}
