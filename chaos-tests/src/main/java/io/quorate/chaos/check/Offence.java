package io.quorate.chaos.check;

import io.quorate.chaos.history.Event;
import java.util.List;

/**
 * One violation of a guarantee.
 *
 * @param what a description of the violation
 * @param events the events that demonstrate it, which can be found in the history by their indexes
 */
public record Offence(String what, List<Event> events) {
    public Offence {
        events = List.copyOf(events);
    }
}
