package io.quorate.common.status;

import io.quorate.proto.v1.NodeRole;

/** The role of a node, as {@code clusterctl status} shows it. */
public enum MemberRole {
    PRIMARY("primary"),
    STANDBY("standby"),
    WITNESS("witness"),
    /** The node has not reported recently, or does not know its own role. */
    UNKNOWN("unknown");

    private final String word;

    MemberRole(String word) {
        this.word = word;
    }

    /** Returns the name that tables and JSON use. */
    public String word() {
        return word;
    }

    public static MemberRole of(NodeRole role) {
        return switch (role) {
            case NODE_ROLE_PRIMARY -> PRIMARY;
            case NODE_ROLE_STANDBY -> STANDBY;
            case NODE_ROLE_WITNESS -> WITNESS;
            case NODE_ROLE_UNSPECIFIED, UNRECOGNIZED -> UNKNOWN;
        };
    }
}
