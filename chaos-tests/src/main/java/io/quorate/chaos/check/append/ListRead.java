package io.quorate.chaos.check.append;

import io.quorate.chaos.history.Attempt;
import io.quorate.chaos.history.Stamp;
import java.util.List;

/**
 * One transaction's view of one list.
 *
 * @param before the version that other transactions had left, without this transaction's own appends
 * @param whole the longest version that it read, including its own appends
 */
record ListRead(Attempt by, long key, List<Long> before, List<Long> whole) {
    /**
     * Returns true if the transaction's COMMIT had to wait for standbys. Otherwise it may have read data that was not
     * replicated and never will be. PostgreSQL makes such data visible after a crash, or when a session is terminated
     * while it waits for a standby.
     */
    boolean isReplicated() {
        return by.isAcknowledgement() && isOfPrimary();
    }

    boolean isOfPrimary() {
        return !by.isOfStandby();
    }

    long epoch() {
        return by.stamp().map(Stamp::epoch).orElse(-1L);
    }
}
