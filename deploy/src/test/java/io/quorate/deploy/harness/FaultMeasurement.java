package io.quorate.deploy.harness;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.Set;

/**
 * The measured cost of a fault.
 *
 * @param fault a description of the fault
 * @param raftLeader the Raft leader before the fault, and whether it was on the primary's node, in which case the gap
 *     includes an election
 * @param gap the longest time between two acknowledged rows
 * @param rejoin the time from the start of the lost node (or else from the fault) until it was a streaming standby, or
 *     zero if no node was lost
 * @param epoch the epoch after the fault
 * @param acknowledged the number of acknowledged rows
 * @param missing the acknowledged rows that the primary lacks after the fault
 */
public record FaultMeasurement(
        String fault,
        String raftLeader,
        Duration gap,
        Duration rejoin,
        long epoch,
        int acknowledged,
        Set<String> missing) {
    public void assertGapBelow(Duration bound) {
        assertThat(gap).as("between two acknowledged rows: " + this).isLessThan(bound);
    }

    public void assertRejoinedWithin(Duration bound) {
        assertThat(rejoin).as("until the old primary streams: " + this).isLessThanOrEqualTo(bound);
    }

    public void assertNothingMissing() {
        assertThat(missing).as("acknowledged and lost: " + this).isEmpty();
    }
}
