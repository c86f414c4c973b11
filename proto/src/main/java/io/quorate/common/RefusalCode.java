package io.quorate.common;

import java.util.Arrays;
import java.util.Locale;

/** Identifies why an agent refused a request, where a client acts on the reason. The identifiers are part of the API. */
public enum RefusalCode {
    SWITCHOVER_PENDING,
    /** The primary is suspected of having failed, and an election is in progress. */
    PRIMARY_SUSPECTED,
    /** The primary has not renewed its lease since {@code lease.duration} was raised. */
    LEASE_DURATION_PENDING,
    /** The request needs a stopped member, but the member has recently reported its status. */
    MEMBER_REACHABLE,
    /** The member cannot leave while it is a synchronous standby. */
    MEMBER_SYNCHRONOUS,
    /** Another node has retained the requested data. Only that node knows whether the data still exists. */
    RETAINED_DATA_ELSEWHERE,
    /** A check before a restart has failed, so the server was not stopped. */
    RESTART_NOT_BEGUN,
    /** Any other reason, including the codes of later versions. */
    OTHER;

    /** The name of the gRPC trailer that carries the identifier. */
    public static final String TRAILER = "quorate-refusal";

    public String id() {
        return name().toLowerCase(Locale.ROOT);
    }

    public static RefusalCode of(String id) {
        return Arrays.stream(values())
                .filter(code -> code.id().equals(id))
                .findFirst()
                .orElse(OTHER);
    }
}
