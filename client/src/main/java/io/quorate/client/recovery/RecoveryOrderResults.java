package io.quorate.client.recovery;

import io.quorate.client.Outcome;
import io.quorate.client.invocation.ExitCode;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;

/** Summarizes which survivors have accepted a recovery order, with a message for each survivor. */
public final class RecoveryOrderResults {
    private final List<String> accepted = new ArrayList<>();
    private final List<String> others = new ArrayList<>();
    private final List<String> messages = new ArrayList<>();
    private ExitCode end = ExitCode.OK;

    /**
     * Evaluates the outcomes.
     *
     * @param outcomes the outcome on each survivor, by name
     */
    <T> RecoveryOrderResults(SortedMap<String, Outcome<T>> outcomes) {
        for (Map.Entry<String, Outcome<T>> each : outcomes.entrySet()) {
            each.getValue().accept(new Entry<>(each.getKey()));
        }
        if (!accepted.isEmpty() && end == ExitCode.NO_QUORUM) {
            // Some survivors have accepted the order, so NO_QUORUM, which means that nothing was changed, would be
            // wrong.
            end = ExitCode.REFUSED;
        }
    }

    List<String> accepted() {
        return accepted;
    }

    /** Returns the survivors that did not accept the order, or whose outcome is unknown. */
    List<String> others() {
        return others;
    }

    List<String> messages() {
        return messages;
    }

    boolean isComplete() {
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
            messages.add(name + " accepted the recovery order");
            return accepted.add(name);
        }

        @Override
        public Boolean refused(String reason) {
            return recordFailure(name + " refused the recovery order: " + reason, ExitCode.REFUSED);
        }

        @Override
        public Boolean invalid(String reason) {
            return refused(reason);
        }

        @Override
        public Boolean unreached(String reason) {
            return recordFailure(
                    name + " could not be reached and did not receive the recovery order: " + reason,
                    ExitCode.NO_QUORUM);
        }

        @Override
        public Boolean unknown(String reason) {
            return recordFailure(
                    "could not determine whether " + name + " accepted the recovery order: " + reason,
                    ExitCode.OUTCOME_UNKNOWN);
        }

        /**
         * Records a failure. For the exit code, an unknown outcome takes precedence over a refusal, and a refusal over
         * an unreachable node.
         */
        private Boolean recordFailure(String message, ExitCode code) {
            messages.add("clusterctl: " + message);
            if (end == ExitCode.OK || end == ExitCode.NO_QUORUM || code == ExitCode.OUTCOME_UNKNOWN) {
                end = code;
            }
            return others.add(name);
        }
    }
}
