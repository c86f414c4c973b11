package io.quorate.agent.simulation;

import io.quorate.agent.core.observation.NodeStatus;
import io.quorate.consensus.command.ClusterCommand;
import io.quorate.consensus.model.Epoch;
import io.quorate.consensus.model.NodeId;

/** A property that must hold under all faults. Each method throws a {@link Violation} if the property is violated. */
interface Invariant {
    /** Checks the invariant after every event. */
    default void check() {}

    default void promotionCalled(NodeId node, Epoch epoch) {}

    default void becameWritable(SimPostgres primary) {}

    /** Called when a primary becomes writable without a promotion. */
    default void timelineContinued(SimPostgres primary) {}

    default void restartStepCompleted(Moment step) {}

    /** Called after a step that a policy change can need, whether or not a change is pending. */
    default void policyStepCompleted(Moment step) {}

    /** Called after a start that no agent has made. */
    default void startedByHand(SimPostgres server) {}

    /** Called when a server, including a standby, starts to accept connections. */
    default void admitted(SimPostgres server) {}

    /** Called when a client starts a write, before the outcome is known. */
    default void writeStarted(SimPostgres primary, Wal write) {}

    /** Called when a write was acknowledged to a client. */
    default void acknowledged(SimPostgres primary, Wal write) {}

    /** Called when a client stops waiting for a write, which makes the write visible to all sessions. */
    default void cancelled(Wal write) {}

    /** Called when a client has read all writes up to the given position. */
    default void read(SimPostgres primary, Wal upTo) {}

    /** Called when an agent publishes its status. */
    default void published(NodeStatus status) {}

    /** Called when a command was applied without being rejected. */
    default void committed(ClusterCommand command) {}
}
