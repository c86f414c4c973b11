package io.quorate.consensus.command;

import io.quorate.consensus.model.NodeId;
import java.util.List;
import java.util.Optional;

/**
 * The justification for a lease grant. It is part of the command, so that every replica validates the grant in the same
 * way.
 */
public sealed interface Evidence {

    <R> R accept(Handler<R> handler);

    /**
     * Returns the election promises that the grant is based on, at most one per node. The list is empty for the first
     * primary.
     */
    List<Promise> promises();

    default Optional<Promise> promiseOf(NodeId node) {
        return promises().stream()
                .filter(promise -> promise.node().equals(node))
                .findFirst();
    }

    /**
     * Evidence for the first grant: the cluster has no data yet, or exactly one node has data, so no node can be ahead
     * of the grantee.
     */
    record FirstPrimary() implements Evidence {
        @Override
        public List<Promise> promises() {
            return List.of();
        }

        @Override
        public <R> R accept(Handler<R> handler) {
            return handler.firstPrimary(this);
        }
    }

    /**
     * Evidence that consists of the promises of data members, including the grantee. The grantee's WAL is not behind
     * that of any of these members.
     */
    record Promises(List<Promise> promises) implements Evidence {
        public Promises {
            promises = List.copyOf(promises);
        }

        @Override
        public <R> R accept(Handler<R> handler) {
            return handler.promises(this);
        }
    }

    /**
     * Evidence for a manual failover: an operator chose the node and accepts the loss of any WAL that the node lacks.
     */
    record OperatorChoice(long switchoverId, List<Promise> promises) implements Evidence {
        public OperatorChoice {
            promises = List.copyOf(promises);
        }

        @Override
        public <R> R accept(Handler<R> handler) {
            return handler.operatorChoice(this);
        }
    }

    /** A visitor with one method for each type of evidence. */
    interface Handler<R> {
        R firstPrimary(FirstPrimary evidence);

        R promises(Promises evidence);

        R operatorChoice(OperatorChoice evidence);
    }
}
