package io.quorate.agent.core.observation;

import io.quorate.common.ProblemCode;
import java.util.Locale;

/**
 * A condition of a node's PostgreSQL or disks that the lease and the role do not show. Each has a {@link ProblemCode} of the same name.
 */
public enum HealthCondition {
    SHARED_MEMORY_LOST(Effect.WRITES_REFUSED, Scope.NODE),
    CATALOG_UNREADABLE(Effect.WRITES_REFUSED, Scope.NODE),
    RESOURCES_EXHAUSTED(Effect.WRITES_REFUSED, Scope.NODE),
    XID_LIMIT(Effect.WRITES_REFUSED, Scope.PRIMARY),
    MULTIXACT_LIMIT(Effect.WRITES_REFUSED, Scope.PRIMARY),
    READ_ONLY(Effect.WRITES_REFUSED, Scope.PRIMARY),
    CONNECTIONS_REFUSED(Effect.WRITES_REFUSED, Scope.PRIMARY),
    CONNECTIONS_EXHAUSTED(Effect.WRITES_REFUSED, Scope.SERVER),
    COMMITS_WAIT(Effect.WRITES_REFUSED, Scope.PRIMARY),
    CERTIFICATE_INVALID(Effect.WRITES_REFUSED, Scope.SERVER),
    VOLUME_FULL(Effect.WRITES_REFUSED, Scope.SERVER),
    REPLAY_STALLED(Effect.NOT_REPLAYING, Scope.STANDBY),
    CHECK_FAILED(Effect.UNKNOWN, Scope.SERVER),
    DATA_DAMAGED(Effect.WARNING, Scope.NODE),
    WRAPAROUND_NEAR(Effect.WARNING, Scope.PRIMARY),
    CERTIFICATE_EXPIRING(Effect.WARNING, Scope.SERVER),
    CONFIGURATION_INVALID(Effect.WARNING, Scope.NODE),
    PROGRAMS_UNAVAILABLE(Effect.WARNING, Scope.NODE),
    SERVER_OUTDATED(Effect.WARNING, Scope.SERVER),
    DISK_LOW(Effect.DISK_SPACE, Scope.NODE),
    DISK_CRITICAL(Effect.DISK_SPACE, Scope.NODE),
    STOPPED_FOR_DISK(Effect.DISK_SPACE, Scope.NODE);

    /** What a condition means for clients. */
    public enum Effect {
        /** On the primary, clients cannot write. */
        WRITES_REFUSED,
        NOT_REPLAYING,
        /** Any other condition may be present without being reported. */
        UNKNOWN,
        WARNING,
        DISK_SPACE
    }

    /**
     * The roles for which a condition is reported. Standbys see the primary's catalogs too, but only the primary
     * reports conditions that come from them.
     */
    private enum Scope {
        PRIMARY,
        STANDBY,
        SERVER,
        NODE
    }

    private final Effect effect;
    private final Scope scope;

    HealthCondition(Effect effect, Scope scope) {
        this.effect = effect;
        this.scope = scope;
    }

    public Effect effect() {
        return effect;
    }

    public String summary() {
        return problemCode().summary();
    }

    public ProblemCode problemCode() {
        return ProblemCode.valueOf(name());
    }

    /** Returns the name by which programs recognize the condition. */
    public String code() {
        return name().toLowerCase(Locale.ROOT);
    }

    public HealthIssue issue(String detail) {
        return new HealthIssue(this, detail);
    }

    boolean appliesTo(NodeRole role) {
        return switch (scope) {
            case PRIMARY -> role == NodeRole.PRIMARY;
            case STANDBY -> role == NodeRole.STANDBY;
            case SERVER -> role == NodeRole.PRIMARY || role == NodeRole.STANDBY;
            case NODE -> true;
        };
    }
}
