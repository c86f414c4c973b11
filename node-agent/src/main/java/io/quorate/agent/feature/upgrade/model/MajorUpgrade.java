package io.quorate.agent.feature.upgrade.model;

import io.quorate.agent.core.server.ActionResult;
import io.quorate.agent.feature.backup.model.RecoveryResult;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;

/**
 * Upgrades this node's data to another major version of PostgreSQL, rolls that back, or restores an earlier state. The
 * old and the new database system exist side by side until the Raft log records which one belongs to the cluster. Each
 * fenced start moves that one to the path of the data directory. Every method blocks.
 */
public interface MajorUpgrade {
    /**
     * Checks what prevents the operation on this node and what will not work as before, with the remedies. The server
     * keeps running.
     *
     * @param isDryRun whether this is a dry run. {@link #discard} must follow, unless {@link #execute} does
     * @param phases receives progress messages for the operator
     */
    ActionResult<Findings> prepare(Replacement order, boolean isDryRun, Consumer<String> phases, Duration limit);

    /** Removes what {@link #prepare} has created, after it has stopped the temporary servers that use those files. */
    ActionResult<Void> discard();

    /**
     * Creates the new data while the primary's server is down after a clean shutdown. If this fails, the next start
     * uses the old data.
     *
     * @return the result to record in the Raft log
     */
    ActionResult<NewSystem> execute(Replacement order, Findings prepared, Duration limit);

    /** Abandons the new data because it will never be recorded in the Raft log. The next start uses the old data. */
    ActionResult<Void> abandon();

    /** Returns the steps of a restore without a primary, if this adapter has them. */
    default Optional<OfflineRestore> offlineRestore() {
        return Optional.empty();
    }

    /** Rebuilds the planner statistics in stages on the running primary. */
    ActionResult<Void> analyze(int majorVersion, Duration limit);

    /**
     * The database system that an operation has created.
     *
     * @param before the system identifier of the old data, unsigned
     * @param after the system identifier of the new data, unsigned
     * @param majorVersion the major version of the new data
     * @param extensions the script that updates the extensions for the new version; empty if none is needed
     * @param recovered where the recovery of a restore has ended; empty for other operations
     * @param warnings the steps that have failed without making the new data unusable
     */
    record NewSystem(
            long before,
            long after,
            int majorVersion,
            Optional<Path> extensions,
            Optional<RecoveryResult> recovered,
            List<String> warnings) {
        public NewSystem(long before, long after, int majorVersion, Optional<Path> extensions) {
            this(before, after, majorVersion, extensions, Optional.empty(), List.of());
        }
    }
}
