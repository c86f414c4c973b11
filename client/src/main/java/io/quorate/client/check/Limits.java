package io.quorate.client.check;

import java.util.Arrays;
import java.util.Collection;
import java.util.EnumMap;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Collectors;

/** The thresholds of all checks that have thresholds. */
public final class Limits {
    private final Map<Check, Thresholds> thresholds = new EnumMap<>(Check.class);

    /** Creates the default thresholds, overridden by the given limits. */
    public Limits(Collection<Limit> warnings, Collection<Limit> criticals) {
        for (Check check : Check.values()) {
            check.defaultThresholds().ifPresent(defaults -> thresholds.put(check, defaults));
        }
        warnings.forEach(limit -> thresholds.computeIfPresent(
                limit.check(), (check, old) -> new Thresholds(old.unit(), limit.value(), old.critical())));
        criticals.forEach(limit -> thresholds.computeIfPresent(
                limit.check(), (check, old) -> new Thresholds(old.unit(), old.warning(), limit.value())));
    }

    /**
     * Returns the thresholds of the check.
     *
     * @param check a check that has thresholds
     */
    Thresholds of(Check check) {
        return Objects.requireNonNull(thresholds.get(check), check::word);
    }

    /** One threshold from the command line. */
    public record Limit(Check check, long value) {
        /**
         * Parses a threshold.
         *
         * @throws IllegalArgumentException if the text is not {@code CHECK=AMOUNT}; the message describes the expected
         *     format
         */
        public static Limit parse(String text) {
            String[] parts = text.split("=", 2);
            Check check = Arrays.stream(Check.values())
                    .filter(each ->
                            each.defaultThresholds().isPresent() && each.word().equals(parts[0]))
                    .findFirst()
                    .orElseThrow(() -> new IllegalArgumentException("'" + text + "', expected " + withThresholds()));
            return new Limit(
                    check, check.defaultThresholds().orElseThrow().unit().parse(parts.length == 1 ? "" : parts[1]));
        }

        private static String withThresholds() {
            return Arrays.stream(Check.values())
                    .filter(check -> check.defaultThresholds().isPresent())
                    .map(Check::word)
                    .collect(Collectors.joining(", ", "one of ", ", followed by = and an amount"));
        }
    }
}
