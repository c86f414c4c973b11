package io.quorate.client.primary;

import io.quorate.client.Outcome;
import io.quorate.common.ProblemCode;
import io.quorate.common.status.InstanceHints;
import io.quorate.proto.v1.ClusterStatus;
import io.quorate.proto.v1.MemberKind;
import io.quorate.proto.v1.MemberStatus;
import io.quorate.proto.v1.NodeState;
import io.quorate.proto.v1.NodeStatus;
import java.util.List;
import java.util.stream.Stream;

/** Reads from the status how far a stop of the whole cluster has come. */
final class StopProgress {
    private StopProgress() {}

    /** Returns what the stop is waiting for. An unreachable standby is not awaited, because its host may be off. */
    static List<String> remaining(ClusterStatus status) {
        if (status.hasLease()) {
            String holder = status.getLease().getHolder();
            return managed(status)
                    .filter(member -> name(member).equals(holder))
                    .map(member -> member.getReachable()
                            ? "the primary " + holder + " is shutting down" + operation(member)
                            : "the agent of the primary " + holder + " does not respond (see 'clusterctl status')")
                    .toList();
        }
        return managed(status)
                .filter(member -> member.getReachable() && !isDown(member.getStatus()))
                .map(member -> name(member) + " is shutting down")
                .toList();
    }

    /** Returns the outcome once nothing remains. It is unknown if an agent has not confirmed its shutdown. */
    static Outcome<ClusterStatus> result(ClusterStatus status) {
        if (!status.getPause().getStopped()) {
            return new Outcome.Refused<>("the cluster was started again before the stop had finished");
        }
        List<String> unconfirmed = managed(status)
                .filter(member -> !member.getReachable() && !(member.hasStatus() && isDown(member.getStatus())))
                .map(StopProgress::name)
                .toList();
        return unconfirmed.isEmpty()
                ? new Outcome.Done<>(status)
                : new Outcome.Unknown<>(
                        "the cluster is stopped, but a standby may still be running on "
                                + String.join(", ", unconfirmed)
                                + InstanceHints.forCluster(
                                        status,
                                        ", whose agent does not respond: start that agent, or run 'quorate-agent stop' on its host"));
    }

    static List<String> warnings(ClusterStatus status) {
        return status.getMembersList().stream()
                .filter(MemberStatus::getInMaintenance)
                .map(member -> name(member) + " is in maintenance mode, so its PostgreSQL server was left as it is")
                .toList();
    }

    private static Stream<MemberStatus> managed(ClusterStatus status) {
        return status.getMembersList().stream()
                .filter(member ->
                        member.getMember().getKind() != MemberKind.MEMBER_KIND_WITNESS && !member.getInMaintenance());
    }

    /** A server that hangs is reported as stopped too, but with a remark. */
    private static boolean isDown(NodeStatus node) {
        return node.getState() == NodeState.NODE_STATE_STOPPED
                && node.getOperation().isEmpty()
                && node.getRemarksList().stream()
                        .noneMatch(remark -> remark.getCode().equals(ProblemCode.POSTGRES_UNRESPONSIVE.id()));
    }

    private static String operation(MemberStatus member) {
        String operation = member.getStatus().getOperation();
        return operation.isEmpty() ? "" : " (" + operation + ")";
    }

    private static String name(MemberStatus member) {
        return member.getMember().getName();
    }
}
