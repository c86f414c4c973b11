package io.quorate.agent.app.bootstrap;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.agent.api.grpc.ApiServer;
import io.quorate.agent.config.Address;
import io.quorate.agent.network.transport.AgentTransport;
import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.NodeId;
import io.quorate.consensus.ports.FreePorts;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.RepeatedTest;
import org.junit.jupiter.api.Test;

final class BootstrapServerTest {

    /** Repeated because a socket that is closed slightly too late is still closed in time on most attempts. */
    @RepeatedTest(20)
    void agent_takes_over_the_address_after_the_bootstrap() throws Exception {
        Address address = new Address("127.0.0.1", FreePorts.next());
        BootstrapServer bootstrapServer =
                BootstrapServer.start(address, uninitializedResponder(), 0, AgentTransport.plaintext());
        bootstrapServer.stop();

        try (ApiServer api =
                ApiServer.start(address.toSocketAddress(), "listen.api", List.of(), AgentTransport.plaintext())) {
            assertThat(api.port()).isEqualTo(address.port());
        }
    }

    private static ProbeResponder uninitializedResponder() {
        return ProbeResponder.of(new BootstrapFacts(
                "demo", new NodeId("node-a"), Set.of(), false, Optional.empty(), true, Optional.empty()));
    }

    @Test
    void nodes_wait_for_each_other_if_one_cannot_read_the_first_command() throws Exception {
        int current = ClusterState.FORMAT_VERSION;
        assertThat(answer(current, current)).doesNotContain("version of Quorate");
        assertThat(answer(current + 1, 0)).contains("upgrade this node");
        assertThat(answer(0, current + 1)).contains("runs an earlier version");
    }

    private static String answer(int serverNeeds, int callerNeeds) throws Exception {
        Address address = new Address("127.0.0.1", FreePorts.next());
        BootstrapServer server =
                BootstrapServer.start(address, uninitializedResponder(), serverNeeds, AgentTransport.plaintext());
        try (VoterProbes probes = new VoterProbes(
                "demo",
                new NodeId("node-b"),
                "id",
                Map.of(new NodeId("node-a"), address),
                Duration.ofSeconds(20),
                AgentTransport.plaintext(),
                callerNeeds)) {
            return probes.probeAll().toString();
        } finally {
            server.stop();
        }
    }
}
