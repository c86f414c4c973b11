package io.quorate.agent.events;

/** Takes what was decided, for people to read. Never blocks and never fails; callable from any thread. */
@FunctionalInterface
public interface Journal {
    /** For who has nobody to tell it to. */
    Journal NONE = note -> {};

    void note(Note note);
}
