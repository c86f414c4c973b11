package io.quorate.agent.routing;

import io.quorate.agent.observation.NodeState;
import io.quorate.agent.observation.NodeStatus;
import java.util.Locale;

/** What a hook is told that its node is. */
enum HookRole {
    /** Before the agent has found out; a hook sees it only as the role of before. */
    UNKNOWN,
    /** Clients can write here. */
    PRIMARY,
    /** PostgreSQL runs in recovery. */
    STANDBY,
    /** Neither. */
    NONE;

    String word() {
        return name().toLowerCase(Locale.ROOT);
    }

    /** "Not known" changes nothing: a script that moves an address must not do so because an agent restarts. */
    HookRole after(NodeStatus said) {
        return switch (said.role()) {
            case STANDBY -> STANDBY;
            case PRIMARY -> said.takesWrites() ? PRIMARY : withoutWrites();
            case UNKNOWN -> mayOnlyHang(said) ? this : NONE;
            case WITNESS -> this;
        };
    }

    /** Unless it had them, it is on its way there; and an agent that has just started does not know yet what its lease is worth. */
    private HookRole withoutWrites() {
        return this == PRIMARY ? NONE : this;
    }

    /** A primary that does not answer goes on, or loses the lease. */
    private boolean mayOnlyHang(NodeStatus said) {
        return said.state() == NodeState.STOPPED && said.holdsLease() && (this == UNKNOWN || this == PRIMARY);
    }
}
