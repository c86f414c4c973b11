package io.quorate.agent.pki;

import io.quorate.consensus.model.NodeId;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.time.LocalDate;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.Locale;
import java.util.Optional;

/** Judges certificates and invitations for one cluster. Pure. */
public final class Trust {
    private static final DateTimeFormatter MINUTE = DateTimeFormatter.ofPattern("yyyy-MM-dd HH:mm", Locale.ROOT);

    private final String cluster;
    private final Authority authority;

    Trust(String cluster, Authority authority) {
        this.cluster = cluster;
        this.authority = authority;
    }

    /** Whom it is for, or why it counts for nothing. */
    public record Verdict(Optional<Caller> caller, String refusal) {
        private static Verdict no(String refusal) {
            return new Verdict(Optional.empty(), refusal);
        }
    }

    /**
     * Whether a certificate belongs to this cluster. That stays as it is, whatever a clock says: nobody who was let in once is kept out by
     * a date.
     */
    public Verdict judge(X509Certificate certificate) {
        if (!authority.hasSigned(certificate)) {
            return Verdict.no("was signed by another authority than this node's (" + authority.fingerprint()
                    + "): each cluster has one, and all its nodes the same");
        }
        Optional<Caller> caller = Caller.of(certificate);
        if (caller.isEmpty()) {
            return Verdict.no("is for nobody: it names neither a node nor a person");
        }
        if (!caller.get().cluster().equals(cluster)) {
            return Verdict.no("is for cluster " + caller.get().cluster() + ", and this is " + cluster);
        }
        return new Verdict(caller, "");
    }

    /**
     * Whom an invitation lets in; whether he has joined already is for the caller to know.
     *
     * @param here this node, whose clock counts
     * @throws InvitationException if it lets nobody in
     */
    public Caller judge(Invitation invitation, String here, Instant now) throws InvitationException {
        NodeId node = invitation.node();
        InvitationSeal seal = new InvitationSeal(
                cluster,
                authority
                        .signer()
                        .orElseThrow(() -> new InvitationException(
                                "whether the invitation for " + node + " is good cannot be told by " + here
                                        + ", which has no " + Authority.KEY + ": ask a node that has it")));
        if (!seal.hasMade(invitation)) {
            throw new InvitationException("the invitation for " + node
                    + " was changed since it was made, or made by another" + " cluster: copy the whole line once more");
        }
        if (InvitationSeal.hasEnded(invitation, now)) {
            throw new InvitationException(
                    "the invitation for " + node + " ended with "
                            + LocalDate.ofEpochDay(invitation.lastDay()) + " (by the clock of " + here + ", "
                            + MINUTE.format(now.atOffset(ZoneOffset.UTC)) + " UTC): 'clusterctl member invite " + node
                            + "' prints a new one, or 'quorate-agent init', given once more, if the cluster has not been founded");
        }
        if (InvitationSeal.isFromTheFuture(invitation, now)) {
            throw new InvitationException("the invitation for " + node + " is good until "
                    + LocalDate.ofEpochDay(invitation.lastDay()) + ", which is too far ahead by the clock of " + here
                    + " ("
                    + MINUTE.format(now.atOffset(ZoneOffset.UTC)) + " UTC). One of the cluster's clocks is wrong:"
                    + " 'clusterctl check' compares them, and 'clusterctl member invite " + node
                    + "' prints a new invitation");
        }
        return new Caller(cluster, Caller.Role.INVITED, node.name());
    }

    /** When a certificate ended; empty while it has not. */
    public static Optional<Instant> ended(X509Certificate certificate, Instant now) {
        Instant end = certificate.getNotAfter().toInstant();
        return now.isAfter(end) ? Optional.of(end) : Optional.empty();
    }
}
