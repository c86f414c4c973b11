package io.quorate.common;

import java.util.Arrays;
import java.util.Locale;
import java.util.Optional;

/**
 * The kinds of operations that {@code clusterctl operations} lists, and of the requests that can conflict with them. The
 * names in lower case appear in JSON output and in status messages between agents, so a constant must never be renamed.
 * The steps of an agent's control loop have an {@link OperationCode} instead.
 */
public enum OperationKind {
    RESTORE,
    UPGRADE,
    /** A return to retained data, with {@code restore --undo} or {@code upgrade-server --back}. */
    ROLLBACK,
    /** The dry run of a restore, an upgrade or a rollback. */
    REPLACEMENT_CHECK,
    /** The rebuild of the planner statistics after an upgrade. */
    ANALYZE,
    BACKUP,
    VERIFICATION,
    DUMP,
    RESTART,
    RELOAD,
    REINIT,
    RETAINED_DELETE,
    ROLLING_RESTART,
    SWITCHOVER,
    FAILOVER,
    PAUSE,
    CLUSTER_STOP,
    DETACH,
    POLICY_CHANGE,
    CA_ROTATION,
    MEMBER_MOVE,
    /** The removal or replacement of a member, or a change of its properties. */
    MEMBER_CHANGE,
    SETTINGS_CHANGE,
    SCHEDULED,
    /** The periodic inspection of the backup repository, which is not listed. */
    INSPECTION,
    /** The demotion of the cluster to a standby cluster. */
    DEMOTE,
    /** The promotion of a standby cluster. It is one entry in the Raft log, and is not listed. */
    PROMOTE;

    /** Returns the kind with this identifier, or empty for a kind of a later version. */
    public static Optional<OperationKind> of(String id) {
        return Arrays.stream(values()).filter(kind -> kind.id().equals(id)).findFirst();
    }

    /** Returns the stable identifier, such as {@code restore}. */
    public String id() {
        return name().toLowerCase(Locale.ROOT);
    }

    /** Returns the ID of an operation of this kind on one node, such as {@code restore@n1}. */
    public String on(String node) {
        return id() + "@" + node;
    }
}
