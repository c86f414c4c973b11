package io.quorate.agent.pki;

import io.quorate.agent.os.DurableFiles;
import io.quorate.agent.os.StateFile;
import io.quorate.agent.pki.Caller.Role;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.Optional;
import javax.net.ssl.X509ExtendedKeyManager;
import javax.net.ssl.X509ExtendedTrustManager;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The TLS identity of this node, and the identities that it trusts. If the CA key is available, a new key and
 * certificate are created at each start. Otherwise the existing ones are reused. The certificate never expires, so it
 * needs no renewal.
 */
public final class NodeIdentity {
    private static final Logger LOG = LoggerFactory.getLogger(NodeIdentity.class);
    private static final String FILE = "node.pem";

    private final NodeKeyManager key;
    private final TrustVerifier trust;
    private final Subject subject;

    /** The content and the location of this node's certificate. */
    private record Subject(Caller self, List<String> hosts, Path directory) {}

    private NodeIdentity(NodeKeyManager key, TrustVerifier trust, Subject subject) {
        this.subject = subject;
        this.key = key;
        this.trust = trust;
    }

    /** Returns the path of the file with the node's key and certificate. PostgreSQL can use this file for both. */
    public static Path fileIn(Path directory) {
        return directory.resolve(FILE);
    }

    /**
     * Creates or loads the identity of this node.
     *
     * @param directory the directory for this node's key and certificate file
     * @param hosts the host names and addresses by which applications connect to the node
     * @throws IdentityException if the node has no usable certificate and cannot create one
     */
    public static NodeIdentity open(
            CertificateAuthority authority, String cluster, String node, List<String> hosts, Path directory)
            throws IdentityException {
        TrustVerifier trust = new TrustVerifier(cluster, authority);
        Caller self = new Caller(cluster, Role.NODE, node);
        Subject subject = new Subject(self, List.copyOf(hosts), directory);
        Path file = fileIn(directory);
        if (authority.signer().isPresent()) {
            try {
                return new NodeIdentity(create(authority.signer().get(), self, hosts, directory), trust, subject);
            } catch (IdentityException e) {
                if (!Files.exists(file)) {
                    throw e;
                }
                // The disk may be full. Continue anyway, because the primary's agent must be back before its lease
                // expires.
                LOG.atWarn().log("reusing the previous node certificate: " + e.getMessage());
            }
        }
        if (Files.exists(file)) {
            return new NodeIdentity(
                    loadExisting(KeyFile.readSecret(file), authority, trust, self, file), trust, subject);
        }
        throw new IdentityException("this node has no certificate (" + file + ") and cannot create one: "
                + CertificateAuthority.KEY + " is not in the secrets directory");
    }

    /** Returns a message with the repair command if the node's file is damaged and cannot be created again. */
    public static Optional<String> damage(Path directory, Path secrets) throws IOException {
        Path file = fileIn(directory);
        Path key = secrets.resolve(CertificateAuthority.KEY);
        boolean isNeeded = CertificateAuthority.existsIn(secrets) && Files.notExists(key);
        // The directory has other files only after a start with a certificate.
        boolean isLost = Files.notExists(file) && Files.exists(directory.resolve("revocations"));
        return isNeeded && (isLost || (Files.isReadable(file) && !isIntact(file)))
                ? Optional.of("file " + file + " is missing or corrupt. To create it again, the agent needs the key of"
                        + " the certificate authority for one start. Run as the agent's user: install -m 600 KEY_FILE "
                        + key)
                : Optional.empty();
    }

    private static boolean isIntact(Path file) throws IOException {
        try {
            return isPair(KeyFile.parse(
                    StateFile.text(file, StandardCharsets.ISO_8859_1).orElse(""), FILE));
        } catch (IdentityException damaged) {
            return false;
        }
    }

    private static boolean isPair(KeyFile file) {
        return file.keys().size() == 1
                && !file.certificates().isEmpty()
                && KeyFile.belongsTo(file.keys().get(0), file.certificates().get(0));
    }

    /**
     * Switches to the given certificate authority for all later handshakes. The node gets a new certificate if the
     * signing key has changed.
     *
     * @throws IdentityException if the new certificate cannot be stored, or the node would be left without a trusted
     *     one; nothing has changed in that case
     */
    public synchronized void reload(CertificateAuthority authority) throws IdentityException {
        Optional<X509Certificate> issuer = authority.signerOf(key.certificate());
        Optional<CertificateAuthority.Signer> newSigner =
                authority.signer().filter(signer -> !issuer.equals(Optional.of(signer.certificate())));
        if (newSigner.isPresent()) {
            key.replaceWith(create(newSigner.get(), subject.self(), subject.hosts(), subject.directory()));
        } else if (issuer.isEmpty()) {
            throw new IdentityException("this node needs a new certificate, but " + CertificateAuthority.KEY
                    + " is not in the secrets directory");
        }
        trust.replaceAuthority(authority);
    }

    private static NodeKeyManager create(
            CertificateAuthority.Signer signer, Caller caller, List<String> hosts, Path directory)
            throws IdentityException {
        Path file = fileIn(directory);
        try {
            KeyPair keys = Certificates.newKeys();
            X509Certificate certificate = signer.issue(caller, hosts, Certificates.NEVER, keys.getPublic());
            DurableFiles files = DurableFiles.secretsOfAgent();
            files.makeDirectory(directory);
            // Use one file, so that the key and the certificate are replaced atomically.
            files.write(file, KeyFile.text(keys.getPrivate()) + KeyFile.text(certificate));
            return new NodeKeyManager(keys.getPrivate(), certificate, signer.certificate());
        } catch (IOException e) {
            throw new IdentityException("could not write file " + file + ": " + e);
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException("could not create a key on an elliptic curve that every JDK supports", e);
        }
    }

    private static NodeKeyManager loadExisting(
            KeyFile file, CertificateAuthority authority, TrustVerifier trust, Caller self, Path path)
            throws IdentityException {
        if (!isPair(file)) {
            throw new IdentityException(
                    "file " + path + " does not contain a key and its certificate: remove it, and put "
                            + CertificateAuthority.KEY + " in the secrets directory for one start");
        }
        X509Certificate certificate = file.certificates().get(0);
        TrustVerifier.Verdict verdict = trust.verify(certificate);
        if (!verdict.caller().equals(Optional.of(self))) {
            throw new IdentityException("the certificate in " + path + " "
                    + verdict.caller()
                            .map(other -> "was issued for a different identity: " + other.describe())
                            .orElse(verdict.refusal()));
        }
        return new NodeKeyManager(
                file.keys().get(0), certificate, authority.signerOf(certificate).orElseThrow());
    }

    /** Returns the key manager with the certificate that this node presents. */
    public X509ExtendedKeyManager key() {
        return key;
    }

    /** Returns the trust manager for connections between nodes. */
    public X509ExtendedTrustManager nodesOnly() {
        return new NodeTrustManager(trust);
    }

    /** Returns the trust manager for a port on which each call is authorized separately, with {@link #trust}. */
    public X509ExtendedTrustManager anyCaller() {
        return new AcceptAnyClientTrustManager();
    }

    public TrustVerifier trust() {
        return trust;
    }
}
