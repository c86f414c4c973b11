package io.quorate.agent.simulation;

import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.Lease;
import java.time.Duration;
import java.util.Optional;

/**
 * Checks that the guard of a writable server would kill it before the lease can expire, assuming that no further
 * renewal is applied. This detects a late deadline even when no other node is about to take over.
 */
final class DeadlineWithinLease implements Invariant {
    private final World world;
    private long epoch;
    private long renewals;
    private long renewedAt;

    DeadlineWithinLease(World world) {
        this.world = world;
    }

    @Override
    public void check() {
        ClusterState state = world.newest();
        Optional<Lease> held = state.lease();
        if (held.isEmpty() || state.isLeasePaused()) {
            renewals = -1;
            return;
        }
        Lease lease = held.get();
        if (lease.epoch().number() != epoch || lease.renewals() != renewals) {
            epoch = lease.epoch().number();
            renewals = lease.renewals();
            renewedAt = world.events().now();
        }
        Host host = world.host(lease.holder());
        if (host.postgres().isWritable()) {
            host.guard().armedUntil().ifPresent(deadline -> checkDeadline(lease, host, deadline));
        }
    }

    private void checkDeadline(Lease lease, Host host, Duration deadline) {
        long left = host.clock().until(deadline);
        long end = world.events().now() + left;
        long expiry = renewedAt + lease.duration().toNanos();
        if (left > 0 && end > expiry) {
            throw new Violation(host.id() + " can accept writes for " + (end - expiry) / Dice.MS
                    + " ms beyond the guaranteed end of its lease: " + lease + "; " + host.guard());
        }
    }
}
