package io.quorate.agent.simulation;

import java.util.PriorityQueue;

/**
 * The simulated time in nanoseconds and the queue of scheduled events. Events that are due at the same time run in the
 * order in which they were scheduled.
 */
final class Events {
    private final PriorityQueue<ScheduledEvent> waiting = new PriorityQueue<>();
    private long now;
    private long number;

    long now() {
        return now;
    }

    /** Returns the number of events scheduled so far, including pending ones. */
    long scheduledCount() {
        return number;
    }

    void after(long nanos, Runnable event) {
        waiting.add(new ScheduledEvent(now + Math.max(0, nanos), number++, event));
    }

    /** Runs the next event. Returns false if no event is due by the given time. */
    boolean next(long until) {
        ScheduledEvent due = waiting.peek();
        if (due == null || due.at() > until) {
            return false;
        }
        waiting.remove();
        now = due.at();
        due.event().run();
        return true;
    }

    private record ScheduledEvent(long at, long number, Runnable event) implements Comparable<ScheduledEvent> {
        @Override
        public int compareTo(ScheduledEvent other) {
            return at == other.at ? Long.compare(number, other.number) : Long.compare(at, other.at);
        }
    }
}
