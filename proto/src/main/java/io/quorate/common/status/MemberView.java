package io.quorate.common.status;

import io.quorate.common.LsnText;
import io.quorate.proto.v1.MemberKind;
import io.quorate.proto.v1.MemberStatus;
import io.quorate.proto.v1.NodeStatus;
import java.util.Optional;

/**
 * One member as the status shows it. For a node that has not reported recently, only the recorded attributes are shown,
 * because its last report says nothing about its current state.
 *
 * @param lsn the end of the node's WAL, formatted as PostgreSQL prints it
 * @param lagBytes how much of the primary's WAL the node has not received yet
 * @param upstream the node that it streams from
 * @param endpoint the address of its agent's API
 * @param postgres the address of its PostgreSQL server; empty for a witness
 * @param operation the long-running operation in progress
 * @param cause why its server does not start or does not stream, or why its last operation failed
 */
public record MemberView(
        String name,
        MemberRole role,
        Optional<MemberState> state,
        Optional<Integer> timeline,
        Optional<String> lsn,
        Optional<Long> lagBytes,
        Optional<String> upstream,
        Optional<String> endpoint,
        Optional<String> postgres,
        Optional<String> operation,
        Optional<String> cause) {
    // Nodes report twice a second. This limit is a safeguard in case the responding agent still calls a silent node
    // reachable.
    private static final long MAX_AGE_MS = 10_000;

    public static MemberView of(MemberStatus member) {
        return isReachable(member) ? reachable(member) : unreachable(member);
    }

    private static boolean isReachable(MemberStatus member) {
        return member.getReachable()
                && member.hasStatus()
                && member.getAgeMs() <= MAX_AGE_MS
                && MemberState.of(member.getStatus().getState())
                        .filter(MemberState.UNREACHABLE::equals)
                        .isEmpty();
    }

    private static MemberView reachable(MemberStatus member) {
        NodeStatus status = member.getStatus();
        MemberRole role = MemberRole.of(status.getRole());
        return new MemberView(
                member.getMember().getName(),
                role == MemberRole.UNKNOWN ? recordedRole(member) : role,
                MemberState.of(status.getState()),
                Optional.of(status.getTimeline()).filter(timeline -> timeline != 0),
                Optional.of(status.getLsn()).filter(lsn -> lsn != 0).map(LsnText::of),
                member.hasLagBytes() ? Optional.of(member.getLagBytes()) : Optional.empty(),
                text(status.getUpstream()),
                text(member.getMember().getApiAddress()),
                text(member.getMember().getPostgresAddress()),
                text(status.getOperation()),
                text(status.getCause()));
    }

    private static MemberView unreachable(MemberStatus member) {
        return new MemberView(
                member.getMember().getName(),
                recordedRole(member),
                Optional.of(MemberState.UNREACHABLE),
                Optional.empty(),
                Optional.empty(),
                Optional.empty(),
                Optional.empty(),
                text(member.getMember().getApiAddress()),
                text(member.getMember().getPostgresAddress()),
                Optional.empty(),
                Optional.empty());
    }

    /**
     * Returns the role that follows from the member's record alone. A witness is always a witness, but only a data node
     * itself can report its role.
     */
    private static MemberRole recordedRole(MemberStatus member) {
        return member.getMember().getKind() == MemberKind.MEMBER_KIND_WITNESS ? MemberRole.WITNESS : MemberRole.UNKNOWN;
    }

    private static Optional<String> text(String value) {
        return Optional.of(value).filter(text -> !text.isEmpty());
    }

    /** Returns true if the member is in the state that its role has in a healthy cluster. */
    public boolean isHealthy() {
        return switch (role) {
            case PRIMARY -> isIn(MemberState.RUNNING);
            // A witness has no PostgreSQL server that could be in a wrong state.
            case WITNESS -> !isIn(MemberState.UNREACHABLE);
            case STANDBY -> isIn(MemberState.STREAMING);
            case UNKNOWN -> false;
        };
    }

    /** Returns true if the member is known to be in the given state. */
    public boolean isIn(MemberState expected) {
        return state.filter(expected::equals).isPresent();
    }
}
