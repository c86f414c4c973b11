package io.quorate.agent.feature.upgrade.model;

import io.quorate.agent.feature.backup.model.RestorePoint;
import io.quorate.common.OperationKind;
import java.nio.file.Path;

/** A request to replace the cluster's data with another database system. */
public sealed interface Replacement {
    OperationKind kind();

    /** Returns the name of the operation in messages. */
    String operation();

    /** Returns the operation and its target, as a noun phrase for the list of operations. */
    String description();

    /** Returns the event that records the request. */
    String event();

    /** Returns the phase in which PostgreSQL is down. */
    String work();

    /** Returns true if the client displays warnings. Otherwise a severe warning is a reason to refuse. */
    boolean showsWarnings();

    /**
     * An upgrade to another major version of PostgreSQL.
     *
     * @param isLinked whether the new data shares its files with the old data, which is fast and needs no disk space but
     *     cannot be rolled back
     * @param keepsStandbys with {@code isLinked}: whether the standbys link their own files too, instead of being cloned
     */
    record Upgrade(int majorVersion, boolean isLinked, boolean keepsStandbys, boolean showsWarnings)
            implements Replacement {
        @Override
        public OperationKind kind() {
            return OperationKind.UPGRADE;
        }

        @Override
        public String operation() {
            return "upgrade";
        }

        @Override
        public String description() {
            return "upgrade to PostgreSQL " + majorVersion;
        }

        @Override
        public String event() {
            return "upgrading PostgreSQL to major version " + majorVersion
                    + (keepsStandbys ? ", keeping the standbys" : "");
        }

        @Override
        public String work() {
            return "running pg_upgrade";
        }
    }

    /** A restore of an earlier state from a backup. */
    record Restore(RestorePoint point) implements Replacement {
        @Override
        public OperationKind kind() {
            return OperationKind.RESTORE;
        }

        @Override
        public String operation() {
            return "restore";
        }

        @Override
        public String description() {
            return "restore to " + point;
        }

        @Override
        public String event() {
            return "restoring " + point;
        }

        @Override
        public String work() {
            return "replaying WAL up to " + point;
        }

        @Override
        public boolean showsWarnings() {
            return false;
        }
    }

    /** A restore from a data directory on this node, which the operator has repaired or restored with another tool. */
    record FromDirectory(Path path) implements Replacement {
        @Override
        public OperationKind kind() {
            return OperationKind.RESTORE;
        }

        @Override
        public String operation() {
            return "restore";
        }

        @Override
        public String description() {
            return "restore from a data directory";
        }

        @Override
        public String event() {
            return "restoring from a data directory";
        }

        @Override
        public String work() {
            return "switching to the supplied data directory";
        }

        @Override
        public boolean showsWarnings() {
            return true;
        }
    }

    /**
     * A return to retained data, which is used again in the state in which it was left.
     *
     * @param system the unsigned identifier of that database system
     * @param isUndo whether the operator asked to undo a restore, so that the request must not undo an upgrade
     */
    record Rollback(long system, boolean isUndo, boolean showsWarnings) implements Replacement {
        @Override
        public OperationKind kind() {
            return OperationKind.ROLLBACK;
        }

        @Override
        public String operation() {
            return isUndo ? "undo" : description();
        }

        @Override
        public String description() {
            return "return to the retained data";
        }

        @Override
        public String event() {
            return isUndo ? "undoing a restore" : "returning to the data that was retained";
        }

        @Override
        public String work() {
            return "switching back to the retained data";
        }
    }
}
