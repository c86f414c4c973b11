package io.quorate.agent.core.decision.operator;

import java.util.List;
import java.util.Optional;
import java.util.function.Function;

/**
 * One condition that must hold before an operator's request is accepted.
 *
 * @param sentence the description that rules.md prints
 * @param refusals returns the messages that explain why the condition fails; the list is empty if it holds
 */
record Condition<Q>(String sentence, Function<Q, List<String>> refusals) {
    /** Returns a condition that produces at most one message. */
    static <Q> Condition<Q> single(String sentence, Function<Q, Optional<String>> refusal) {
        return new Condition<>(
                sentence, request -> refusal.apply(request).stream().toList());
    }

    /**
     * Returns a condition that is only documented here. Another component enforces it when the command is applied or
     * validated.
     */
    static <Q> Condition<Q> checkedBy(String checker, String sentence) {
        return new Condition<>(sentence + " (checked by " + checker + ")", request -> List.of());
    }
}
