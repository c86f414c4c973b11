package io.quorate.agent.app.bootstrap;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.agent.api.grpc.ApiServer;
import io.quorate.agent.config.Address;
import io.quorate.agent.network.transport.TestCertificateAuthority;
import io.quorate.consensus.model.NodeId;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class VoterProbesTest {
    private static final NodeId N2 = new NodeId("n2");

    @TempDir
    private Path directory;

    /** A common mistake is to create the secrets on two hosts instead of copying them. */
    @Test
    void a_voter_with_another_certificate_authority_is_distinguished_from_one_that_is_not_listening() throws Exception {
        TestCertificateAuthority own = TestCertificateAuthority.in(directory.resolve("own"));
        TestCertificateAuthority others = TestCertificateAuthority.in(directory.resolve("others"));
        try (ApiServer foreignAgent = ApiServer.start(
                        new InetSocketAddress(InetAddress.getLoopbackAddress(), 0),
                        "listen.api",
                        List.of(),
                        others.agent("n2"));
                VoterProbes probes = new VoterProbes(
                        "demo",
                        new NodeId("n1"),
                        "",
                        Map.of(N2, new Address("127.0.0.1", foreignAgent.port())),
                        Duration.ofSeconds(20),
                        own.agent("n1"),
                        0)) {
            assertThat(probes.probeAll())
                    .containsEntry(
                            N2,
                            new ProbeAnswer.None("is not trusted: the peer's certificate was not signed by this node's"
                                    + " certificate authority (" + own.fingerprint()
                                    + "): all nodes of a cluster must use the same certificate authority"));
        }
    }
}
