package io.quorate.agent.adoption;

import java.util.ArrayList;
import java.util.List;

/**
 * What taking over an existing data directory means.
 *
 * @param shared what becomes the same on all nodes, as it is here
 * @param left what does not, each with the reason
 * @param changes what will be different under Quorate
 * @param warnings what works, and what its owner should know of
 * @param refusals what must be put right first; empty when the directory can be adopted
 */
public record AdoptionReport(
        List<String> shared, List<String> left, List<String> changes, List<String> warnings, List<String> refusals) {
    public AdoptionReport {
        shared = List.copyOf(shared);
        left = List.copyOf(left);
        changes = List.copyOf(changes);
        warnings = List.copyOf(warnings);
        refusals = List.copyOf(refusals);
    }

    public boolean isAllowed() {
        return refusals.isEmpty();
    }

    /** Collects the parts. */
    static final class Draft {
        private final List<String> shared = new ArrayList<>();
        private final List<String> left = new ArrayList<>();
        private final List<String> changes = new ArrayList<>();
        private final List<String> warnings = new ArrayList<>();
        private final List<String> refusals = new ArrayList<>();

        void share(String text) {
            shared.add(text);
        }

        void leave(String text) {
            left.add(text);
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
            return new AdoptionReport(shared, left, changes, warnings, refusals);
        }
    }
}
