package io.quorate.agent.simulation;

import io.quorate.consensus.model.Epoch;
import io.quorate.consensus.model.NodeId;

/**
 * Checks that a node holds the lease of the epoch when it promotes or continues its timeline. The exception is a suspected lease
 * holder that restarts in place before it learns that its lease has ended.
 */
final class PromotedAsHolder implements Invariant {
    private final World world;

    PromotedAsHolder(World world) {
        this.world = world;
    }

    @Override
    public void promotionCalled(NodeId node, Epoch epoch) {
        requireHolder(node, epoch, "promotes");
    }

    /** Exempts a host that was suspended after the agent's last check of the lease, until its guard has run. */
    @Override
    public void timelineContinued(SimPostgres primary) {
        if (!world.host(primary.node).isWakingUp()) {
            requireHolder(primary.node, primary.disk.epoch, "continues its timeline");
        }
    }

    private void requireHolder(NodeId node, Epoch epoch, String action) {
        boolean isHolder = world.newest()
                .lease()
                .filter(lease -> lease.isHeldBy(node, epoch))
                .isPresent();
        if (!isHolder && !world.overlaps().mayStillBeWritable(node, epoch)) {
            throw new Violation(node + " " + action + " in epoch " + epoch + ", and the lease is "
                    + world.newest().lease());
        }
    }
}
