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
import java.util.stream.Collectors;

/**
 * Who says who belongs to a cluster: whoever it has signed a certificate for. Its files lie among the secrets, the same on every node.
 *
 * @param trusted at least one; several while one takes the other's place
 * @param signer empty where the key is kept elsewhere
 */
public record Authority(List<X509Certificate> trusted, Optional<Signer> signer) {
    /** Certificates; no secret. */
    public static final String CERTIFICATES = "authority.pem";

    /** In the state directory of an agent that speaks TLS. */
    public static final String SPOKEN = "speaks-tls";

    /** Whoever has it can make an operator of himself. */
    public static final String KEY = "authority.key";

    public Authority {
        trusted = List.copyOf(trusted);
    }

    /** Signs, and trusts what it has signed. */
    record Signer(X509Certificate certificate, PrivateKey key) {
        X509Certificate issue(Caller caller, List<String> hosts, Instant end, PublicKey subject)
                throws GeneralSecurityException {
            return Certificates.issued(caller, hosts, end, subject, certificate, key);
        }
    }

    /** Whether there is one: only its certificates say so. */
    public static boolean isIn(Path secrets) {
        return Files.exists(secrets.resolve(CERTIFICATES));
    }

    /**
     * Whether an agent speaks TLS: there is an authority, or it has spoken TLS before. Secrets that are not there for a moment make no agent speak
     * plaintext.
     */
    public static boolean isNeeded(Path secrets, Path state) {
        return isIn(secrets) || Files.exists(state.resolve(SPOKEN));
    }

    /** @throws IdentityException if its files cannot be used */
    public static Authority read(Path secrets) throws IdentityException {
        Path file = secrets.resolve(CERTIFICATES);
        if (!isIn(secrets)) {
            throw new IdentityException(
                    file + " is missing, and this agent has spoken TLS: copy it from another node, or say"
                            + " 'transport: plaintext' in the agent's file");
        }
        List<X509Certificate> trusted = KeyFile.read(file).certificates();
        if (trusted.isEmpty()) {
            throw new IdentityException(file + " holds no certificate: copy it from another node");
        }
        for (X509Certificate certificate : trusted) {
            if (certificate.getBasicConstraints() < 0) {
                throw new IdentityException(file + " holds a certificate that may sign no others ("
                        + certificate.getSubjectX500Principal() + "): allowed are authorities");
            }
        }
        Path key = secrets.resolve(KEY);
        return new Authority(trusted, Files.exists(key) ? Optional.of(signer(key, trusted)) : Optional.empty());
    }

    private static Signer signer(Path file, List<X509Certificate> trusted) throws IdentityException {
        List<PrivateKey> keys = KeyFile.readSecret(file).keys();
        if (keys.size() != 1) {
            throw new IdentityException(file + " holds " + keys.size() + " keys: allowed is one");
        }
        return trusted.stream()
                .filter(certificate -> KeyFile.belongsTo(keys.get(0), certificate))
                .findFirst()
                .map(certificate -> new Signer(certificate, keys.get(0)))
                .orElseThrow(() -> new IdentityException(file + " is not the key of "
                        + file.resolveSibling(CERTIFICATES) + ": copy both from one node"));
    }

    /**
     * Makes a new one in a directory that only its owner can read.
     *
     * @return the files, the key first
     */
    public static List<Path> make(Path secrets) throws IOException {
        try {
            KeyPair keys = Certificates.newKeys();
            X509Certificate certificate = Certificates.authority(keys, "Quorate authority");
            Path key = secrets.resolve(KEY);
            Path certificates = secrets.resolve(CERTIFICATES);
            DurableFiles files = DurableFiles.secretsOfAgent();
            files.write(key, KeyFile.text(keys.getPrivate()));
            // Last: with it the authority is there.
            files.write(certificates, KeyFile.text(certificate));
            return List.of(key, certificates);
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException("every JDK makes keys on this curve", e);
        }
    }

    /**
     * Lets a machine become this node.
     *
     * @param life of the node, as it is recorded: it is good for no other
     * @throws IdentityException without the authority's key
     */
    public Invitation invite(String cluster, NodeId node, MemberLife life, Instant now) throws IdentityException {
        Signer inviting = signer.orElseThrow(
                () -> new IdentityException("nobody can be invited here: " + KEY + " is not among the secrets"));
        return new InvitationSeal(cluster, inviting).invite(node, life, now);
    }

    /** Whether one of those that are trusted has signed it. Dates are not looked at. */
    boolean hasSigned(X509Certificate certificate) {
        return signerOf(certificate).isPresent();
    }

    /** Which of those that are trusted has signed it. */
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

    /** As people compare it between nodes. */
    public String fingerprint() {
        return trusted.stream().map(Certificates::fingerprint).collect(Collectors.joining(" and "));
    }
}
