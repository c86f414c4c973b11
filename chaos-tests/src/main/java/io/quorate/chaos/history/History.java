package io.quorate.chaos.history;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** The complete, ordered record of a run. */
public final class History {
    private final List<Event> events;
    private final List<Attempt> attempts;

    /**
     * Creates a history and pairs invocations with completions.
     *
     * @throws IllegalArgumentException if the indexes have gaps, time runs backwards, or a process ran two operations
     *     at once
     */
    public History(List<Event> events) {
        this.events = List.copyOf(events);
        this.attempts = List.copyOf(paired(this.events));
    }

    public List<Event> events() {
        return events;
    }

    /** Returns the clients' operations in the order of their invocation. */
    public List<Attempt> attempts() {
        return attempts;
    }

    /** Returns the clients' operations of the given type. */
    public List<Attempt> attempts(Class<? extends Operation> kind) {
        return attempts.stream()
                .filter(attempt -> kind.isInstance(attempt.operation()))
                .toList();
    }

    /** Returns the events of the nemesis. Each of its actions has two events, one at the start and one at the end. */
    public List<Event> nemesis() {
        return events.stream().filter(event -> event.process().isNemesis()).toList();
    }

    /** Returns the time of the last event, in nanoseconds. */
    public long duration() {
        return events.isEmpty() ? 0 : events.getLast().time();
    }

    private static List<Attempt> paired(List<Event> events) {
        List<Attempt> attempts = new ArrayList<>();
        Map<ProcessId, Integer> open = new HashMap<>();
        long time = 0;
        for (int i = 0; i < events.size(); i++) {
            Event event = events.get(i);
            require(event.index() == i, event, "does not have index " + i);
            require(event.time() >= time, event, "is earlier than the previous event");
            time = event.time();
            if (event.process().isNemesis()) {
                continue;
            }
            if (event.type() == EventType.INVOKE) {
                require(
                        open.put(event.process(), attempts.size()) == null,
                        event,
                        "belongs to a process that has an unfinished operation");
                attempts.add(new Attempt(event, Optional.empty()));
            } else {
                int begun = begun(open, event);
                attempts.set(begun, new Attempt(attempts.get(begun).invocation(), Optional.of(event)));
                if (event.type() == EventType.INFO) {
                    // A process whose operation has an unknown outcome must never invoke another one.
                    open.put(event.process(), begun);
                }
            }
        }
        return attempts;
    }

    private static int begun(Map<ProcessId, Integer> open, Event completion) {
        Integer begun = open.remove(completion.process());
        if (begun == null) {
            throw invalid(completion, "has no matching invocation");
        }
        return begun;
    }

    private static void require(boolean condition, Event event, String problem) {
        if (!condition) {
            throw invalid(event, problem);
        }
    }

    private static IllegalArgumentException invalid(Event event, String problem) {
        return new IllegalArgumentException("invalid history: event " + problem + ": " + event);
    }
}
