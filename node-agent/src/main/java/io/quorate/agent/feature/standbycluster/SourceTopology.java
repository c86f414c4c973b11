package io.quorate.agent.feature.standbycluster;

import io.quorate.agent.core.decision.standbycluster.SourceHost.Known;
import io.quorate.agent.core.decision.standbycluster.SourceHost.Link;
import io.quorate.consensus.model.Member;
import io.quorate.consensus.model.NodeId;
import io.quorate.consensus.transport.HostName;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Traces where the source hosts get their WAL.
 *
 * @param answers the hosts that have answered, except those that this cluster has adopted
 */
record SourceTopology(List<Answer> answers, Collection<Member> members) {
    /**
     * The state and the replication settings of one host.
     *
     * @param upstreams the hosts of its demotion or its primary_conninfo; empty if they cannot be read
     * @param isReceiving see {@link SourceProbe#IS_RECEIVING}
     */
    record Answer(Known host, Optional<List<String>> upstreams, boolean isReceiving) {}

    /** Returns the host's state, together with what its upstreams show. */
    Known trace(Answer answer) {
        Known host = answer.host();
        List<String> origins = originsOf(answer);
        Set<NodeId> ours = membersAt(origins, members);
        // Two clusters cannot both have a majority of the same list.
        boolean leadsHere = 2 * origins.stream().filter(this::isMember).count() > origins.size();
        Link link;
        if (host.link() != Link.CLEAR) {
            link = host.link();
        } else if (leadsHere || (host.isManaged() && host.demotedAt().isEmpty())) {
            link = Link.CLEAR;
        } else if (answer.upstreams().isEmpty()) {
            link = Link.HIDDEN;
        } else if (host.server().isPrimary()
                || origins.stream().anyMatch(origin -> at(origin).isPresent())) {
            link = Link.CLEAR;
        } else {
            link = ours.isEmpty() ? Link.ELSEWHERE : Link.SHARED;
        }
        return new Known(
                host.server().withRelay(isRelay(answer)),
                host.systemIdentifier(),
                host.majorVersion(),
                host.isManaged(),
                leadsHere ? ours : Set.of(),
                host.demotedAt(),
                link);
    }

    /** Returns the host's upstreams, in which each standby of the source is replaced with its own upstreams. */
    private List<String> originsOf(Answer answer) {
        List<String> reached = new ArrayList<>(answer.upstreams().orElse(List.of()));
        if (answer.host().demotedAt().isPresent()) {
            return reached;
        }
        List<String> origins = new ArrayList<>();
        for (int i = 0; i < reached.size(); i++) {
            Optional<List<String>> next = at(reached.get(i))
                    .filter(other -> !other.host().server().isPrimary())
                    .map(other -> other.upstreams().orElse(List.of()));
            if (next.isPresent()) {
                reached.addAll(next.get().stream()
                        .filter(address -> !reached.contains(address))
                        .toList());
            } else {
                origins.add(reached.get(i));
            }
        }
        return origins;
    }

    /** Returns false if the WAL may come from this cluster or from another visible standby, which shows nothing about a primary. */
    private boolean isRelay(Answer answer) {
        // A disconnected standby with another upstream may be this host's upstream under a second address.
        return answer.isReceiving()
                && answers.stream()
                        .allMatch(other ->
                                other.isReceiving() || other.upstreams().equals(answer.upstreams()))
                && answers.stream().noneMatch(other -> other.host().server().isPrimary())
                && answer.upstreams()
                        .filter(hosts -> !hosts.isEmpty())
                        .map(hosts -> hosts.stream().noneMatch(this::isMember)
                                && hosts.stream()
                                        .anyMatch(address -> at(address).isEmpty()))
                        .orElseGet(() -> answers.stream().allMatch(Answer::isReceiving));
    }

    private Optional<Answer> at(String address) {
        return answers.stream()
                .filter(answer -> isSame(address, answer.host().server().address()))
                .findFirst();
    }

    private boolean isMember(String address) {
        return !membersAt(List.of(address), members).isEmpty();
    }

    static Set<NodeId> membersAt(List<String> addresses, Collection<Member> members) {
        return members.stream()
                .filter(Member::isData)
                .filter(member -> addresses.stream().anyMatch(address -> isSame(address, member.postgresAddress())))
                .map(Member::id)
                .collect(Collectors.toSet());
    }

    private static boolean isSame(String address, String other) {
        return address.equals(other) || HostName.socketAddress(address).equals(HostName.socketAddress(other));
    }
}
