package io.quorate.client;

import io.quorate.proto.v1.ClusterStatus;
import io.quorate.proto.v1.MemberStatus;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;

/** The members of a cluster, divided into lost members and survivors. This class has no side effects. */
record RecoveryMembers(List<MemberStatus> lost, List<MemberStatus> survivors) {
    /**
     * Divides the members according to the given names of lost members. Returns Done, or an error that explains what is
     * wrong with the names.
     */
    static Outcome<RecoveryMembers> of(ClusterStatus status, SortedSet<String> names) {
        if (status.getMembersCount() == 0) {
            return new Outcome.Refused<>("no responding agent knows the members of cluster " + status.getCluster()
                    + ": a survivor has accepted a recovery order and is waiting for the others. Copy its file recovery-order to the other survivors,"
                    + " stop their agents, and run 'quorate-agent recover-quorum --order' on each");
        }
        SortedSet<String> members = new TreeSet<>();
        status.getMembersList().forEach(member -> members.add(nameOf(member)));
        Optional<String> unknown =
                names.stream().filter(name -> !members.contains(name)).findFirst();
        if (unknown.isPresent()) {
            return new Outcome.Invalid<>(
                    "invalid value \"" + unknown.get() + "\" for --lost: expected nodes of cluster "
                            + status.getCluster() + " (" + String.join(", ", members) + ")");
        }
        if (names.size() == members.size()) {
            return new Outcome.Invalid<>("--lost lists every node of cluster " + status.getCluster() + " ("
                    + String.join(", ", members) + "), but at least one node must survive");
        }
        return new Outcome.Done<>(new RecoveryMembers(
                status.getMembersList().stream()
                        .filter(member -> names.contains(nameOf(member)))
                        .toList(),
                status.getMembersList().stream()
                        .filter(member -> !names.contains(nameOf(member)))
                        .toList()));
    }

    static String nameOf(MemberStatus member) {
        return member.getMember().getName();
    }

    /**
     * Returns the API endpoints of the survivors by name, or Refused if the cluster has no valid address for one of
     * them.
     */
    Outcome<SortedMap<String, Endpoint>> addresses() {
        SortedMap<String, Endpoint> addresses = new TreeMap<>();
        for (MemberStatus member : survivors) {
            Optional<Endpoint> address = StatusSurvey.addressOf(member);
            if (address.isEmpty()) {
                return new Outcome.Refused<>("could not contact the agent of " + nameOf(member) + ": invalid value \""
                        + member.getMember().getApiAddress() + "\" for its address: expected " + Endpoint.ALLOWED);
            }
            addresses.put(nameOf(member), address.get());
        }
        return new Outcome.Done<>(addresses);
    }
}
