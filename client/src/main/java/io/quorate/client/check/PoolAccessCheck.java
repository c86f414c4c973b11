package io.quorate.client.check;

import io.quorate.client.check.Finding.Judgement;
import io.quorate.client.invocation.FormatWait;
import io.quorate.proto.v1.AccessStatus;
import io.quorate.proto.v1.ClientCertificate;
import io.quorate.proto.v1.ClusterStatus;
import io.quorate.proto.v1.PoolEntry;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Warns about pool controllers that use an operator certificate, once the cluster accepts a pool certificate instead. */
final class PoolAccessCheck {
    /** The name in the certificate that an agent provides on its node. It is not listed, and cannot be revoked. */
    private static final String LOCAL_OPERATOR = "operator";

    private static final String SUFFIX = "-pool";
    private static final int MAX_NAME_LENGTH = 40;
    private static final int MAX_REMEDIES = 3;

    private PoolAccessCheck() {}

    /** Appends the operators to the summary, and warns if any of them can be replaced or revoked now. */
    static Judgement judge(ClusterStatus status, String summary, long nowMs) {
        Judgement connected = judgeConnected(status, summary);
        List<String> revocations = replaced(status.getAccess(), nowMs)
                .map(each -> "'clusterctl access revoke " + each.getName() + " --serial " + each.getSerial() + "'")
                .toList();
        return revocations.isEmpty() || connected.verdict() != Verdict.OK
                ? connected
                : Judgement.warning(summary
                        + "; operator certificates that 'pgbouncer setup' has replaced are still valid: when no host uses them, run "
                        + String.join(", ", revocations));
    }

    /** Returns the valid operator certificates from which a pool certificate has inherited its name and time of issue. */
    private static Stream<ClientCertificate> replaced(AccessStatus access, long nowMs) {
        List<ClientCertificate> valid = access.getCertificatesList().stream()
                .filter(entry -> !entry.hasRevocation())
                .map(AccessStatus.Entry::getCertificate)
                .filter(each -> each.getExpiresAtMs() >= nowMs)
                .toList();
        return valid.stream()
                .filter(each -> !each.getPool())
                .filter(each -> valid.stream()
                        .anyMatch(pool -> pool.getPool()
                                && pool.getName().equals(each.getName())
                                && pool.getIssuedAtMs() == each.getIssuedAtMs()));
    }

    private static Judgement judgeConnected(ClusterStatus status, String summary) {
        List<PoolEntry> operators = status.getPools().getEntriesList().stream()
                .filter(pool -> pool.getRole().equals("operator"))
                .toList();
        if (operators.isEmpty()) {
            return Judgement.ok(summary);
        }
        boolean hasUserNamedOperator = status.getAccess().getCertificatesList().stream()
                .anyMatch(entry -> !entry.hasRevocation()
                        && entry.getCertificate().getName().equals(LOCAL_OPERATOR));
        List<PoolEntry> replaceable = operators.stream()
                .filter(pool -> hasUserNamedOperator || !pool.getCertificate().equals(LOCAL_OPERATOR))
                .toList();
        if (replaceable.isEmpty()) {
            return Judgement.ok(summary + "; a node's own certificate is used by " + names(operators)
                    + ": if such a host is not a node, install a pool certificate and rotate the CA");
        }
        String fact = "an operator certificate gives full control of the cluster to " + names(replaceable);
        if (status.getFormatVersion() < FormatWait.POOL_ROLE_FORMAT) {
            return Judgement.ok(summary + "; until all agents are upgraded, " + fact);
        }
        return Judgement.warning(summary + "; " + fact
                + replaceable.stream()
                        .map(PoolEntry::getCertificate)
                        .distinct()
                        .limit(MAX_REMEDIES)
                        .map(PoolAccessCheck::remedy)
                        .collect(Collectors.joining())
                + ". For further certificates and other setups, see \"Replace an operator certificate\" in the manual");
    }

    private static String names(List<PoolEntry> pools) {
        return pools.stream()
                .map(pool -> pool.getName() + " (" + pool.getCertificate() + ")")
                .distinct()
                .collect(Collectors.joining(", "));
    }

    /** Proposes a new name, because only the revocation of the old name covers all its renewed certificates. */
    private static String remedy(String name) {
        String next = name.length() + SUFFIX.length() <= MAX_NAME_LENGTH ? name + SUFFIX : "NEW_NAME";
        return ". To replace " + name + ", run 'quorate-agent access " + next
                + " --pool' on a node, 'clusterctl --access " + next
                + ".pem pgbouncer setup --user ROLE' with an upgraded clusterctl on the pool's host, and then 'clusterctl access revoke "
                + name + "'";
    }
}
