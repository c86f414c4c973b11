package io.quorate.agent.postgres;

/** How an operation on the server ended. Failing is an expected outcome; the reason names the operation and the remedy. */
public sealed interface ActionResult<T> {

    /** It was done. */
    record Done<T>(T value) implements ActionResult<T> {}

    /** It was not done, or not to its end; the next look at the server tells what stands. */
    record Failed<T>(String reason, Extent extent) implements ActionResult<T> {
        /** The server cannot use the data that it has: another attempt with it will hardly do better. */
        public boolean isForData() {
            return extent == Extent.FOR_DATA;
        }

        /** Server and data are what they were: something else was missing. */
        public boolean isBeforeBegin() {
            return extent == Extent.BEFORE_BEGIN;
        }
    }

    /** What a failure says of the server and its data. */
    enum Extent {
        NOT_KNOWN,
        FOR_DATA,
        /** Another server, on which the operation depends, failed while it ran. */
        SOURCE_LOST,
        BEFORE_BEGIN,
        /** The operation was abandoned because commits are waiting for a synchronous standby. */
        COMMITS_BLOCKED
    }

    static <T> ActionResult<T> done(T value) {
        return new Done<>(value);
    }

    /** Done, with nothing to tell: {@link Void} has no other value than null. */
    @SuppressWarnings("NullAway")
    static ActionResult<Void> done() {
        return new Done<>(null);
    }

    static <T> ActionResult<T> failed(String reason) {
        return new Failed<>(reason, Extent.NOT_KNOWN);
    }

    static <T> ActionResult<T> failedForData(String reason) {
        return new Failed<>(reason, Extent.FOR_DATA);
    }

    static <T> ActionResult<T> failedForSource(String reason) {
        return new Failed<>(reason, Extent.SOURCE_LOST);
    }

    static <T> ActionResult<T> failedBeforeBegin(String reason) {
        return new Failed<>(reason, Extent.BEFORE_BEGIN);
    }
}
