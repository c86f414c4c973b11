package io.quorate.agent.postgres.health;

import io.quorate.agent.core.observation.HealthCondition;
import io.quorate.agent.core.observation.HealthIssue;
import io.quorate.agent.pki.ServerCertificate;
import java.nio.file.Path;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;

/** Checks the validity period of the server certificate. PostgreSQL serves an expired certificate without any message. */
final class CertificateCheck {
    private static final Duration NOTICE = Duration.ofDays(14);

    /**
     * The warning is given only in the last fifth of a certificate's lifetime, because short-lived certificates are
     * usually renewed when a third is left.
     */
    private static final int NOTICE_FRACTION = 5;

    private CertificateCheck() {}

    /**
     * Returns an issue if the certificate is invalid or expires soon. An unreadable file is ignored, because the
     * reconciliation of the TLS settings reports it.
     */
    static Optional<HealthIssue> run(Path file, Instant now) {
        return ServerCertificate.read(file).flatMap(certificate -> check(file, certificate, now));
    }

    private static Optional<HealthIssue> check(Path file, X509Certificate certificate, Instant now) {
        Instant start = certificate.getNotBefore().toInstant();
        Instant end = certificate.getNotAfter().toInstant();
        if (now.isAfter(end)) {
            return Optional.of(HealthCondition.CERTIFICATE_INVALID.issue(file + " expired at " + end));
        }
        if (now.isBefore(start)) {
            return Optional.of(HealthCondition.CERTIFICATE_INVALID.issue(file + " is not valid before " + start));
        }
        Duration left = Duration.between(now, end);
        boolean isSoon = left.compareTo(NOTICE) < 0
                && left.compareTo(Duration.between(start, end).dividedBy(NOTICE_FRACTION)) < 0;
        return isSoon
                ? Optional.of(HealthCondition.CERTIFICATE_EXPIRING.issue(file + " is valid until " + end))
                : Optional.empty();
    }
}
