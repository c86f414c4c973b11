package io.quorate.client.backup;

import io.quorate.client.Outcome;
import io.quorate.common.status.SourceStatus;
import io.quorate.common.status.WritablePrimary;
import io.quorate.proto.v1.ClusterStatus;
import io.quorate.proto.v1.DataDirectory;
import io.quorate.proto.v1.MemberKind;
import io.quorate.proto.v1.MemberStatus;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/** The node that performs a restore: the primary, or any data node if there is none. */
record RestoreNode(String name, boolean isPrimary) {
    /** Chooses the node. The outcome is Unreached if a later status may name one. */
    static Outcome<RestoreNode> choose(ClusterStatus status, Optional<String> wanted) {
        if (SourceStatus.isFollowing(status)) {
            return new Outcome.Refused<>(SourceStatus.NO_PRIMARY);
        }
        List<MemberStatus> data = status.getMembersList().stream()
                .filter(member -> member.getMember().getKind() != MemberKind.MEMBER_KIND_WITNESS
                        && !member.getMember().getNonVoting())
                .toList();
        List<String> names = data.stream().map(RestoreNode::nameOf).toList();
        if (wanted.isPresent() && !names.contains(wanted.get())) {
            return new Outcome.Invalid<>("invalid value \"" + wanted.get()
                    + "\" for --node: expected one of the data nodes " + String.join(", ", names));
        }
        List<MemberStatus> reachable =
                data.stream().filter(MemberStatus::getReachable).toList();
        String primary = status.getPrimary();
        if (WritablePrimary.isEstablished(status)
                && reachable.stream().anyMatch(member -> nameOf(member).equals(primary))) {
            return wanted.orElse(primary).equals(primary)
                    ? new Outcome.Done<>(new RestoreNode(primary, true))
                    : new Outcome.Refused<>("the cluster has a working primary, so only " + primary
                            + " can restore: use --node " + primary + ", or first run 'clusterctl switchover --to "
                            + wanted.get() + "'");
        }
        if (status.getCoordinator().isEmpty()) {
            return new Outcome.Unreached<>(
                    "there is no primary, and no majority of the agents responds: start them, or see 'clusterctl recover-quorum --help'");
        }
        return reachable.stream()
                .filter(member -> wanted.map(nameOf(member)::equals).orElse(!member.getInMaintenance()))
                .max(byRemainingWal(status))
                .<Outcome<RestoreNode>>map(member -> new Outcome.Done<>(new RestoreNode(nameOf(member), false)))
                .orElseGet(() -> new Outcome.Unreached<>("there is no primary, and "
                        + wanted.map(node -> "the agent of " + node + " does not respond")
                                .orElse("no data node responds")));
    }

    /** Prefers the node that probably has the most WAL that is not archived. A server that cannot start reports no position. */
    private static Comparator<MemberStatus> byRemainingWal(ClusterStatus status) {
        return Comparator.comparing((MemberStatus member) ->
                        member.getStatus().getDataDirectory() != DataDirectory.DATA_DIRECTORY_EMPTY)
                .thenComparing(member -> nameOf(member).equals(status.getSync().getHolder()))
                .thenComparing(member -> member.getStatus().getSystemIdentifier() == status.getSystemIdentifier())
                .thenComparing(member -> member.getStatus().getTimeline(), Integer::compareUnsigned)
                .thenComparing(member -> member.getStatus().getLsn(), Long::compareUnsigned)
                .thenComparingInt(member -> member.getMember().getPriority())
                .thenComparing(RestoreNode::nameOf, Comparator.reverseOrder());
    }

    private static String nameOf(MemberStatus member) {
        return member.getMember().getName();
    }

    /** Returns a warning if a node that does not respond may have data that the restore would replace without need. */
    Optional<String> warning(ClusterStatus status) {
        List<String> down = status.getMembersList().stream()
                .filter(member ->
                        member.getMember().getKind() != MemberKind.MEMBER_KIND_WITNESS && !member.getReachable())
                .map(RestoreNode::nameOf)
                .toList();
        return isPrimary || down.isEmpty()
                ? Optional.empty()
                : Optional.of(
                        "the data of " + String.join(", ", down)
                                + " is unknown, and may have later commits; it is retained and replaced by a clone when the node returns");
    }
}
