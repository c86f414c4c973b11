package io.quorate.agent.pki;

import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import javax.net.ssl.X509ExtendedKeyManager;

/**
 * Creates the client certificate file for clusterctl, which contains a private key, its certificate, the CA
 * certificates and the agents' addresses.
 */
public final class ClientCertificateFile {
    /** The name in the certificate that an agent issues for clusterctl on its own node. */
    public static final String LOCAL_OPERATOR = "operator";

    private ClientCertificateFile() {}

    /**
     * Returns the content of a new client certificate file.
     *
     * @param expiry the expiry time; {@link #NO_EXPIRY} if the file is stored next to the CA key anyway
     * @param endpoints the API addresses of the agents
     * @throws IdentityException if the CA key is not available
     */
    public static String of(CertificateAuthority authority, Caller caller, Instant expiry, List<String> endpoints)
            throws IdentityException {
        return of(authority, caller, Instant.now(), expiry, Optional.empty(), endpoints);
    }

    /** Returns the content of a new file whose certificate has the given time of issue, as a renewed certificate does.
     *
     * @param renewal the lifetime of its successors; empty if it is not renewable
     */
    public static String of(
            CertificateAuthority authority,
            Caller caller,
            Instant issued,
            Instant expiry,
            Optional<Duration> renewal,
            List<String> endpoints)
            throws IdentityException {
        CertificateAuthority.Signer signer = authority
                .signer()
                .orElseThrow(() -> new IdentityException("cannot issue a client certificate on this node: "
                        + CertificateAuthority.KEY + " is not in the secrets directory"));
        try {
            List<String> uris = Stream.concat(
                            Stream.of(ClientCertificates.issueTimeUri(issued)),
                            renewal.map(ClientCertificates::renewableUri).stream())
                    .toList();
            KeyPair keys = Certificates.newKeys();
            X509Certificate certificate = Certificates.issue(caller, List.of(), uris, expiry, keys.getPublic(), signer);
            return "Client certificate of " + caller.name() + " for cluster " + caller.cluster()
                    + ". Keep this file as secret as a password.\n" + "cluster: " + caller.cluster() + "\n"
                    + "endpoints: " + String.join(",", endpoints) + "\n"
                    + (renewal.isPresent() ? "renewable: yes\n" : "") + KeyFile.text(keys.getPrivate())
                    + KeyFile.text(certificate)
                    + authority.trusted().stream().map(KeyFile::text).collect(Collectors.joining());
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException("could not create a key on an elliptic curve that every JDK supports", e);
        }
    }

    /** Returns a key manager that presents the certificate in the content of a client certificate file. */
    public static X509ExtendedKeyManager keyOf(String content) throws IdentityException {
        KeyFile file = KeyFile.parse(content, "the client certificate file");
        return new NodeKeyManager(file.keys().get(0), file.certificates().get(0));
    }

    /**
     * Returns the client's own certificate from the content of a client certificate file.
     *
     * @throws IdentityException if clusterctl would reject the keys and certificates in the file
     */
    public static X509Certificate certificateOf(String content) throws IdentityException {
        KeyFile file = KeyFile.parse(content, "the client certificate file");
        if (file.keys().size() != 1 || file.certificates().size() < 2) {
            throw new IdentityException(
                    "the client certificate file must contain one key, its certificate and a CA certificate");
        }
        return file.certificates().get(0);
    }

    /**
     * The expiry time of a certificate that never expires, for users who could issue themselves a new one at any time.
     */
    public static final Instant NO_EXPIRY = Certificates.NEVER;
}
