package io.quorate.client.settings;

import io.quorate.common.SecretMask;
import io.quorate.common.host.HbaRule;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.IntStream;

/** Chooses the position of a new pg_hba.conf rule, and explains it. PostgreSQL uses the first rule that matches. */
final class HbaOrder {
    private HbaOrder() {}

    /**
     * Returns the index at which a new rule has its intended effect. A rule that rejects all remaining clients comes
     * last, and all others come before those. Any other {@code reject} rule comes before the first rule that would
     * accept its clients, unless that rule is narrower and therefore an exception to it.
     */
    static int position(List<String> lines, String line) {
        Optional<HbaRule> rule = HbaRule.parse(line);
        if (rule.filter(HbaRule::isFinalReject).isPresent()) {
            return lines.size();
        }
        int end = lines.size();
        while (end > 0
                && HbaRule.parse(lines.get(end - 1))
                        .filter(HbaRule::isFinalReject)
                        .isPresent()) {
            end--;
        }
        return rule.filter(HbaRule::rejects)
                .flatMap(added ->
                        first(lines, other -> accepts(other, added) && (other.covers(added) || !added.covers(other))))
                .orElse(end);
    }

    /** Returns a message if the rule at this index may not do what its author expects from appending it. */
    static Optional<String> remark(List<String> lines, int index) {
        return HbaRule.parse(lines.get(index)).flatMap(rule -> {
            String name = "'" + SecretMask.rule(lines.get(index)) + "'";
            String hint = "; change the order with 'clusterctl settings edit'";
            List<String> before = lines.subList(0, index);
            List<String> after = lines.subList(index + 1, lines.size());
            boolean isPartial = rule.rejects() && !rule.isFinalReject();
            return first(before, other -> other.covers(rule))
                    .map(at -> "warning: " + name + " has no effect, because '" + SecretMask.rule(before.get(at))
                            + "' matches first" + hint)
                    .or(() -> first(before, other -> isPartial && accepts(other, rule))
                            .map(at -> "warning: " + name + " does not reject the clients that '"
                                    + SecretMask.rule(before.get(at)) + "' accepts first" + hint))
                    .or(() -> first(after, other -> isPartial && accepts(other, rule))
                            .map(at -> name + " is placed before '" + SecretMask.rule(after.get(at))
                                    + "', which would otherwise accept its clients"));
        });
    }

    private static boolean accepts(HbaRule rule, HbaRule clientsOf) {
        return !rule.rejects() && rule.mayOverlap(clientsOf);
    }

    private static Optional<Integer> first(List<String> lines, Predicate<HbaRule> condition) {
        return IntStream.range(0, lines.size())
                .filter(at -> HbaRule.parse(lines.get(at)).filter(condition).isPresent())
                .boxed()
                .findFirst();
    }
}
