package io.quorate.agent.core.events;

import io.quorate.agent.core.decision.operator.OperatorRule;
import io.quorate.agent.core.decision.operator.Remedies;
import io.quorate.common.EventCode;
import io.quorate.consensus.model.Epoch;
import io.quorate.consensus.model.NodeId;
import java.util.List;
import java.util.stream.Stream;

/**
 * An entry for the event log, which describes one decision.
 *
 * @param epoch the latest epoch at the time of the decision
 * @param rule the ID of the rule that made the decision; empty if no rule did
 * @param what one sentence that describes the decision
 * @param facts the facts on which the decision was based
 * @param requestedBy the user who requested the action; empty if it was automatic
 */
public record Note(Epoch epoch, String rule, String what, List<String> facts, String requestedBy) {
    public Note {
        facts = List.copyOf(facts);
    }

    /** Returns an event for a decision that a rule made. */
    public static Note ofRule(Epoch epoch, String rule, String what, List<String> facts) {
        return new Note(epoch, rule, what, facts, "");
    }

    /** Returns an event for an occurrence, or for a decision that was made outside the rule tables. */
    public static Note of(Epoch epoch, EventCode code, String what) {
        return of(epoch, code, what, List.of());
    }

    /** Creates an event with facts. The code is stored as the first fact. */
    public static Note of(Epoch epoch, EventCode code, String what, List<String> facts) {
        return new Note(
                epoch,
                "",
                what,
                Stream.concat(Stream.of(code.asFact()), facts.stream()).toList(),
                "");
    }

    /** Returns an event for a failed operation of a node, with the reason and a hint. */
    public static Note failed(Epoch epoch, NodeId node, String why) {
        return of(
                epoch,
                EventCode.OPERATION_FAILED,
                why,
                List.of("remedy: " + Remedies.of(node, why).text()));
    }

    /** Returns an event for an operator request that was refused. */
    public static Note refused(Epoch epoch, OperatorRule rule, List<String> reasons, String requestedBy) {
        return new Note(epoch, rule.id(), "refused " + rule.subject(), reasons, requestedBy);
    }

    /** Returns an event for an operator request. */
    public static Note requested(Epoch epoch, String what, String requestedBy) {
        return new Note(epoch, "", what, List.of(), requestedBy);
    }
}
