package io.quorate.common.status;

import io.quorate.common.ProblemCode;
import io.quorate.proto.v1.ClusterStatus;
import io.quorate.proto.v1.DataDirectory;
import io.quorate.proto.v1.MemberStatus;
import io.quorate.proto.v1.NodeStatus;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** Determines whether a new cluster is ready to take over the running server that it is going to adopt. */
public final class PendingAdoption {
    private PendingAdoption() {}

    /** Returns the node whose running server is the only obstacle to the adoption of its data, if there is one. */
    public static Optional<String> waitingNode(ClusterStatus status) {
        return status.getMembersList().stream()
                .filter(member -> isReachable(member) && isWaiting(member.getStatus()))
                .map(member -> member.getMember().getName())
                .findFirst();
    }

    /**
     * Returns the reasons why the cluster would not get a primary if the running server stopped now. The list is empty
     * if the cluster is ready.
     */
    public static List<String> obstacles(ClusterStatus status) {
        List<String> obstacles = new ArrayList<>();
        Optional<String> waiting = waitingNode(status);
        for (MemberStatus member : status.getMembersList()) {
            String name = member.getMember().getName();
            NodeStatus node = member.getStatus();
            if (!isReachable(member)) {
                obstacles.add(name + " is unreachable");
            } else if (!node.getNotElectable().isEmpty() && !isWaiting(node)) {
                obstacles.add(name + ": " + node.getNotElectable());
            } else if (node.getDataDirectory() == DataDirectory.DATA_DIRECTORY_PRESENT
                    && waiting.filter(other -> !other.equals(name)).isPresent()) {
                obstacles.add(name + " also has existing data");
            }
        }
        if (obstacles.isEmpty() && waiting.isEmpty()) {
            obstacles.add("no node has a running server to adopt");
        }
        return obstacles;
    }

    private static boolean isReachable(MemberStatus member) {
        return !MemberView.of(member).isIn(MemberState.UNREACHABLE);
    }

    private static boolean isWaiting(NodeStatus node) {
        return !node.getNotElectable().isEmpty()
                && NodeRemarks.withCode(node, node.getNotElectable()).code() == ProblemCode.ADOPTION_WAITING;
    }
}
