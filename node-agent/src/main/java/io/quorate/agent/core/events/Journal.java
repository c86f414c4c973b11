package io.quorate.agent.core.events;

/**
 * Accepts events for the cluster's event log, which operators read. It never blocks or fails, and may be called from
 * any thread.
 */
@FunctionalInterface
public interface Journal {
    /** A journal that discards all events. */
    Journal NONE = note -> {};

    void note(Note note);
}
