package io.quorate.agent.app.bootstrap;

import io.quorate.agent.config.Address;
import io.quorate.agent.config.AgentConfig;
import io.quorate.agent.network.transport.AgentTransport;
import io.quorate.consensus.model.Member;
import io.quorate.consensus.model.NodeId;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** Finds running agents of this cluster, for a command that runs on a node whose own agent is stopped. */
public final class RunningAgents {
    private RunningAgents() {}

    /** Returns the members whose agents respond. A member that does not respond may be running nevertheless. */
    public static List<NodeId> among(Collection<Member> members, AgentConfig config, AgentTransport transport)
            throws InterruptedException {
        Map<NodeId, Address> addresses = new TreeMap<>();
        members.forEach(member -> addresses.put(member.id(), Address.parse(member.apiAddress())));
        try (VoterProbes probes = new VoterProbes(
                config.cluster(), config.node(), "", addresses, BootstrapTiming.DEFAULT.probeTimeout(), transport, 0)) {
            return probes.probeAll().entrySet().stream()
                    .filter(answer -> answer.getValue() instanceof ProbeAnswer.Initialised)
                    .map(Map.Entry::getKey)
                    .toList();
        }
    }
}
