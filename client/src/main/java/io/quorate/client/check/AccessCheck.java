package io.quorate.client.check;

import io.quorate.client.check.Finding.Judgement;
import io.quorate.common.TimeText;
import io.quorate.proto.v1.AccessStatus;
import io.quorate.proto.v1.AuthorityRotation;
import io.quorate.proto.v1.ClientCertificate;
import java.util.Comparator;
import java.util.List;

/** Warns about client certificates that expire soon, and about an unfinished rotation of the certificate authority. */
final class AccessCheck {
    private static final long NOTICE_DAYS = 30;
    private static final long MILLIS_PER_DAY = 86_400_000;

    private AccessCheck() {}

    /**
     * Reports a certificate until it is revoked or renewed. Any other certificate for the same name does not end the warning, because it
     * may not have been installed.
     */
    static Judgement judge(AccessStatus access, long nowMs) {
        List<ClientCertificate> expiring = access.getCertificatesList().stream()
                .filter(entry -> !entry.hasRevocation())
                .map(AccessStatus.Entry::getCertificate)
                .filter(each -> each.getExpiresAtMs() <= nowMs + NOTICE_DAYS * MILLIS_PER_DAY)
                .filter(each -> !isRenewed(each, access))
                .sorted(Comparator.comparingLong(ClientCertificate::getExpiresAtMs))
                .toList();
        if (!expiring.isEmpty()) {
            ClientCertificate first = expiring.get(0);
            return Judgement.warning("the client certificate of " + first.getName()
                    + (first.getExpiresAtMs() < nowMs ? " expired at " : " expires at ")
                    + TimeText.utc(first.getExpiresAtMs())
                    + (expiring.size() > 1 ? " (" + expiring.size() + " certificates need renewal)" : "")
                    + ": install a new one, then run 'clusterctl access revoke " + first.getName() + " --serial "
                    + first.getSerial() + "'");
        }
        if (access.hasRotation()) {
            return Judgement.warning("the rotation to certificate authority "
                    + access.getRotation().getAuthority() + " is unfinished: run 'clusterctl access rotate-ca"
                    + (access.getRotation().getStep() == AuthorityRotation.Step.STEP_CANCELLING ? " --cancel'" : "'"));
        }
        return Judgement.ok("no listed client certificate expires within " + NOTICE_DAYS + " days");
    }

    /** Returns true if a successor is listed. It has the same time of issue, and is listed only once it is in use. */
    private static boolean isRenewed(ClientCertificate certificate, AccessStatus access) {
        return certificate.getIssuedAtMs() != 0
                && access.getCertificatesList().stream()
                        .map(AccessStatus.Entry::getCertificate)
                        .anyMatch(other -> other.getName().equals(certificate.getName())
                                && other.getIssuedAtMs() == certificate.getIssuedAtMs()
                                && other.getExpiresAtMs() > certificate.getExpiresAtMs());
    }
}
