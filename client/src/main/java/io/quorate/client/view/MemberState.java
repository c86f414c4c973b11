package io.quorate.client.view;

import java.util.Locale;

/**
 * The state of a node.
 *
 * @deprecated Use {@link io.quorate.common.status.MemberState}.
 */
@Deprecated
public enum MemberState {
    RUNNING,
    STREAMING,
    CATCHING_UP,
    CLONING,
    REWINDING,
    STARTING,
    STOPPED,
    FENCED,
    UNREACHABLE;

    /** Returns the name that tables and JSON use. */
    public String word() {
        return name().toLowerCase(Locale.ROOT);
    }

    static MemberState of(io.quorate.common.status.MemberState state) {
        return switch (state) {
            case RUNNING -> RUNNING;
            case STREAMING -> STREAMING;
            case CATCHING_UP -> CATCHING_UP;
            case CLONING -> CLONING;
            case REWINDING -> REWINDING;
            case STARTING -> STARTING;
            case STOPPED -> STOPPED;
            case FENCED -> FENCED;
            case UNREACHABLE -> UNREACHABLE;
        };
    }
}
