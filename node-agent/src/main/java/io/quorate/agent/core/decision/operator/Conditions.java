package io.quorate.agent.core.decision.operator;

import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;

/**
 * The conditions of one operator rule, grouped into steps. All failures of one step are reported together, and a later
 * step is evaluated only if the earlier steps have passed.
 *
 * @param <Q> the request, together with the view of the cluster against which it is checked
 */
final class Conditions<Q> {
    private final List<List<Condition<Q>>> steps;

    private Conditions(List<List<Condition<Q>>> steps) {
        this.steps = steps;
    }

    static <Q> Conditions<Q> of(Condition<Q> first) {
        return new Conditions<>(List.of(List.of(first)));
    }

    /** Returns a copy with the condition added to the last step. */
    Conditions<Q> and(Condition<Q> next) {
        List<List<Condition<Q>>> all = new ArrayList<>(steps);
        List<Condition<Q>> last = new ArrayList<>(all.remove(all.size() - 1));
        last.add(next);
        all.add(last);
        return new Conditions<>(all);
    }

    /** Returns a copy with the condition added as a new step. */
    Conditions<Q> then(Condition<Q> next) {
        List<List<Condition<Q>>> all = new ArrayList<>(steps);
        all.add(List.of(next));
        return new Conditions<>(all);
    }

    /** Returns a copy with the condition as a new first step. */
    Conditions<Q> after(Condition<Q> first) {
        List<List<Condition<Q>>> all = new ArrayList<>(steps);
        all.add(0, List.of(first));
        return new Conditions<>(all);
    }

    /** Adapts these conditions to a larger request type, from which {@code part} extracts the value to check. */
    <R> Conditions<R> within(Function<R, Q> part) {
        return new Conditions<>(steps.stream()
                .map(step -> step.stream()
                        .map(each -> new Condition<R>(
                                each.sentence(), request -> each.refusals().apply(part.apply(request))))
                        .toList())
                .toList());
    }

    /** Returns the messages of the first step that fails, or an empty list if all conditions hold. */
    List<String> refusals(Q request) {
        return steps.stream()
                .map(step -> step.stream()
                        .flatMap(condition -> condition.refusals().apply(request).stream())
                        .distinct()
                        .toList())
                .filter(found -> !found.isEmpty())
                .findFirst()
                .orElse(List.of());
    }

    List<String> sentences() {
        return steps.stream().flatMap(List::stream).map(Condition::sentence).toList();
    }
}
