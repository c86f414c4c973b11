package io.quorate.client.check;

import java.util.Arrays;
import java.util.Collection;
import java.util.List;
import java.util.stream.Collectors;

/** The thresholds of all checks that have thresholds. */
public final class Limits {
    private final List<Limit> warnings;
    private final List<Limit> criticals;

    /** Creates the default thresholds, overridden by the given limits. */
    public Limits(Collection<Limit> warnings, Collection<Limit> criticals) {
        this.warnings = List.copyOf(warnings);
        this.criticals = List.copyOf(criticals);
    }

    /**
     * Returns the thresholds of the check.
     *
     * @param check a check that has thresholds
     */
    Thresholds of(Check check) {
        return overridden(check, check.defaultThresholds().orElseThrow());
    }

    /**
     * Returns the thresholds for the slots of a server. The defaults grow in proportion if the server's limit is above the
     * default CRITICAL threshold.
     *
     * @param limitBytes the value of {@code max_slot_wal_keep_size}, or 0 if there is no limit or it is unknown
     */
    Thresholds ofSlots(long limitBytes) {
        Thresholds least = Check.SLOTS.defaultThresholds().orElseThrow();
        long critical = Math.max(least.critical(), limitBytes);
        long warning = critical / (least.critical() / least.warning());
        return overridden(Check.SLOTS, new Thresholds(least.unit(), warning, critical));
    }

    private Thresholds overridden(Check check, Thresholds defaults) {
        return new Thresholds(
                defaults.unit(),
                last(warnings, check, defaults.warning()),
                last(criticals, check, defaults.critical()));
    }

    private static long last(List<Limit> limits, Check check, long otherwise) {
        return limits.reversed().stream()
                .filter(limit -> limit.check() == check)
                .map(Limit::value)
                .findFirst()
                .orElse(otherwise);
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
