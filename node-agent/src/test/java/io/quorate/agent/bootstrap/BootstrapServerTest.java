package io.quorate.agent.bootstrap;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.agent.api.ApiServer;
import io.quorate.agent.config.Address;
import io.quorate.agent.transport.AgentTransport;
import io.quorate.consensus.model.NodeId;
import io.quorate.consensus.ports.FreePorts;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.RepeatedTest;

final class BootstrapServerTest {

    /** Repeated because a socket that is closed slightly too late is still closed in time on most attempts. */
    @RepeatedTest(20)
    void agent_takes_over_the_address_after_the_bootstrap() throws Exception {
        Address address = new Address("127.0.0.1", FreePorts.next());
        BootstrapServer bootstrapServer =
                BootstrapServer.start(address, uninitializedResponder(), AgentTransport.plaintext());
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
}
