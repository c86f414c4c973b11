package io.quorate.agent.network.transport;

import io.quorate.agent.config.Address;
import io.quorate.agent.config.AgentConfig;
import io.quorate.agent.pki.Caller;
import io.quorate.agent.pki.CertificateAuthority;
import io.quorate.agent.pki.IdentityException;
import io.quorate.agent.pki.NodeIdentity;
import io.quorate.agent.pki.ServerCertificate;
import io.quorate.common.LocalApi;
import io.quorate.consensus.model.Member;
import io.quorate.proto.v1.TlsStage;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Determines the transport that this agent uses until its next restart, and drives its migration to TLS. The agent uses
 * TLS if its secrets include a certificate authority, unless the configuration specifies plaintext.
 */
public final class LocalTransport {
    /**
     * The client certificate file for clusterctl on this machine. Any user who can read it can also read the CA key.
     */
    public static final String OPERATOR_FILE = LocalApi.CERTIFICATE_FILE;

    private static final Duration PROBE_TIMEOUT = Duration.ofSeconds(1);

    /** The timeout for the first TLS handshake of a newly started process on a busy machine. */
    private static final Duration FIRST_HANDSHAKE_TIMEOUT = Duration.ofSeconds(5);

    private final AgentConfig config;
    private final AgentTransport transport;
    private final Optional<Tls> tls;

    private LocalTransport(AgentConfig config, AgentTransport transport, Optional<Tls> tls) {
        this.config = config;
        this.transport = transport;
        this.tls = tls;
    }

    private record Tls(NodeCredentials credentials, TlsMigration migration) {}

    /**
     * Opens the transport at the persisted migration stage. No other agent is contacted, because a restarted agent must
     * be running again before its lease expires.
     *
     * @param isBootstrap true if the cluster is being bootstrapped now
     * @throws IdentityException if this node's certificate cannot be loaded or created
     */
    public static LocalTransport of(AgentConfig config, boolean isBootstrap) throws IdentityException, IOException {
        Path secrets = config.directories().secrets();
        Path state = config.directories().state();
        if (config.isPlaintext() || !CertificateAuthority.isNeeded(secrets, state)) {
            // Otherwise clusterctl would use this file and connect with TLS.
            Files.deleteIfExists(config.directories().tls().resolve(OPERATOR_FILE));
            TlsMigration.forget(state);
            return new LocalTransport(config, AgentTransport.plaintext(), Optional.empty());
        }
        CertificateAuthority authority = CertificateAuthority.read(secrets);
        String node = config.node().name();
        NodeIdentity identity = NodeIdentity.open(
                authority,
                config.cluster(),
                node,
                hosts(config),
                config.directories().tls());
        TlsMigration migration = TlsMigration.resume(state, isBootstrap);
        NodeCredentials credentials = new NodeCredentials(
                new Caller(config.cluster(), Caller.Role.NODE, node),
                identity,
                secrets,
                config.directories().tls(),
                migration.stage().dialsTls(),
                migration::acceptsPlaintext);
        LocalTransport own =
                new LocalTransport(config, credentials.connections(), Optional.of(new Tls(credentials, migration)));
        if (isBootstrap) {
            // Operators may run clusterctl before the bootstrap is complete.
            own.writeOperatorFile(
                    config.members().stream().map(Member::apiAddress).toList());
        }
        return own;
    }

    /**
     * Opens the transport of a joining node, which adopts the members' migration stage regardless of what it used
     * before.
     *
     * @param members the API addresses of some members, which are queried for a few seconds at most
     */
    public static LocalTransport forJoiningNode(AgentConfig config, Collection<Address> members)
            throws IdentityException, IOException, InterruptedException {
        LocalTransport before = of(config, false);
        if (before.tls.isPresent()) {
            TlsStageProbe probe = before.probe(FIRST_HANDSHAKE_TIMEOUT);
            before.tls
                    .get()
                    .migration()
                    .persist(TlsMigrationStage.LISTENS.next(probe.query(members).values()));
        }
        return of(config, false);
    }

    /** Returns a message if the node's certificate lacks its configured host, and the agent cannot create another one. */
    public static Optional<String> outdatedCertificate(AgentConfig config) {
        Path key = config.directories().secrets().resolve(CertificateAuthority.KEY);
        if (config.isPlaintext() || Files.exists(key)) {
            return Optional.empty();
        }
        List<String> missing = ServerCertificate.missingHosts(
                NodeIdentity.fileIn(config.directories().tls()),
                Stream.of(config.self().apiAddress(), config.self().postgresAddress())
                        .filter(address -> !address.isEmpty())
                        .map(address -> Address.parse(address).host())
                        .distinct()
                        .toList());
        return missing.isEmpty()
                ? Optional.empty()
                : Optional.of("the certificate of " + config.node() + " does not name " + String.join(", ", missing)
                        + ", so clients that verify the host name cannot connect: put the CA key at " + key
                        + " for the next start of the agent");
    }

    /** Returns the host names for this node's certificate, for clients that verify host names. */
    private static List<String> hosts(AgentConfig config) {
        Member self = config.self();
        return Stream.of(
                        Stream.of("node." + config.cluster() + ".quorate"),
                        Stream.of(self.apiAddress(), self.postgresAddress())
                                .filter(address -> !address.isEmpty())
                                .map(address -> Address.parse(address).host()),
                        config.listen().httpTls().flatMap(any -> config.listen().http()).stream()
                                .flatMap(LocalTransport::httpsHosts))
                .flatMap(hosts -> hosts)
                .distinct()
                .toList();
    }

    private static Stream<String> httpsHosts(Address address) {
        if (address.isWildcard()) {
            return Stream.of("localhost", "127.0.0.1", "::1");
        }
        return address.isLoopback() ? Stream.of("localhost", address.host()) : Stream.of(address.host());
    }

    public AgentTransport connections() {
        return transport;
    }

    /** Returns the migration stage that this agent reports to other agents. */
    public TlsStage reportedStage() {
        return TlsStageProbe.toProto(stage());
    }

    /** Returns the current migration stage, which is plaintext if there is no certificate authority. */
    public TlsMigrationStage stage() {
        return tls.map(own -> own.migration().stage()).orElse(TlsMigrationStage.PLAINTEXT);
    }

    /**
     * Advances to the next migration stage if the other agents are ready for it.
     *
     * @param others the API addresses of the other agents
     * @param isComplete false if the cluster may have further members, which must not be locked out
     * @return a message with the action that the operator must take, or empty if none is needed
     */
    public Optional<String> advance(Collection<Address> others, boolean isComplete)
            throws IOException, InterruptedException {
        TlsMigrationStage own = stage();
        if (tls.isEmpty()) {
            return hasPendingCertificateAuthority()
                    ? Optional.of(
                            "the agent still uses plaintext, but a certificate authority is now available: restart the agent")
                    : Optional.empty();
        }
        if (own == TlsMigrationStage.DONE) {
            return Optional.empty();
        }
        TlsStageProbe probe = probe(PROBE_TIMEOUT);
        List<TlsMigrationStage> stages = new ArrayList<>(probe.query(others).values());
        if (!isComplete) {
            stages.add(TlsMigrationStage.SILENT);
        }
        TlsMigration migration = tls.get().migration();
        if (!migration.advance(stages)) {
            return probe.obstacle();
        }
        return migration.stage() == TlsMigrationStage.DONE
                ? Optional.empty()
                : Optional.of(
                        "the agent still connects to the other agents in plaintext, but all of them now accept TLS: restart the agent");
    }

    /**
     * Returns true if a certificate authority was created after this agent started. It takes effect at the next start.
     */
    private boolean hasPendingCertificateAuthority() {
        return !config.isPlaintext()
                && CertificateAuthority.existsIn(config.directories().secrets());
    }

    private TlsStageProbe probe(Duration timeout) {
        String node = config.node().name();
        AgentTransport dialling =
                AgentTransport.tls(tls.orElseThrow().credentials().identity(), node, true, () -> false);
        return new TlsStageProbe(config.cluster(), node, dialling, timeout);
    }

    /**
     * Writes the client certificate file for clusterctl, if this machine has the CA key.
     *
     * @param endpoints the API addresses of all agents
     */
    public void writeOperatorFile(List<String> endpoints) throws IOException, IdentityException {
        if (tls.isPresent()) {
            tls.get().credentials().writeOperatorFile(endpoints);
        }
    }

    /** Returns the credentials of this agent, or empty if it does not use TLS. */
    public Optional<NodeCredentials> credentials() {
        return tls.map(Tls::credentials);
    }
}
