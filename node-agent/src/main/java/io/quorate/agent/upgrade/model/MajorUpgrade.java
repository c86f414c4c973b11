package io.quorate.agent.upgrade.model;

import io.quorate.agent.backup.model.RecoveryResult;
import io.quorate.agent.postgres.ActionResult;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import java.util.function.Consumer;

/**
 * Takes this node's data to another major release of PostgreSQL, or back, or to an earlier state. Both database systems stand beside each other until the log says which
 * one is the cluster's: each start behind the fence puts that one into the data directory's place. Every method blocks.
 */
public interface MajorUpgrade {
    /**
     * What speaks against it on this node, and what will not work as before, with the remedies. The server runs, and goes on.
     *
     * @param isTrial nothing is left of it afterwards; otherwise {@link #make} follows
     * @param phases is told how far it is, in words for people
     */
    ActionResult<Findings> prepare(UpgradeOrder order, boolean isTrial, Consumer<String> phases, Duration limit);

    /**
     * While the primary's server is down, after a shutdown in order. When it fails, the next start uses the old data.
     *
     * @return what the log has to be told
     */
    ActionResult<NewSystem> make(UpgradeOrder order, Duration limit);

    /** The log will never be told of it: the next start uses the old data. */
    ActionResult<Void> giveUp();

    /**
     * @param before system identifier, unsigned
     * @param after the same of the new data
     * @param release major release of the new data
     * @param extensions script that brings extensions to the versions of the new release; empty when there is none to run
     * @param recovered where the recovery of a restore has ended; empty for other operations
     */
    record NewSystem(
            long before, long after, int release, Optional<Path> extensions, Optional<RecoveryResult> recovered) {
        public NewSystem(long before, long after, int release, Optional<Path> extensions) {
            this(before, after, release, extensions, Optional.empty());
        }
    }
}
