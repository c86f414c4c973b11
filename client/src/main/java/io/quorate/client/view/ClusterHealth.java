package io.quorate.client.view;

import io.quorate.proto.v1.ClusterStatus;

/**
 * The overall health of a cluster according to one status.
 *
 * @deprecated Use {@link io.quorate.client.model.ClusterHealth}.
 */
@Deprecated
public enum ClusterHealth {
    HEALTHY,
    DEGRADED,
    PARTIAL;

    public static ClusterHealth of(ClusterStatus status) {
        return switch (io.quorate.client.model.ClusterHealth.of(status)) {
            case HEALTHY -> HEALTHY;
            case DEGRADED -> DEGRADED;
            case PARTIAL -> PARTIAL;
        };
    }
}
