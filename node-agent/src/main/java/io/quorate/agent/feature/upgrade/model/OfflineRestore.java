package io.quorate.agent.feature.upgrade.model;

import io.quorate.agent.core.server.ActionResult;
import io.quorate.agent.feature.upgrade.model.MajorUpgrade.NewSystem;
import io.quorate.agent.postgres.datadir.PendingRestore;
import io.quorate.consensus.model.Epoch;
import io.quorate.consensus.model.Incarnation;
import java.util.Optional;
import java.util.function.Consumer;

/**
 * Restores this node's data while the cluster has no primary. It assumes nothing about the current data directory, and
 * leaves it in place until the Raft log has accepted the new data. Every method blocks.
 */
public interface OfflineRestore {
    /** Returns the incarnation of restored data. A system identifier is unique, so no other ID needs to be stored. */
    static Incarnation incarnationOf(long system) {
        return new Incarnation(String.format("%016x", system));
    }

    /**
     * Checks the request, and copies the backup unless this is a dry run. It does not touch the data directory.
     *
     * @param clusterSystem the system identifier in the Raft log
     */
    ActionResult<Findings> prepare(Replacement order, long clusterSystem, boolean isDryRun, Consumer<String> phases);

    /** Returns true if {@link #create} changes this node's data directory itself, or if that is unknown. */
    boolean isInPlace(Replacement order);

    /** Kills this node's server and completes the new data. Must run as an operation of the control loop. */
    ActionResult<NewSystem> create(Replacement order, long clusterSystem, Findings prepared);

    /** Records that the new data is about to be proposed for this epoch. */
    ActionResult<Void> markProposed(long system, Epoch epoch);

    ActionResult<Optional<PendingRestore>> pending();

    /** Returns true if the pending data is already the complete data directory. */
    boolean isInstalled(PendingRestore pending);

    /** Returns true if the pending data is known to be neither in its directory nor in the data directory. */
    boolean isLost(PendingRestore pending);

    /**
     * Retains the current data and moves the pending data, which the Raft log has accepted, to the data directory. Must run
     * as an operation of the control loop.
     */
    ActionResult<Void> install();

    /** Ends the pending restore, if any. Only a copy of a backup that has not been installed is deleted. */
    ActionResult<Void> discard();
}
