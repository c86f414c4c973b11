package io.quorate.agent.postgres.session;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.agent.core.server.PortProber;
import io.quorate.agent.core.server.Upstream;
import io.quorate.consensus.model.Epoch;
import io.quorate.consensus.model.NodeId;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.time.Duration;
import org.junit.jupiter.api.Test;

class RemoteProbeTest {
    @Test
    void a_refused_connection_fails_but_a_slow_server_is_no_evidence() throws IOException {
        Duration limit = Duration.ofMillis(200);
        Upstream server;
        try (ServerSocket silent = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            server = new Upstream(
                    new NodeId("n1"), silent.getInetAddress().getHostAddress(), silent.getLocalPort(), Epoch.NONE);
            assertThat(RemoteProbe.probe(server, limit)).isEqualTo(PortProber.Result.UNKNOWN);
        }
        assertThat(RemoteProbe.probe(server, limit)).isEqualTo(PortProber.Result.FAILED);
    }
}
