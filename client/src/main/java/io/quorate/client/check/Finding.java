package io.quorate.client.check;

import java.util.List;
import java.util.Optional;

/**
 * The result of one check.
 *
 * @param node the checked node; empty for a cluster-wide check
 */
public record Finding(Check check, Optional<String> node, Judgement judgement) {
    /** A verdict, with the message that explains it and the measured values that it is based on. */
    public record Judgement(Verdict verdict, String text, List<Measurement> measurements) {
        public Judgement {
            measurements = List.copyOf(measurements);
        }

        static Judgement ok(String text) {
            return new Judgement(Verdict.OK, text, List.of());
        }

        static Judgement warning(String text) {
            return new Judgement(Verdict.WARNING, text, List.of());
        }

        static Judgement critical(String text) {
            return new Judgement(Verdict.CRITICAL, text, List.of());
        }

        static Judgement unknown(String text) {
            return new Judgement(Verdict.UNKNOWN, text, List.of());
        }

        /** Creates a result whose verdict follows from comparing one value with its thresholds. */
        static Judgement fromThresholds(Thresholds thresholds, long value, String text) {
            return new Judgement(thresholds.judge(value), text, List.of(new Measurement("", value, thresholds)));
        }

        Judgement atLeast(Verdict least) {
            return new Judgement(Verdict.worst(List.of(verdict, least)), text, measurements);
        }
    }

    /**
     * A measured value and its thresholds.
     *
     * @param name distinguishes several values of one check; empty if the check has only one
     */
    public record Measurement(String name, long value, Thresholds thresholds) {}
}
