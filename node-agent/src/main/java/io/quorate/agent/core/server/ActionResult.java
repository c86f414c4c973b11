package io.quorate.agent.core.server;

/**
 * The result of an operation on the server. A failure is an expected outcome, and its reason names the operation and
 * the remedy.
 */
public sealed interface ActionResult<T> {

    /** The operation succeeded. */
    record Done<T>(T value) implements ActionResult<T> {}

    /** The operation failed or did not complete. The next observation shows the state of the server. */
    record Failed<T>(String reason, Extent extent) implements ActionResult<T> {
        /**
         * Returns true if the server cannot use its data, so that a retry with the same data is unlikely to succeed.
         */
        public boolean isCausedByData() {
            return extent == Extent.FOR_DATA;
        }

        /**
         * Returns true if the operation failed before it started, because a precondition was missing. The server and
         * its data are unchanged.
         */
        public boolean isBeforeStart() {
            return extent == Extent.BEFORE_BEGIN || extent == Extent.FILE_INACCESSIBLE;
        }
    }

    /** What a failure implies about the server and its data. */
    enum Extent {
        NOT_KNOWN,
        FOR_DATA,
        /** Another server, on which the operation depends, failed during the operation. */
        SOURCE_LOST,
        BEFORE_BEGIN,
        /** A rewind has not started, because of a file that only an operator can make accessible. */
        FILE_INACCESSIBLE,
        /** The agent interrupted the operation, because an election needs this node's promise. */
        INTERRUPTED_BY_ELECTION,
        /** The operation was abandoned because commits are waiting for a synchronous standby. */
        COMMITS_BLOCKED
    }

    static <T> ActionResult<T> done(T value) {
        return new Done<>(value);
    }

    /** Returns a successful result without a value. {@link Void} has no value other than null. */
    @SuppressWarnings("NullAway")
    static ActionResult<Void> done() {
        return new Done<>(null);
    }

    static <T> ActionResult<T> failed(String reason) {
        return new Failed<>(reason, Extent.NOT_KNOWN);
    }

    static <T> ActionResult<T> failedDueToData(String reason) {
        return new Failed<>(reason, Extent.FOR_DATA);
    }

    static <T> ActionResult<T> failedDueToSource(String reason) {
        return new Failed<>(reason, Extent.SOURCE_LOST);
    }

    static <T> ActionResult<T> failedBeforeStart(String reason) {
        return new Failed<>(reason, Extent.BEFORE_BEGIN);
    }
}
