package io.quorate.common.status;

import io.quorate.proto.v1.PoolCondition;
import java.util.Arrays;
import java.util.Locale;

/** Whether a connection pool reaches the primary. The names in lower case appear in JSON output. Lists are sorted in the order of the constants. */
public enum PoolState {
    CANNOT_CONNECT(PoolCondition.POOL_CONDITION_CANNOT_CONNECT, "its host cannot connect to PostgreSQL's port"),
    NO_SERVER_CONNECTION(
            PoolCondition.POOL_CONDITION_NO_SERVER_CONNECTION,
            "PgBouncer has waiting clients and no server connection"),
    NOT_FOLLOWING(PoolCondition.POOL_CONDITION_NOT_FOLLOWING, "no database of PgBouncer points to the primary"),
    DOWN(PoolCondition.POOL_CONDITION_DOWN, "PgBouncer does not respond"),
    OK(PoolCondition.POOL_CONDITION_OK, "the pool reaches the primary"),
    UNKNOWN(PoolCondition.POOL_CONDITION_UNKNOWN, "the pool has not been checked");

    private final PoolCondition condition;
    private final String description;

    PoolState(PoolCondition condition, String description) {
        this.condition = condition;
        this.description = description;
    }

    /** Returns the matching state, or {@link #UNKNOWN} for a condition of a later version. */
    public static PoolState fromProto(PoolCondition condition) {
        return Arrays.stream(values())
                .filter(state -> state.condition == condition)
                .findFirst()
                .orElse(UNKNOWN);
    }

    public PoolCondition toProto() {
        return condition;
    }

    public boolean isFault() {
        return this != OK && this != UNKNOWN;
    }

    public String word() {
        return name().toLowerCase(Locale.ROOT);
    }

    public String description() {
        return description;
    }
}
