package io.quorate.client.model;

import io.quorate.proto.v1.ClusterStatus;
import io.quorate.proto.v1.MemberKind;
import java.util.List;

/** Selects the members that run PostgreSQL, as opposed to witnesses. */
public final class DataNodes {
    private DataNodes() {}

    /** Returns their names, in the order of the status. */
    public static List<String> names(ClusterStatus status) {
        return status.getMembersList().stream()
                .filter(member -> member.getMember().getKind() == MemberKind.MEMBER_KIND_DATA)
                .map(member -> member.getMember().getName())
                .toList();
    }
}
