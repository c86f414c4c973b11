package io.quorate.agent.feature.certificates;

import io.quorate.agent.network.rpc.Refusals;
import io.quorate.agent.pki.Caller;
import io.quorate.consensus.model.AccessState;
import io.quorate.consensus.model.ClientCertificate;
import io.quorate.consensus.model.Revocation;
import io.quorate.proto.v1.RevokeAccessRequest;
import java.util.List;
import java.util.Locale;
import java.util.Optional;

/**
 * The revocation for an operator's request.
 *
 * @param certificates the listed certificates that it covers
 */
record RevocationPlan(Revocation revocation, List<ClientCertificate> certificates) {

    /**
     * Validates the request. This method has no side effects.
     *
     * @param caller the certificate of the request; empty for the one that an agent provides on its node
     * @throws io.grpc.StatusRuntimeException if the request is invalid or would lock out the caller
     */
    static RevocationPlan of(
            RevokeAccessRequest request,
            AccessState access,
            Optional<ClientCertificate> caller,
            String requestedBy,
            long nowMs) {
        String name = request.getName();
        if (!Caller.isName(name)) {
            throw Refusals.invalid("invalid value \"" + name + "\" for NAME: expected " + Caller.NAME_RULE);
        }
        List<ClientCertificate> named = access.certificates().stream()
                .filter(each -> each.name().equals(name))
                .toList();
        Revocation revocation = request.getSerial().isEmpty()
                ? ofName(request, named, requestedBy, nowMs)
                : ofSerial(request, access, named, requestedBy, nowMs);
        if (caller.filter(revocation::covers).isPresent()) {
            throw Refusals.refused("this would revoke the client certificate of " + name
                    + ", which this command uses: run the command as root on a node, or with another certificate");
        }
        return new RevocationPlan(
                revocation, named.stream().filter(revocation::covers).toList());
    }

    private static Revocation ofName(
            RevokeAccessRequest request, List<ClientCertificate> named, String requestedBy, long nowMs) {
        if (named.isEmpty() && !request.getUnlisted()) {
            throw Refusals.invalid(
                    "no client certificate of \"" + request.getName()
                            + "\" is listed: expected a name from 'clusterctl access list'; add --unlisted to revoke certificates that the cluster has not seen");
        }
        // A node whose clock is ahead may have issued a listed certificate.
        long atMs = named.stream().mapToLong(ClientCertificate::issuedAtMs).reduce(nowMs, Math::max);
        return new Revocation(request.getName(), "", atMs, requestedBy);
    }

    private static Revocation ofSerial(
            RevokeAccessRequest request,
            AccessState access,
            List<ClientCertificate> named,
            String requestedBy,
            long nowMs) {
        // Some programs separate the bytes with colons.
        String serial = request.getSerial().replace(":", "").toUpperCase(Locale.ROOT);
        ClientCertificate certificate = named.stream()
                .filter(each -> each.serial().equals(serial))
                .findFirst()
                .orElseThrow(() -> Refusals.invalid("invalid value \"" + request.getSerial()
                        + "\" for --serial: expected the serial number of a certificate of " + request.getName()
                        + " from 'clusterctl access list'"));
        return access.revocations().stream()
                .filter(each -> !each.serial().isEmpty() && each.covers(certificate))
                .findFirst()
                .orElseGet(() -> new Revocation(request.getName(), serial, nowMs, requestedBy));
    }

    String describe() {
        return revocation.serial().isEmpty()
                ? "revoked the client certificates of " + revocation.name()
                : "revoked client certificate " + revocation.serial() + " of " + revocation.name();
    }
}
