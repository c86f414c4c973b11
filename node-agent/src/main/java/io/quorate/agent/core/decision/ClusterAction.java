package io.quorate.agent.core.decision;

import io.quorate.consensus.command.ClusterCommand;
import io.quorate.consensus.model.NodeId;

/** An action that the coordinator can take. */
public sealed interface ClusterAction {

    <R> R accept(Handler<R> handler);

    /** Takes no action, for a reason that is reported to operators. */
    record Wait(String reason) implements ClusterAction {
        @Override
        public <R> R accept(Handler<R> handler) {
            return handler.await(this);
        }
    }

    /** Proposes a command. The state machine checks its preconditions. */
    record Propose(ClusterCommand command) implements ClusterAction {
        @Override
        public <R> R accept(Handler<R> handler) {
            return handler.propose(this);
        }
    }

    /** Transfers Raft leadership to another voter. */
    record TransferLeadership(NodeId to) implements ClusterAction {
        @Override
        public <R> R accept(Handler<R> handler) {
            return handler.transferLeadership(this);
        }
    }

    /** Gives up Raft leadership without choosing the next leader. */
    record StepDown() implements ClusterAction {
        @Override
        public <R> R accept(Handler<R> handler) {
            return handler.stepDown();
        }
    }

    /** A visitor with one method for each action. */
    interface Handler<R> {
        R await(Wait action);

        R propose(Propose action);

        R transferLeadership(TransferLeadership action);

        R stepDown();
    }
}
