package io.quorate.agent.feature.adoption;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Describes the consequences of adopting an existing data directory.
 *
 * @param refusals problems that must be fixed first, other than a running server
 * @param runningServer the message about the server that is running in the directory, if there is one
 * @param warnings what stops working or is lost unless the operator acts, most harmful first
 * @param changes what else will be different under Quorate
 * @param shared the settings of this server that become cluster-wide
 * @param skipped the settings that do not, each with the reason
 * @param details facts that need no action
 */
public record AdoptionReport(
        List<String> refusals,
        Optional<String> runningServer,
        List<String> warnings,
        List<String> changes,
        List<String> shared,
        List<String> skipped,
        List<String> details) {
    public AdoptionReport {
        refusals = List.copyOf(refusals);
        warnings = List.copyOf(warnings);
        changes = List.copyOf(changes);
        shared = List.copyOf(shared);
        skipped = List.copyOf(skipped);
        details = List.copyOf(details);
    }

    public boolean isAllowed() {
        return refusals.isEmpty() && runningServer.isEmpty();
    }

    /** Returns this report with one more change. */
    public AdoptionReport withChange(String change) {
        List<String> all = Stream.concat(changes.stream(), Stream.of(change)).toList();
        return new AdoptionReport(refusals, runningServer, warnings, all, shared, skipped, details);
    }

    /**
     * Returns the report as lines for the operator, starting with what would break.
     *
     * @param isComplete true to include the lines that need no action
     */
    public List<String> lines(boolean isComplete) {
        List<String> lines = new ArrayList<>();
        refusals.forEach(text -> lines.add("refused: " + text));
        warnings.forEach(text -> lines.add("warning: " + text));
        changes.forEach(text -> lines.add("will change: " + text));
        if (isComplete) {
            details.forEach(text -> lines.add("note: " + text));
            shared.forEach(text -> lines.add("will apply to all nodes: " + text));
            skipped.forEach(text -> lines.add("will not be applied to other nodes: " + text));
        } else if (!shared.isEmpty()) {
            lines.add("will apply to all nodes: " + shared.size()
                    + " parameters and rules; 'quorate-agent adopt-check --all' lists them");
        }
        runningServer.ifPresent(text -> lines.add("refused: " + text));
        return lines;
    }

    /** Collects the entries of a report. */
    static final class Draft {
        private final boolean isComplete;
        private final List<String> refusals = new ArrayList<>();
        private final List<String> losses = new ArrayList<>();
        private final List<String> warnings = new ArrayList<>();
        private final List<String> changes = new ArrayList<>();
        private final List<String> shared = new ArrayList<>();
        private final List<String> skipped = new ArrayList<>();
        private final List<String> details = new ArrayList<>();
        private Optional<String> runningServer = Optional.empty();

        /**
         * Starts a report.
         *
         * @param isComplete true if long lists of names must not be shortened
         */
        Draft(boolean isComplete) {
            this.isComplete = isComplete;
        }

        boolean isComplete() {
            return isComplete;
        }

        void refuse(String text) {
            refusals.add(text);
        }

        void refuseRunningServer(String text) {
            runningServer = Optional.of(text);
        }

        /** Adds a warning that precedes the others. */
        void warnOfDataLoss(String text) {
            losses.add(text);
        }

        /** Adds something that stops working unless the operator acts. */
        void warn(String text) {
            warnings.add(text);
        }

        /** Adds a difference from the server as it ran. */
        void change(String text) {
            changes.add(text);
        }

        /** Adds a fact that only the complete report shows. */
        void detail(String text) {
            details.add(text);
        }

        void share(String text) {
            shared.add(text);
        }

        void skip(String text) {
            skipped.add(text);
        }

        AdoptionReport report() {
            List<String> allWarnings =
                    Stream.concat(losses.stream(), warnings.stream()).toList();
            return new AdoptionReport(refusals, runningServer, allWarnings, changes, shared, skipped, details);
        }
    }
}
