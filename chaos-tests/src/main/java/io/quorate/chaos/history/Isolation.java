package io.quorate.chaos.history;

import java.util.Locale;

/** PostgreSQL's transaction isolation levels, from weakest to strongest. */
public enum Isolation {
    /** Each statement has its own snapshot. */
    READ_COMMITTED,
    /** The transaction has one snapshot, and cannot overwrite rows that have changed since. Write skew is possible. */
    REPEATABLE_READ,
    /** Transactions behave as if they ran one after another, in an order that agrees with real time. */
    SERIALIZABLE;

    /** Parses the output of {@code SHOW transaction_isolation}. */
    public static Isolation of(String shown) {
        return valueOf(shown.toUpperCase(Locale.ROOT).replace(' ', '_'));
    }
}
