package io.quorate.agent.network.transport;

import io.quorate.agent.os.DurableFiles;
import io.quorate.agent.pki.AuthorityFiles;
import io.quorate.agent.pki.Caller;
import io.quorate.agent.pki.CertificateAuthority;
import io.quorate.agent.pki.ClientCertificateFile;
import io.quorate.agent.pki.IdentityException;
import io.quorate.agent.pki.NextAuthority;
import io.quorate.agent.pki.NodeIdentity;
import io.quorate.consensus.model.AuthorityRotation;
import io.quorate.consensus.model.Revocation;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.function.BooleanSupplier;

/** Holds the credentials of an agent that uses TLS, and changes them while it runs. This class is thread-safe. */
public final class NodeCredentials {
    private final String cluster;
    private final AuthorityFiles files;
    private final Path directory;
    private final NodeIdentity identity;
    private final ClientAccess access;
    private final AgentTransport transport;
    private List<String> endpoints = List.of();
    /** The certificate authority from which the local client certificate file was last written. */
    private Optional<CertificateAuthority> written = Optional.empty();

    /**
     * Loads the stored revocations and creates the transport.
     *
     * @param directory the directory of this node's own certificates
     */
    public NodeCredentials(
            Caller self,
            NodeIdentity identity,
            Path secrets,
            Path directory,
            boolean dialsTls,
            BooleanSupplier acceptsPlaintext) {
        this.cluster = self.cluster();
        this.identity = identity;
        this.files = new AuthorityFiles(secrets);
        this.directory = directory;
        this.access = ClientAccess.storedIn(directory);
        this.transport = AgentTransport.tls(identity, access, self.name(), dialsTls, acceptsPlaintext);
    }

    NodeIdentity identity() {
        return identity;
    }

    public AgentTransport connections() {
        return transport;
    }

    public SocketGate socketGate() {
        return new SocketGate(directory, identity.trust());
    }

    public ClientAccess clients() {
        return access;
    }

    public AuthorityFiles files() {
        return files;
    }

    /** Returns the fingerprints of the certificate authorities that the running agent trusts. */
    public List<String> trusted() {
        return identity.trust().authority().fingerprints();
    }

    /** Rejects the covered certificates from now on, and closes their connections. Does not block. */
    public void enforce(Collection<Revocation> revocations) {
        if (access.add(revocations)) {
            transport.closeRejectedConnections();
        }
    }

    /** Applies a step of a rotation to the secrets directory and then to the running agent. */
    public synchronized void apply(AuthorityRotation rotation, Optional<NextAuthority> offered)
            throws IdentityException, IOException {
        files.apply(rotation, offered);
        CertificateAuthority authority = CertificateAuthority.read(files.secrets());
        identity.reload(authority);
        transport.closeRejectedConnections();
        if (!endpoints.isEmpty() && !written.equals(Optional.of(authority))) {
            writeOperatorFile(endpoints);
        }
    }

    /**
     * Writes the client certificate file for clusterctl, if this machine has the CA key.
     *
     * @param agents the API addresses of all agents
     */
    public synchronized void writeOperatorFile(List<String> agents) throws IOException, IdentityException {
        endpoints = List.copyOf(agents);
        CertificateAuthority authority = identity.trust().authority();
        if (authority.signer().isPresent()) {
            Caller operator = new Caller(cluster, Caller.Role.OPERATOR, ClientCertificateFile.LOCAL_OPERATOR);
            DurableFiles.secretsOfAgent()
                    .write(
                            directory.resolve(LocalTransport.OPERATOR_FILE),
                            ClientCertificateFile.of(authority, operator, ClientCertificateFile.NO_EXPIRY, agents));
            written = Optional.of(authority);
        }
    }
}
