package io.quorate.consensus.model;

import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;

/**
 * The client certificates of the cluster, and the rotation of its certificate authority.
 *
 * @param certificates the certificates that an agent has seen, oldest first, at most {@link #MAX_CERTIFICATES}. A
 *     certificate does not have to be listed to be valid, or to be revoked.
 * @param revocations oldest first, at most {@link #MAX_REVOCATIONS}
 * @param rotatedTo the fingerprint of the authority that the last completed rotation installed; empty if there was none
 */
public record AccessState(
        List<ClientCertificate> certificates,
        List<Revocation> revocations,
        Optional<AuthorityRotation> rotation,
        String rotatedTo) {
    public static final AccessState EMPTY = new AccessState(List.of(), List.of(), Optional.empty(), "");

    /** The limits keep the state small enough for the single Raft log entry of a quorum recovery. */
    public static final int MAX_CERTIFICATES = 200;

    public static final int MAX_REVOCATIONS = 200;

    public AccessState {
        certificates = List.copyOf(certificates);
        revocations = List.copyOf(revocations);
    }

    public Optional<Revocation> revocationOf(ClientCertificate certificate) {
        return revocations.stream().filter(each -> each.covers(certificate)).findFirst();
    }

    /** Returns the earliest expiry among the certificates that are neither revoked nor renewed. A successor has the same time of issue. */
    public Optional<Long> firstExpiryMs() {
        return certificates.stream()
                .filter(each -> revocationOf(each).isEmpty())
                .collect(Collectors.toMap(
                        each -> each.issuedAtMs() == 0 ? each.serial() : each.name() + " " + each.issuedAtMs(),
                        ClientCertificate::expiresAtMs,
                        Math::max))
                .values()
                .stream()
                .min(Long::compare);
    }

    public AccessState withCertificates(List<ClientCertificate> next) {
        return new AccessState(next, revocations, rotation, rotatedTo);
    }

    public AccessState withRevocations(List<Revocation> next) {
        return new AccessState(certificates, next, rotation, rotatedTo);
    }

    public AccessState withRotation(Optional<AuthorityRotation> next) {
        return new AccessState(certificates, revocations, next, rotatedTo);
    }
}
