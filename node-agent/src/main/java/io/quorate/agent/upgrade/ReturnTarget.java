package io.quorate.agent.upgrade;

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
        long present = history.get(history.size() - 1).after();
        return history.stream()
                .filter(each -> each.before() == present || each.after() == present)
                .findFirst()
                .filter(first -> first.after() == present)
                // That data may have been in use again since, and then retained by another node.
                .flatMap(origin -> history.stream()
                        .filter(each -> each.before() == origin.before())
                        .reduce((earlier, later) -> later));
    }
}
