package io.quorate.agent.upgrade;

import io.quorate.consensus.model.DatabaseReplacement;
import java.util.List;
import java.util.Optional;

/** Determines from the history of replacements which retained data the cluster returns to. Pure. */
public final class ReturnTarget {
    private ReturnTarget() {}

    /**
     * Returns the replacement that retained the data from which the present data descend. A return to retained data is skipped, so a second undo
     * goes further back instead of repeating the restore.
     *
     * @param history oldest first
     * @return empty if the present data are the oldest that the history knows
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
                // Those data may have been in use again since, and then they were retained by another node.
                .flatMap(origin -> history.stream()
                        .filter(each -> each.before() == origin.before())
                        .reduce((earlier, later) -> later));
    }
}
