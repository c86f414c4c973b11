package io.quorate.agent.transport;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.agent.pki.AccessFile;
import io.quorate.agent.pki.Authority;
import io.quorate.agent.pki.Caller;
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
 * The authority of one cluster, and agents that have it.
 *
 * @param directory of its own
 */
public record TestAuthority(Path directory) {
    private static final String CLUSTER = "demo";

    /** A new one. */
    public static TestAuthority in(Path directory) throws IOException {
        assertThat(Authority.make(Files.createDirectories(directory.resolve("secrets"))))
                .hasSize(2);
        return new TestAuthority(directory);
    }

    /** What everybody may know. */
    public Path certificates() {
        return directory.resolve("secrets").resolve(Authority.CERTIFICATES);
    }

    public String fingerprint() throws Exception {
        return authority().fingerprint();
    }

    public NodeIdentity node(String name) throws Exception {
        return NodeIdentity.open(
                authority(), CLUSTER, name, List.of("node." + CLUSTER + ".quorate"), directory.resolve(name));
    }

    /** How an agent speaks that takes TLS only. */
    public AgentTransport agent(String name) throws Exception {
        return AgentTransport.tls(node(name), name, true, () -> false);
    }

    /** As one of a company's authority may be: it has an end, and that was yesterday. The node cannot make another one. */
    public NodeIdentity nodeWithEndedCertificate(String name) throws Exception {
        Path own = Files.createDirectories(directory.resolve(name + "-ended"));
        Instant yesterday = Instant.now().minus(Duration.ofDays(1));
        Path file = Files.writeString(
                NodeIdentity.fileIn(own),
                AccessFile.of(authority(), new Caller(CLUSTER, Caller.Role.NODE, name), yesterday, List.of()));
        Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rw-------"));
        return NodeIdentity.open(new Authority(authority().trusted(), Optional.empty()), CLUSTER, name, List.of(), own);
    }

    private Authority authority() throws Exception {
        return Authority.read(directory.resolve("secrets"));
    }
}
