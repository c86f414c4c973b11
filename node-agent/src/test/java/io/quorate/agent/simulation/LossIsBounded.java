package io.quorate.agent.simulation;

import io.quorate.consensus.command.ClusterCommand;
import io.quorate.consensus.command.ClusterCommand.GrantLease;
import io.quorate.consensus.command.ClusterCommand.RenewLease;
import io.quorate.consensus.command.ClusterCommand.RenewLeaseFor;
import io.quorate.consensus.model.Epoch;
import io.quorate.consensus.model.NodeId;
import io.quorate.consensus.model.WalPosition;
import java.util.ArrayList;
import java.util.List;

/**
 * Checks that an asynchronous failover loses no more than the configured limit, measured from the last WAL position
 * that the primary reported, plus what the primary wrote after that report. A host that resumes from suspension may
 * acknowledge writes in a former epoch until its guard has run; there is no guarantee for those writes.
 */
final class LossIsBounded implements Invariant {
    private final World world;
    private final List<Wal> writes = new ArrayList<>();
    private long reported;
    private long allowed;
    private long newest;

    LossIsBounded(World world) {
        this.world = world;
    }

    @Override
    public void acknowledged(SimPostgres primary, Wal write) {
        if (write.epoch() >= newest) {
            writes.add(write);
        }
    }

    @Override
    public void committed(ClusterCommand command) {
        if (command instanceof RenewLease renewal) {
            renewal.position().ifPresent(this::reported);
        } else if (command instanceof RenewLeaseFor renewal) {
            renewal.position().ifPresent(this::reported);
        } else if (command instanceof GrantLease) {
            allowed += world.newest().settings().maxLagOnFailoverBytes();
        }
    }

    private void reported(WalPosition position) {
        reported = position.lsn().value();
        allowed = 0;
    }

    /** Checks the loss at the time of promotion, because afterwards the node reports positions in its own WAL. */
    @Override
    public void promotionCalled(NodeId node, Epoch epoch) {
        newest = epoch.number();
        SimPostgres server = world.host(node).postgres();
        if (!world.guarantees().active().isAsync()) {
            return;
        }
        for (Wal write : List.copyOf(writes)) {
            if (write.isPrefixOf(server.disk.wal)) {
                continue;
            }
            if (Wal.lsn(write.length()).value() + allowed <= reported
                    && !world.walLoss().excuses(server, write)) {
                throw new Violation(server.node + " is promoted and has lost " + write + " of epoch " + write.epoch()
                        + ", more than " + allowed + " bytes before the last reported position: " + server);
            }
            writes.remove(write);
        }
    }
}
