package io.quorate.agent.api.http;

import io.quorate.agent.core.observation.NodeRole;
import io.quorate.agent.core.observation.NodeState;
import io.quorate.agent.core.observation.NodeStatus;
import java.util.Optional;

/** The names and numbers that Patroni uses for server states. According to its manual, the numbers never change. */
enum PatroniState {
    CREATING_REPLICA("creating replica", 4),
    RUNNING("running", 5),
    STARTING("starting", 6),
    STOPPED("stopped", 12),
    /** The node is not reporting its status. */
    UNKNOWN("unknown", -1);

    final String label;
    final int number;

    PatroniState(String label, int number) {
        this.label = label;
        this.number = number;
    }

    static PatroniState of(Optional<NodeStatus> status) {
        return status.map(PatroniState::of).orElse(UNKNOWN);
    }

    private static PatroniState of(NodeStatus status) {
        return status.role() == NodeRole.WITNESS ? STOPPED : of(status.state());
    }

    private static PatroniState of(NodeState state) {
        return switch (state) {
            case RUNNING, STREAMING, CATCHING_UP, FENCED -> RUNNING;
            case CLONING -> CREATING_REPLICA;
            case STARTING -> STARTING;
            case REWINDING, STOPPED -> STOPPED;
        };
    }
}
