package io.quorate.agent.network.transport;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.agent.pki.Caller;
import io.quorate.agent.pki.CertificateAuthority;
import io.quorate.agent.pki.ClientCertificateFile;
import io.quorate.agent.pki.NodeIdentity;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;

/**
 * The certificate authority (CA) of a test cluster, and a factory for agents that use it.
 *
 * @param directory a directory used only by this CA
 */
public record TestCertificateAuthority(Path directory) {
    private static final String CLUSTER = "demo";

    /** Creates a new CA in the directory. */
    public static TestCertificateAuthority in(Path directory) throws IOException {
        assertThat(CertificateAuthority.create(Files.createDirectories(directory.resolve("secrets"))))
                .hasSize(2);
        return new TestCertificateAuthority(directory);
    }

    /** Returns the file with the public CA certificates. */
    public Path certificates() {
        return directory.resolve("secrets").resolve(CertificateAuthority.CERTIFICATES);
    }

    public String fingerprint() throws Exception {
        return authority().fingerprint();
    }

    public NodeIdentity node(String name) throws Exception {
        return NodeIdentity.open(
                authority(), CLUSTER, name, List.of("node." + CLUSTER + ".quorate"), directory.resolve(name));
    }

    /** Returns the transport of an agent that accepts only TLS. */
    public AgentTransport agent(String name) throws Exception {
        return AgentTransport.tls(node(name), name, true, () -> false);
    }

    /**
     * Returns a node whose certificate expired yesterday, as can happen with a corporate CA. The node cannot issue a
     * new certificate.
     */
    public NodeIdentity nodeWithExpiredCertificate(String name) throws Exception {
        Path own = Files.createDirectories(directory.resolve(name + "-ended"));
        Instant yesterday = Instant.now().minus(Duration.ofDays(1));
        Path file = Files.writeString(
                NodeIdentity.fileIn(own),
                ClientCertificateFile.of(
                        authority(), new Caller(CLUSTER, Caller.Role.NODE, name), yesterday, List.of()));
        Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rw-------"));
        return NodeIdentity.open(
                new CertificateAuthority(authority().trusted(), Optional.empty()), CLUSTER, name, List.of(), own);
    }

    private CertificateAuthority authority() throws Exception {
        return CertificateAuthority.read(directory.resolve("secrets"));
    }
}
