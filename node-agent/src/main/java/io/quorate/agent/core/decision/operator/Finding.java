package io.quorate.agent.core.decision.operator;

import io.quorate.common.Hint;
import io.quorate.common.ProblemCode;
import io.quorate.common.ProblemSeverity;
import io.quorate.common.Remark;
import io.quorate.consensus.model.NodeId;
import java.util.Optional;

/**
 * A problem that an operator should know about, with a hint on how to fix it. A problem without a node concerns the
 * whole cluster.
 */
public record Finding(ProblemSeverity severity, Optional<NodeId> node, String code, String what, Hint hint) {
    static Finding ofCluster(ProblemCode code, String what) {
        return new Finding(code.harm(), Optional.empty(), code.id(), what, code.hint(""));
    }

    /** Creates a problem of the cluster whose hint refers to the given node. */
    static Finding ofCluster(ProblemCode code, NodeId subject, String what) {
        return ofCluster(code, what).withHint(code.hint(subject.name()));
    }

    static Finding of(NodeId node, ProblemCode code, String what) {
        return of(node, code.remark(what));
    }

    static Finding of(NodeId node, Remark remark) {
        ProblemCode code = remark.code();
        return new Finding(code.harm(), Optional.of(node), remark.id(), remark.text(), code.hint(node.name()));
    }

    public String remedy() {
        return hint.text();
    }

    Finding withSeverity(ProblemSeverity other) {
        return new Finding(other, node, code, what, hint);
    }

    Finding withHint(Hint other) {
        return new Finding(severity, node, code, what, other);
    }

    /** Replaces the hint if there is a more specific one. */
    Finding preferring(Optional<Hint> specific) {
        return specific.map(this::withHint).orElse(this);
    }

    /** Replaces the text of the hint with more specific advice, and keeps its commands. */
    Finding withAdvice(String text) {
        return withHint(hint.withText(text));
    }
}
