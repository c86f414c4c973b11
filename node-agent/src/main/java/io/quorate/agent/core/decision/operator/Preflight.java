package io.quorate.agent.core.decision.operator;

import io.quorate.consensus.model.NodeId;
import java.util.List;
import java.util.Optional;

/** The result of the checks that run before a switchover or failover. */
public sealed interface Preflight {

    /**
     * All checks have passed.
     *
     * @param from the current lease holder, if any
     * @param findings the facts on which the result is based, for the operator
     */
    record Ready(Optional<NodeId> from, NodeId to, List<String> findings) implements Preflight {
        public Ready {
            findings = List.copyOf(findings);
        }
    }

    /**
     * At least one check has failed.
     *
     * @param reasons at least one message for the operator
     */
    record Refused(List<String> reasons) implements Preflight {
        public Refused {
            reasons = List.copyOf(reasons);
        }
    }
}
