package io.quorate.agent.backup.model;

import io.quorate.consensus.model.WalPosition;
import java.time.Instant;
import java.util.List;
import java.util.Optional;

/**
 * Reports where a recovery has actually stopped.
 *
 * @param end of the replayed WAL, on the timeline that wrote it
 * @param lastCommit time of the last commit that the restored data contain; empty if the available WAL has none
 * @param loss empty if no data were replaced, or if the restored data contain all their commits
 */
public record RecoveryResult(
        WalPosition end, Optional<Instant> lastCommit, Optional<Loss> loss, List<String> warnings) {
    public RecoveryResult {
        warnings = List.copyOf(warnings);
    }

    /**
     * The commits that the replaced data have and the restored data lack.
     *
     * @param until when the server of the replaced data was stopped
     * @param transactions how many; empty if they were not counted
     */
    public record Loss(Instant since, Instant until, Optional<Long> transactions) {}

    /** Describes the recovery point and the loss for the operator. */
    public String summary() {
        return "recovery ended at LSN " + end.lsn() + " on timeline " + end.timeline()
                + lastCommit
                        .map(time -> "; the last replayed commit is of " + time)
                        .orElse("")
                + loss.map(lost -> "; the commits from " + lost.since() + " to " + lost.until() + " are lost")
                        .orElse("");
    }
}
