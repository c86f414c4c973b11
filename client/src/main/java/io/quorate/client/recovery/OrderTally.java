package io.quorate.client.recovery;

import io.quorate.client.Outcome;
import io.quorate.client.invocation.ExitCode;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;

/** Summarizes which survivors have accepted a recovery order, with a message for each survivor. */
public final class OrderTally {
    private final List<String> taken = new ArrayList<>();
    private final List<String> others = new ArrayList<>();
    private final List<String> sentences = new ArrayList<>();
    private ExitCode end = ExitCode.OK;

    /**
     * Evaluates the outcomes.
     *
     * @param outcomes the outcome on each survivor, by name
     */
    <T> OrderTally(SortedMap<String, Outcome<T>> outcomes) {
        for (Map.Entry<String, Outcome<T>> each : outcomes.entrySet()) {
            each.getValue().accept(new Entry<>(each.getKey()));
        }
        if (!taken.isEmpty() && end == ExitCode.NO_QUORUM) {
            // Some survivors have accepted the order, so NO_QUORUM, which means that nothing was changed, would be
            // wrong.
            end = ExitCode.REFUSED;
        }
    }

    List<String> taken() {
        return taken;
    }

    /** Returns the survivors that did not accept the order, or whose outcome is unknown. */
    List<String> others() {
        return others;
    }

    List<String> sentences() {
        return sentences;
    }

    boolean isWhole() {
        return others.isEmpty();
    }

    ExitCode exitCode() {
        return end;
    }

    private final class Entry<T> implements Outcome.Handler<T, Boolean> {
        private final String name;

        Entry(String name) {
            this.name = name;
        }

        @Override
        public Boolean done(T value) {
            sentences.add(name + " accepted the recovery order");
            return taken.add(name);
        }

        @Override
        public Boolean refused(String reason) {
            return not(name + " refused the recovery order: " + reason, ExitCode.REFUSED);
        }

        @Override
        public Boolean invalid(String reason) {
            return refused(reason);
        }

        @Override
        public Boolean unreached(String reason) {
            return not(name + " could not be reached and did not receive the recovery order: " + reason, ExitCode.NO_QUORUM);
        }

        @Override
        public Boolean unknown(String reason) {
            return not("could not determine whether " + name + " accepted the recovery order: " + reason, ExitCode.OUTCOME_UNKNOWN);
        }

        /**
         * Records a failure. For the exit code, an unknown outcome takes precedence over a refusal, and a refusal over
         * an unreachable node.
         */
        private Boolean not(String sentence, ExitCode code) {
            sentences.add("clusterctl: " + sentence);
            if (end == ExitCode.OK || end == ExitCode.NO_QUORUM || code == ExitCode.OUTCOME_UNKNOWN) {
                end = code;
            }
            return others.add(name);
        }
    }
}
