package io.quorate.agent.pki;

import io.quorate.consensus.model.ClientCertificate;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.HexFormat;
import java.util.Optional;
import java.util.regex.Pattern;

/** Reads the facts by which the cluster lists and revokes a client certificate. */
public final class ClientCertificates {
    /**
     * The time of issue is a subject alternative name, because the validity period of every certificate starts in 1970
     * so that a wrong clock cannot invalidate it.
     */
    private static final String ISSUED = "urn:quorate:issued:";

    private static final Pattern ISSUE_TIME = Pattern.compile(ISSUED + "([0-9]{1,18})");

    /** Marks a certificate as renewable, and gives the number of days for which each successor is valid. */
    private static final String RENEWABLE = "urn:quorate:renewable:";

    private static final Pattern RENEWAL_DAYS = Pattern.compile(RENEWABLE + "([0-9]{1,4})");

    private ClientCertificates() {}

    static String renewableUri(Duration lifetime) {
        return RENEWABLE + lifetime.toDays();
    }

    /** Returns the lifetime of the certificate's successors, or empty if it is not renewable. */
    public static Optional<Duration> renewal(X509Certificate certificate) {
        return Caller.findUri(certificate, RENEWAL_DAYS).map(uri -> Duration.ofDays(Long.parseLong(uri.group(1))));
    }

    static String issueTimeUri(Instant now) {
        return ISSUED + now.toEpochMilli();
    }

    /**
     * Describes the certificate of a user. Returns empty for the certificates that an agent issues to itself and to
     * clusterctl on its node, because the agent replaces them at every start and revoking them would lock operators out.
     */
    static Optional<ClientCertificate> describe(X509Certificate certificate, Caller caller, X509Certificate authority) {
        Instant expiry = certificate.getNotAfter().toInstant();
        if (caller.role() == Caller.Role.NODE
                || (caller.name().equals(ClientCertificateFile.LOCAL_OPERATOR) && expiry.equals(Certificates.NEVER))) {
            return Optional.empty();
        }
        return Optional.of(new ClientCertificate(
                HexFormat.of()
                        .withUpperCase()
                        .formatHex(certificate.getSerialNumber().toByteArray()),
                caller.name(),
                caller.role() == Caller.Role.VIEWER,
                Caller.findUri(certificate, ISSUE_TIME)
                        .map(uri -> Long.parseLong(uri.group(1)))
                        .orElse(0L),
                expiry.toEpochMilli(),
                Certificates.fingerprint(authority),
                caller.role() == Caller.Role.POOL));
    }
}
