package io.quorate.agent.core.observation;

import java.util.List;

/**
 * The state of the volumes that this node's data needs.
 *
 * @param unmounted the mount points at which a volume is missing; PostgreSQL is not started while there are any
 * @param isReplaced whether a mounted volume lacks its part of the data, so that a clone can repair the node
 */
public record VolumeState(List<String> unmounted, boolean isReplaced) {
    public static final VolumeState COMPLETE = new VolumeState(List.of(), false);

    public VolumeState {
        unmounted = List.copyOf(unmounted);
    }

    public boolean isAwaited() {
        return !unmounted.isEmpty();
    }
}
