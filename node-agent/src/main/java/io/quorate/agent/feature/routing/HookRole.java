package io.quorate.agent.feature.routing;

import io.quorate.agent.core.observation.NodeState;
import io.quorate.agent.core.observation.NodeStatus;
import java.util.Locale;

/** The role of the node, as it is passed to the role hook. */
enum HookRole {
    /** The agent has not determined the role yet. A hook sees this value only as the previous role. */
    UNKNOWN,
    /** The node accepts writes from clients. */
    PRIMARY,
    /** PostgreSQL is running in recovery. */
    STANDBY,
    /** The node is neither a writable primary nor a standby. */
    NONE;

    String word() {
        return name().toLowerCase(Locale.ROOT);
    }

    /**
     * Returns the role after the given status. An unknown state does not change the role, because a script must not
     * move an IP address merely because an agent restarted.
     */
    HookRole after(NodeStatus status) {
        return switch (status.role()) {
            case STANDBY -> STANDBY;
            case PRIMARY -> status.acceptsWrites() ? PRIMARY : withoutWrites();
            case UNKNOWN -> mayBeUnresponsive(status) ? this : NONE;
            case WITNESS -> this;
        };
    }

    /**
     * Returns the role of a primary that does not accept writes. If it did not accept them before, the role is
     * unchanged: it is still being promoted, or its agent has just started and has not validated the lease yet.
     */
    private HookRole withoutWrites() {
        return this == PRIMARY ? NONE : this;
    }

    /** Returns true if the primary may merely be unresponsive. Such a primary either resumes or loses the lease. */
    private boolean mayBeUnresponsive(NodeStatus status) {
        return status.state() == NodeState.STOPPED && status.holdsLease() && (this == UNKNOWN || this == PRIMARY);
    }
}
