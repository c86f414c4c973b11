package io.quorate.agent.events;

import io.quorate.agent.decision.operator.OperatorRule;
import io.quorate.agent.decision.operator.Remedies;
import io.quorate.common.EventCode;
import io.quorate.consensus.model.Epoch;
import io.quorate.consensus.model.NodeId;
import java.util.List;
import java.util.stream.Stream;

/**
 * One decision, as its maker tells it.
 *
 * @param epoch the last one that had been granted
 * @param rule of the rule books; empty where none decided
 * @param what one sentence
 * @param facts what it rested on
 * @param requestedBy empty where nobody asked for it
 */
public record Note(Epoch epoch, String rule, String what, List<String> facts, String requestedBy) {
    public Note {
        facts = List.copyOf(facts);
    }

    /** What a rule decided. */
    public static Note ofRule(Epoch epoch, String rule, String what, List<String> facts) {
        return new Note(epoch, rule, what, facts, "");
    }

    /** What happened, or was decided outside of the books. */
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

    /** Why a node's operation failed, with what to do about it. */
    public static Note failed(Epoch epoch, NodeId node, String why) {
        return of(
                epoch,
                EventCode.OPERATION_FAILED,
                why,
                List.of("remedy: " + Remedies.of(node, why).text()));
    }

    /** What a person asked for, and did not get. */
    public static Note refused(Epoch epoch, OperatorRule rule, List<String> reasons, String requestedBy) {
        return new Note(epoch, rule.id(), "refuses " + rule.subject(), reasons, requestedBy);
    }

    /** What a person asked for. */
    public static Note asked(Epoch epoch, String what, String requestedBy) {
        return new Note(epoch, "", what, List.of(), requestedBy);
    }
}
