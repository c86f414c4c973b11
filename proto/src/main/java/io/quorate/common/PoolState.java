package io.quorate.common;

import java.util.Locale;

/** Whether a connection pool reaches the primary. The names in lower case appear in JSON output. Lists are sorted in the order of the constants. */
public enum PoolState {
    CANNOT_CONNECT("its host cannot connect to PostgreSQL's port"),
    NO_SERVER_CONNECTION("PgBouncer has waiting clients and no server connection"),
    NOT_FOLLOWING("no database of PgBouncer points to the primary"),
    DOWN("PgBouncer does not respond"),
    OK("the pool reaches the primary"),
    UNKNOWN("the pool has not been checked");

    private final String description;

    PoolState(String description) {

        this.description = description;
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
