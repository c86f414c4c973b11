package io.quorate.agent.core.observation;

import io.quorate.consensus.model.Epoch;
import java.util.Optional;

/**
 * How busy the disks and the network of a node are, which distinguishes load from a defect. A missing value is unknown.
 *
 * @param networkBytesPerSecond the traffic of the busiest interface, in its busier direction
 * @param mayGiveWayIn the epoch in which the limits that only this primary can check allow it to give way for its disk
 */
public record Workload(Optional<DiskWork> disks, Optional<Long> networkBytesPerSecond, Optional<Epoch> mayGiveWayIn) {
    public static final Workload UNKNOWN = new Workload(Optional.empty(), Optional.empty(), Optional.empty());

    /** This is less than an Ethernet link of 10 Mbit/s carries. */
    private static final long IDLE_NETWORK_BYTES_PER_SECOND = 1_000_000;

    public boolean areDisks(DiskWork.Verdict verdict) {
        return disks.filter(work -> work.verdict() == verdict).isPresent();
    }

    /** Returns true if the node's own traffic is known to be too small to saturate a link. */
    public boolean isNetworkIdle() {
        return networkBytesPerSecond.isPresent() && !isNetworkBusy();
    }

    public boolean isNetworkBusy() {
        return networkBytesPerSecond
                .filter(bytes -> bytes >= IDLE_NETWORK_BYTES_PER_SECOND)
                .isPresent();
    }

    public Workload allowingToGiveWayIn(Epoch epoch) {
        return new Workload(disks, networkBytesPerSecond, Optional.of(epoch));
    }
}
