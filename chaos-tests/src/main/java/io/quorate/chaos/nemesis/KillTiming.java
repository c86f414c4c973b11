package io.quorate.chaos.nemesis;

import java.time.Duration;
import java.util.Optional;

/**
 * Relates the end of an old primary's sessions to its lease and to its successor. Times are nanoseconds of the history, and are empty for an event
 * that did not happen while the fault lasted.
 *
 * @param deadline the last lease deadline that the guards had before the sessions were killed
 * @param killed when the last session had been sent SIGKILL
 * @param exited when the process of the last session had exited
 * @param firstCommit when a client first saw a commit of a later epoch
 */
record KillTiming(Optional<Long> deadline, Optional<Long> killed, Optional<Long> exited, Optional<Long> firstCommit) {
    /** Returns whether a session was still alive when the new primary committed. */
    boolean isLate() {
        return firstCommit.isPresent()
                && killed.filter(time -> time < firstCommit.get()).isEmpty();
    }

    String text() {
        if (killed.isEmpty()) {
            return firstCommit.isEmpty()
                    ? "the sessions kept running, and no new primary committed"
                    : "sessions kept running after the new primary's first commit";
        }
        return "all sessions were killed " + relation(killed.get()) + ", and "
                + exited.map(time -> "had exited " + relation(time)).orElse("some had not exited yet");
    }

    private String relation(long time) {
        return deadline.map(other -> distance(time, other) + " the lease deadline")
                        .orElse("without a known lease deadline")
                + " and "
                + firstCommit
                        .map(other -> distance(time, other) + " the new primary's first commit")
                        .orElse("no new primary committed");
    }

    private static String distance(long time, long other) {
        return Duration.ofNanos(Math.abs(time - other)).toMillis() + (time < other ? " ms before" : " ms after");
    }
}
