package io.quorate.agent.os;

import java.util.List;
import java.util.Optional;

/**
 * Measures how far a long operation has come. The operation makes progress whenever a measurement differs from the previous one, so the value
 * can be anything with {@code equals}: an LSN, a number of bytes, or the last line of a program's output.
 */
@FunctionalInterface
public interface Progress {

    /** Returns the current value without blocking for long, or nothing if it cannot be measured now. An empty result is not progress. */
    Optional<?> measure();

    /** Combines two measures. A change of either one is progress; a measure that becomes unavailable keeps its last value. */
    default Progress or(Progress other) {
        Progress first = this;
        return new Progress() {
            private Optional<?> lastOfFirst = Optional.empty();
            private Optional<?> lastOfOther = Optional.empty();

            @Override
            public Optional<?> measure() {
                Optional<?> ofFirst = first.measure();
                Optional<?> ofOther = other.measure();
                lastOfFirst = ofFirst.isPresent() ? ofFirst : lastOfFirst;
                lastOfOther = ofOther.isPresent() ? ofOther : lastOfOther;
                return Optional.of(List.of(lastOfFirst, lastOfOther));
            }
        };
    }
}
