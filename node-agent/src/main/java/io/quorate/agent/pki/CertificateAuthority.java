package io.quorate.agent.pki;

import io.quorate.agent.os.DurableFiles;
import io.quorate.consensus.model.NodeId;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.security.PrivateKey;
import java.security.PublicKey;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import javax.net.ssl.X509ExtendedTrustManager;

/**
 * The certificate authority (CA) of a cluster. A node or user belongs to the cluster if the CA has signed its
 * certificate. The CA files are in the secrets directory, and are identical on every node.
 *
 * @param trusted the trusted CA certificates: at least one, and several during a CA rotation
 * @param signer the signing key; empty if the key is stored elsewhere
 */
public record CertificateAuthority(List<X509Certificate> trusted, Optional<Signer> signer) {
    /** The name of the file with the CA certificates, which are not secret. */
    public static final String CERTIFICATES = "authority.pem";

    /** The name of the marker file in the state directory of an agent that uses TLS. */
    public static final String TLS_MARKER = "speaks-tls";

    /** The name of the file with the CA key. Anyone who has this key can issue an operator certificate. */
    public static final String KEY = "authority.key";

    public CertificateAuthority {
        trusted = List.copyOf(trusted);
    }

    /** A CA certificate and its private key, which together issue certificates. */
    record Signer(X509Certificate certificate, PrivateKey key) {
        X509Certificate issue(Caller caller, List<String> hosts, Instant expiry, PublicKey subject)
                throws GeneralSecurityException {
            return Certificates.issue(caller, hosts, expiry, subject, certificate, key);
        }
    }

    /** Returns true if the secrets directory contains a CA. Only the certificate file determines this. */
    public static boolean existsIn(Path secrets) {
        return Files.exists(secrets.resolve(CERTIFICATES));
    }

    /**
     * Returns true if the agent must use TLS, because a CA exists or the agent has used TLS before. Temporarily missing
     * secrets therefore never make an agent fall back to plaintext.
     */
    public static boolean isNeeded(Path secrets, Path state) {
        return existsIn(secrets) || Files.exists(state.resolve(TLS_MARKER));
    }

    /**
     * Reads the CA from the secrets directory.
     *
     * @throws IdentityException if the CA files are missing or invalid
     */
    public static CertificateAuthority read(Path secrets) throws IdentityException {
        Path file = secrets.resolve(CERTIFICATES);
        if (!existsIn(secrets)) {
            throw new IdentityException(
                    "file " + file
                            + " is missing, but this agent has used TLS before: copy the file from another node, or set 'transport: plaintext' in the agent configuration file");
        }
        List<X509Certificate> trusted = KeyFile.read(file).certificates();
        if (trusted.isEmpty()) {
            throw new IdentityException("file " + file + " contains no certificate: copy it from another node");
        }
        for (X509Certificate certificate : trusted) {
            if (certificate.getBasicConstraints() < 0) {
                throw new IdentityException(
                        "file " + file + " contains a certificate that cannot sign other certificates ("
                                + certificate.getSubjectX500Principal() + "): expected only CA certificates");
            }
        }
        Path key = secrets.resolve(KEY);
        return new CertificateAuthority(
                trusted, Files.exists(key) ? Optional.of(signer(key, trusted)) : Optional.empty());
    }

    private static Signer signer(Path file, List<X509Certificate> trusted) throws IdentityException {
        List<PrivateKey> keys = KeyFile.readSecret(file).keys();
        if (keys.size() != 1) {
            throw new IdentityException("file " + file + " contains " + keys.size() + " keys: expected exactly one");
        }
        return trusted.stream()
                .filter(certificate -> KeyFile.belongsTo(keys.get(0), certificate))
                .findFirst()
                .map(certificate -> new Signer(certificate, keys.get(0)))
                .orElseThrow(() -> new IdentityException("the key in " + file + " does not match any certificate in "
                        + file.resolveSibling(CERTIFICATES) + ": copy both files from the same node"));
    }

    /**
     * Creates a new CA in a directory that only its owner can read.
     *
     * @return the created files, with the key first
     */
    public static List<Path> create(Path secrets) throws IOException {
        try {
            KeyPair keys = Certificates.newKeys();
            X509Certificate certificate = Certificates.createCaCertificate(keys, "Quorate authority");
            Path key = secrets.resolve(KEY);
            Path certificates = secrets.resolve(CERTIFICATES);
            DurableFiles files = DurableFiles.secretsOfAgent();
            files.write(key, KeyFile.text(keys.getPrivate()));
            // Write the certificate last, because this file indicates that the CA exists.
            files.write(certificates, KeyFile.text(certificate));
            return List.of(key, certificates);
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException("could not create a key on an elliptic curve that every JDK supports", e);
        }
    }

    /**
     * Creates a join token that lets a machine become the given node.
     *
     * @param incarnation the recorded incarnation of the node; the token is valid only for this incarnation
     * @throws IdentityException if the CA key is not available
     */
    public JoinToken createJoinToken(String cluster, NodeId node, MemberIncarnation incarnation, Instant now)
            throws IdentityException {
        Signer issuer = signer.orElseThrow(() -> new IdentityException(
                "cannot create a join token on this node: " + KEY + " is not in the secrets directory"));
        return new JoinTokenSigner(cluster, issuer).createToken(node, incarnation, now);
    }

    /** Returns the trusted CA certificate that has signed the given certificate. Validity dates are not checked. */
    Optional<X509Certificate> signerOf(X509Certificate certificate) {
        return trusted.stream()
                .filter(authority -> isSignedBy(certificate, authority))
                .findFirst();
    }

    private static boolean isSignedBy(X509Certificate certificate, X509Certificate authority) {
        if (!certificate.getIssuerX500Principal().equals(authority.getSubjectX500Principal())) {
            return false;
        }
        try {
            certificate.verify(authority.getPublicKey());
            return true;
        } catch (GeneralSecurityException e) {
            return false;
        }
    }

    /** Returns the fingerprints of the CA certificates, which operators can compare between nodes. */
    public String fingerprint() {
        return String.join(" and ", fingerprints());
    }

    public List<String> fingerprints() {
        return trusted.stream().map(Certificates::fingerprint).toList();
    }

    /** Returns a trust manager that accepts only the nodes of the cluster. */
    public X509ExtendedTrustManager nodesOf(String cluster) {
        return new NodeTrustManager(new TrustVerifier(cluster, this));
    }

    /** Returns true if the token names one of the trusted CA certificates. This does not authenticate the token. */
    public boolean isNamedBy(JoinToken token) {
        return trusted.stream()
                .anyMatch(certificate ->
                        JoinTokenSigner.caHash(certificate.getPublicKey()).equals(token.caHash()));
    }
}
