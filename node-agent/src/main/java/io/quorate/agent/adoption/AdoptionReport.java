package io.quorate.agent.adoption;

import java.util.ArrayList;
import java.util.List;

/**
 * Describes the consequences of adopting an existing data directory.
 *
 * @param shared the settings of this server that become cluster-wide
 * @param skipped the settings that do not, each with the reason
 * @param changes what will be different under Quorate
 * @param warnings conditions that do not prevent the adoption, but that the operator should know about
 * @param refusals problems that must be fixed first; empty if the directory can be adopted
 */
public record AdoptionReport(
        List<String> shared, List<String> skipped, List<String> changes, List<String> warnings, List<String> refusals) {
    public AdoptionReport {
        shared = List.copyOf(shared);
        skipped = List.copyOf(skipped);
        changes = List.copyOf(changes);
        warnings = List.copyOf(warnings);
        refusals = List.copyOf(refusals);
    }

    public boolean isAllowed() {
        return refusals.isEmpty();
    }

    /** Collects the entries of a report. */
    static final class Draft {
        private final List<String> shared = new ArrayList<>();
        private final List<String> skipped = new ArrayList<>();
        private final List<String> changes = new ArrayList<>();
        private final List<String> warnings = new ArrayList<>();
        private final List<String> refusals = new ArrayList<>();

        void share(String text) {
            shared.add(text);
        }

        void skip(String text) {
            skipped.add(text);
        }

        void change(String text) {
            changes.add(text);
        }

        void warn(String text) {
            warnings.add(text);
        }

        void refuse(String text) {
            refusals.add(text);
        }

        AdoptionReport report() {
            return new AdoptionReport(shared, skipped, changes, warnings, refusals);
        }
    }
}
