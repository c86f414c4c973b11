package io.quorate.agent.upgrade.model;

import io.quorate.agent.backup.model.RecoveryPlan;
import io.quorate.agent.backup.model.RestorePoint;
import java.util.Optional;

/**
 * Which database system the cluster's data are to go on in.
 *
 * @param release major release of PostgreSQL, such as 18; of no meaning with {@code backTo} and {@code restore}
 * @param isLinked the new data share their files with the old ones: that is quick and needs no room, and there is no way back
 * @param backTo the database system that the data had before an upgrade, unsigned: it is used again as it was left
 * @param restore a state of before, out of a backup
 * @param isUndo with {@code backTo}: the operator asked to undo a restore, so the order must not undo an upgrade
 * @param showsWarnings the client displays warnings. Otherwise a severe warning is a reason to refuse
 * @param recoveryPlan with {@code restore}: the plan that the check has made, and whose backup it has copied
 */
public record UpgradeOrder(
        int release,
        boolean isLinked,
        Optional<Long> backTo,
        Optional<RestorePoint> restore,
        boolean isUndo,
        boolean showsWarnings,
        Optional<RecoveryPlan> recoveryPlan) {
    public static UpgradeOrder toVersion(int release, boolean isLinked, boolean showsWarnings) {
        return new UpgradeOrder(
                release, isLinked, Optional.empty(), Optional.empty(), false, showsWarnings, Optional.empty());
    }

    public static UpgradeOrder toRetained(long system, boolean isUndo, boolean showsWarnings) {
        return new UpgradeOrder(
                0, false, Optional.of(system), Optional.empty(), isUndo, showsWarnings, Optional.empty());
    }

    public static UpgradeOrder toRestore(RestorePoint point) {
        return new UpgradeOrder(0, false, Optional.empty(), Optional.of(point), false, false, Optional.empty());
    }

    /** Returns the order that carries out what the check has prepared. */
    public UpgradeOrder after(Findings check) {
        return new UpgradeOrder(release, isLinked, backTo, restore, isUndo, showsWarnings, check.recoveryPlan());
    }

    /** Returns the name of the operation in messages. */
    public String operation() {
        if (restore.isPresent()) {
            return "restore";
        }
        if (backTo.isPresent()) {
            return isUndo ? "undo" : "return to the retained data";
        }
        return "upgrade";
    }
}
