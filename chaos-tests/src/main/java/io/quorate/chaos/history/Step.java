package io.quorate.chaos.history;

import java.util.List;
import java.util.Optional;

/** One step of a transaction over append-only lists. */
public sealed interface Step {
    /** Returns the key of the append-only list that this step reads or appends to. */
    long key();

    /** Appends an element that has never been used in this list. */
    record Append(long key, long element) implements Step {}

    /**
     * Reads the whole list.
     *
     * @param elements the elements that were read, oldest first; empty while the result is unknown
     */
    record Read(long key, Optional<List<Long>> elements) implements Step {
        public Read {
            elements = elements.map(List::copyOf);
        }
    }
}
