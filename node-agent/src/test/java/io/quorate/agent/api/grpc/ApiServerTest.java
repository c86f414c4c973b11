package io.quorate.agent.api.grpc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.quorate.agent.network.rpc.ListenException;
import io.quorate.agent.network.transport.AgentTransport;
import io.quorate.consensus.ports.FreePorts;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.List;
import org.junit.jupiter.api.RepeatedTest;
import org.junit.jupiter.api.Test;

final class ApiServerTest {

    @Test
    void a_port_in_use_is_named_with_its_setting() throws ListenException {
        try (ApiServer first = ApiServer.start(address(0), "api.listen", List.of(), AgentTransport.plaintext())) {
            assertThatThrownBy(() ->
                            ApiServer.start(address(first.port()), "api.listen", List.of(), AgentTransport.plaintext()))
                    .isInstanceOf(ListenException.class)
                    .hasMessageContaining(":" + first.port() + " (setting api.listen)")
                    .hasMessageContaining("in use");
        }
    }

    /** The test is repeated because a socket that is closed slightly too late still passes most attempts. */
    @RepeatedTest(20)
    void a_closed_server_releases_its_port() throws ListenException {
        int port = FreePorts.next();
        ApiServer first = ApiServer.start(address(port), "api.listen", List.of(), AgentTransport.plaintext());
        first.close();
        first.close();

        try (ApiServer second = ApiServer.start(address(port), "api.listen", List.of(), AgentTransport.plaintext())) {
            assertThat(second.port()).isEqualTo(port);
        }
    }

    private static InetSocketAddress address(int port) {
        return new InetSocketAddress(InetAddress.getLoopbackAddress(), port);
    }
}
