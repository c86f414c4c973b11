package io.quorate.agent.simulation;

import io.quorate.consensus.model.Epoch;
import io.quorate.consensus.model.NodeId;

/**
 * Checks that a node holds the lease of the epoch at the moment when it promotes. The exception is a suspected lease
 * holder that restarts in place before it learns that its lease has ended.
 */
final class PromotedAsHolder implements Invariant {
    private final World world;

    PromotedAsHolder(World world) {
        this.world = world;
    }

    @Override
    public void promotionCalled(NodeId node, Epoch epoch) {
        boolean isHolder = world.newest()
                .lease()
                .filter(lease -> lease.isHeldBy(node, epoch))
                .isPresent();
        if (!isHolder && !world.overlaps().mayStillBeWritable(node, epoch)) {
            throw new Violation(node + " promotes in epoch " + epoch + ", and the lease is "
                    + world.newest().lease());
        }
    }
}
