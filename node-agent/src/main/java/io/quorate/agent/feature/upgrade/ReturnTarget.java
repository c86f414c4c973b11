package io.quorate.agent.feature.upgrade;

import io.quorate.consensus.model.DatabaseReplacement;
import java.util.List;
import java.util.Optional;

/**
 * Determines from the history of data replacements which retained data the cluster returns to. This class has no side
 * effects.
 */
public final class ReturnTarget {
    private ReturnTarget() {}

    /**
     * Returns the replacement that retained the data from which the current data descends. A return to retained data is
     * skipped, so a second undo goes further back instead of repeating the restore.
     *
     * @param history the replacements, oldest first
     * @return empty if the current data is the oldest in the history
     */
    public static Optional<DatabaseReplacement> ofUndo(List<DatabaseReplacement> history) {
        if (history.isEmpty()) {
            return Optional.empty();
        }
        long present = history.getLast().after();
        return history.stream()
                .filter(each -> each.before() == present || each.after() == present)
                .findFirst()
                .filter(first -> first.after() == present)
                .flatMap(origin -> lastRetention(history, origin.before()));
    }

    /**
     * Returns the replacement that retained the data which the last undo to the current data left behind.
     *
     * @return empty if no undo has led to the current data; a return to an earlier major version does not count
     */
    public static Optional<DatabaseReplacement> ofRedo(List<DatabaseReplacement> history) {
        for (int i = history.size() - 1; i > 0; i--) {
            DatabaseReplacement step = history.get(i);
            boolean isUndo = ofUndo(history.subList(0, i))
                    .filter(target -> target.before() == step.after())
                    .isPresent();
            if (isUndo && step.after() == history.getLast().after()) {
                return step.majorVersion() < history.get(i - 1).majorVersion()
                        ? Optional.empty()
                        : lastRetention(history, step.before());
            }
        }
        return Optional.empty();
    }

    /** Finds where the data is now. It may have been in use again, and then retained by another node. */
    private static Optional<DatabaseReplacement> lastRetention(List<DatabaseReplacement> history, long system) {
        return history.stream().filter(each -> each.before() == system).reduce((earlier, later) -> later);
    }
}
