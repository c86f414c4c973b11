package io.quorate.chaos.history;

import java.util.Optional;

/**
 * One event of a history.
 *
 * @param index the position in the total order of the run, counted from 0 without gaps
 * @param time nanoseconds since the run began, from a single monotonic clock
 * @param stamp identifies the server that executed the operation; empty if no server responded
 * @param error the error that the client received, if any
 */
public record Event(
        long index,
        EventType type,
        ProcessId process,
        Operation operation,
        long time,
        Optional<Stamp> stamp,
        Optional<String> error) {
    public Event {
        if (index < 0 || time < 0) {
            throw new IllegalArgumentException("invalid event index " + index + " or time " + time);
        }
        if (process.isNemesis() != operation instanceof Fault || (process.isNemesis() && type != EventType.INFO)) {
            throw new IllegalArgumentException("process " + process + " cannot record " + type + " of " + operation);
        }
    }
}
