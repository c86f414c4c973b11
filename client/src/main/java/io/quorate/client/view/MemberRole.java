package io.quorate.client.view;

import java.util.Locale;

/**
 * The role of a node.
 *
 * @deprecated Use {@link io.quorate.common.status.MemberRole}.
 */
@Deprecated
public enum MemberRole {
    PRIMARY,
    STANDBY,
    WITNESS,
    UNKNOWN;

    /** Returns the name that tables and JSON use. */
    public String word() {
        return name().toLowerCase(Locale.ROOT);
    }

    static MemberRole of(io.quorate.common.status.MemberRole role) {
        return switch (role) {
            case PRIMARY -> PRIMARY;
            case STANDBY -> STANDBY;
            case WITNESS -> WITNESS;
            case UNKNOWN -> UNKNOWN;
        };
    }
}
