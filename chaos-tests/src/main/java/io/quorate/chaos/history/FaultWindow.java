package io.quorate.chaos.history;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * The period of a fault, from the start of its injection to the end of its healing.
 *
 * @param events all events that the nemesis recorded for the fault, in order
 */
public record FaultWindow(List<Event> events) {
    public FaultWindow {
        events = List.copyOf(events);
    }

    /** Returns all faults of a run, in the order of their injection. */
    public static List<FaultWindow> of(History history) {
        Map<Integer, List<Event>> byId = new LinkedHashMap<>();
        for (Event event : history.nemesis()) {
            byId.computeIfAbsent(((Fault) event.operation()).id(), id -> new ArrayList<>())
                    .add(event);
        }
        return byId.values().stream().map(FaultWindow::new).toList();
    }

    /** Returns the fault as recorded after its injection, because its targets are not known earlier. */
    public Fault fault() {
        return events.stream()
                .map(event -> (Fault) event.operation())
                .filter(fault -> fault.stage() == Fault.Stage.INJECT)
                .reduce((planned, done) -> done)
                .orElseThrow();
    }

    /** Returns the time at which the injection began, in nanoseconds. */
    public long from() {
        return events.get(0).time();
    }

    /** Returns the time at which the healing finished, in nanoseconds, or {@link Long#MAX_VALUE} if it never did. */
    public long until() {
        List<Event> heals = events.stream()
                .filter(event -> ((Fault) event.operation()).stage() == Fault.Stage.HEAL)
                .toList();
        return heals.size() < 2 ? Long.MAX_VALUE : heals.getLast().time();
    }

    /** Returns the evidence that the fault took effect, recorded at its injection or at the latest at its healing. */
    public Optional<String> evidence() {
        return events.stream()
                .map(event -> ((Fault) event.operation()).evidence())
                .flatMap(Optional::stream)
                .filter(text -> !text.isBlank())
                .findFirst();
    }
}
