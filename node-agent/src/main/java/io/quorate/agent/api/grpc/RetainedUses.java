package io.quorate.agent.api.grpc;

import io.quorate.agent.feature.upgrade.ReturnTarget;
import io.quorate.agent.postgres.rejoin.RetainedEntry;
import io.quorate.agent.postgres.rejoin.RetainedEntry.Reason;
import io.quorate.consensus.model.DatabaseReplacement;
import io.quorate.consensus.model.NodeId;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** Describes what an item of retained data can still be used for. This class has no side effects. */
final class RetainedUses {
    private RetainedUses() {}

    /**
     * Returns the uses, which an operator gives up by deleting the item.
     *
     * @param history the cluster's data replacements, oldest first
     * @param version the major version of the item
     */
    static List<String> of(
            RetainedEntry entry, Optional<Integer> version, NodeId self, List<DatabaseReplacement> history) {
        List<String> uses = new ArrayList<>();
        Optional<DatabaseReplacement> replacement = history.stream()
                .filter(each -> entry.system().equals(Optional.of(each.before())))
                .reduce((earlier, later) -> later);
        if (entry.isReturnable()
                && replacement.filter(each -> each.holder().equals(self)).isPresent()) {
            boolean isUpgrade = entry.reason() != Reason.RESTORE
                    && version.filter(old -> old != replacement.get().majorVersion())
                            .isPresent();
            if (!isUpgrade && ReturnTarget.ofUndo(history).equals(replacement)) {
                uses.add("restore --undo");
            } else if (ReturnTarget.ofRedo(history).equals(replacement)) {
                uses.add("restore --redo");
            } else if (replacement.get().equals(history.getLast())) {
                uses.add("upgrade-server --back");
            } else if (!isUpgrade) {
                uses.add("restore --undo, once the later replacements have been undone");
            }
        }
        entry.discarded().ifPresent(wal -> uses.add("recovering " + wal));
        if (entry.reason() == Reason.ARCHIVING) {
            uses.add("filling a gap in the WAL archive");
        }
        if (uses.isEmpty() && entry.system().isPresent()) {
            uses.add("reading old rows");
        }
        return uses;
    }
}
