package io.quorate.agent.feature.backup.model;

import io.quorate.consensus.model.WalPosition;
import java.time.Instant;
import java.util.List;
import java.util.Optional;

/**
 * Reports where a recovery has actually stopped.
 *
 * @param end the end of the replayed WAL, on the timeline that wrote it
 * @param lastCommit the time of the last commit in the restored data; empty if the available WAL has none
 * @param loss the lost commits; empty if no data was replaced, or if the restored data contains all of its commits
 */
public record RecoveryResult(
        WalPosition end, Optional<Instant> lastCommit, Optional<Loss> loss, List<String> warnings) {
    public RecoveryResult {
        warnings = List.copyOf(warnings);
    }

    /**
     * The commits that the replaced data has and the restored data lacks.
     *
     * @param until when the server of the replaced data was stopped
     * @param transactions the number of lost commits; empty if they were not counted
     */
    public record Loss(Instant since, Instant until, Optional<Long> transactions) {}

    /** Describes the recovery point and the loss for the operator. */
    public String summary() {
        return "recovery ended at LSN " + end.lsn() + " on timeline " + end.timeline()
                + lastCommit
                        .map(time -> "; the last replayed commit was at " + time)
                        .orElse("")
                + loss.map(lost -> "; the commits from " + lost.since() + " to " + lost.until() + " are lost")
                        .orElse("");
    }
}
