package io.quorate.agent.app.cli;

import io.quorate.agent.config.Address;
import io.quorate.agent.feature.adoption.importer.Imported;
import io.quorate.consensus.model.Member;
import io.quorate.consensus.model.NodeId;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/** Builds the member list of an import from the nodes' files and the nodes on the command line. */
final class ImportMembers {
    /** The distance between the agent ports of nodes that share a host. */
    private static final int PORT_STEP = 10;

    private ImportMembers() {}

    /**
     * Returns the members, with the node of the first file first. A host on the command line overrides the imported
     * one. A node without a file gets the PostgreSQL port of the first node.
     */
    static List<Member> of(List<Imported.Node> imported, List<NamedHost> named, Set<String> witnesses) {
        Map<NodeId, NamedHost> hosts = new LinkedHashMap<>();
        imported.forEach(node ->
                hosts.put(node.id(), new NamedHost(node.id(), node.postgres().host())));
        named.forEach(each -> hosts.put(each.node(), each));
        List<Member> members = new ArrayList<>();
        for (NamedHost host : hosts.values()) {
            Optional<Imported.Node> file = imported.stream()
                    .filter(node -> node.id().equals(host.node()))
                    .findFirst();
            int offset = PORT_STEP
                    * (int) members.stream()
                            .filter(earlier ->
                                    hostOf(earlier).equals(host.host().replaceAll("^\\[|]$", "")))
                            .count();
            Member member = host.member(
                    witnesses.contains(host.node().name()),
                    file.map(Imported.Node::priority).orElse(Member.DEFAULT_PRIORITY),
                    NamedHost.RAFT_PORT + offset,
                    NamedHost.API_PORT + offset,
                    file.orElse(imported.get(0)).postgres().port());
            members.add(Member.Change.of(member.id())
                    .withMayAcknowledge(file.map(Imported.Node::mayAcknowledge).orElse(true))
                    .withUpstream(file.flatMap(Imported.Node::upstream)
                            .map(NodeId::name)
                            .orElse(""))
                    .appliedTo(member));
        }
        // Patroni also ignores a replicatefrom that names no member.
        return members.stream()
                .map(member -> member.withPlacement(member.placement()
                        .withUpstream(member.placement().upstream().filter(hosts::containsKey))))
                .toList();
    }

    static String hostOf(Member member) {
        return Address.parse(member.apiAddress()).host();
    }
}
