package io.quorate.agent.pki;

import io.quorate.consensus.model.NodeId;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.security.MessageDigest;
import java.security.PublicKey;
import java.security.interfaces.ECPrivateKey;
import java.time.Instant;
import java.time.LocalDate;
import java.time.ZoneOffset;
import java.util.Arrays;
import java.util.Base64;
import javax.crypto.Mac;
import javax.crypto.spec.SecretKeySpec;

/**
 * Makes invitations, and tells those that it has made: whoever has the authority's key can do both, and nobody has to remember any. The same life of a
 * node gets the same one all day long.
 */
final class InvitationSeal {
    private static final String HMAC = "HmacSHA256";

    /** What else may ever be derived from the authority's key has another purpose here. */
    private static final byte[] PURPOSE = "quorate invitation".getBytes(StandardCharsets.US_ASCII);

    /** Whoever makes one names the next day; clocks may differ by another one. */
    private static final long MOST_DAYS_AHEAD = 2;

    private static final Base64.Encoder BASE64 = Base64.getUrlEncoder().withoutPadding();

    private final String cluster;
    private final Authority.Signer signer;

    InvitationSeal(String cluster, Authority.Signer signer) {
        this.cluster = cluster;
        this.signer = signer;
    }

    /** Good for a day from now: until the next one ends, where the clock of Greenwich counts. */
    Invitation invite(NodeId node, MemberLife life, Instant now) {
        long lastDay = day(now) + 1;
        return new Invitation(
                node, lastDay, life, name(signer.certificate().getPublicKey()), proof(node, lastDay, life));
    }

    /** Whether it was made with this key, for this cluster, and is as it was then. */
    boolean hasMade(Invitation invitation) {
        return isSame(invitation.authority(), name(signer.certificate().getPublicKey()))
                && isSame(invitation.proof(), proof(invitation.node(), invitation.lastDay(), invitation.life()));
    }

    static boolean hasEnded(Invitation invitation, Instant now) {
        return day(now) > invitation.lastDay();
    }

    /**
     * Who has made it has a clock that is days ahead: it would be good for longer than it says. Not asked during a founding, which no clock may stop, and
     * which ends those for its nodes.
     */
    static boolean isFromTheFuture(Invitation invitation, Instant now) {
        return !invitation.life().equals(MemberLife.FOUNDER) && invitation.lastDay() > day(now) + MOST_DAYS_AHEAD;
    }

    private static long day(Instant instant) {
        return LocalDate.ofInstant(instant, ZoneOffset.UTC).toEpochDay();
    }

    /** How an invitation names the authority. */
    static String name(PublicKey authority) {
        try {
            return shortened(MessageDigest.getInstance("SHA-256").digest(authority.getEncoded()));
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException("every JDK has SHA-256", e);
        }
    }

    private String proof(NodeId node, long lastDay, MemberLife life) {
        // The number itself: the same key may be written in several ways.
        byte[] key = ((ECPrivateKey) signer.key()).getS().toByteArray();
        // None of the names can have a slash.
        String subject = cluster + "/" + node + "/" + lastDay + life.text();
        return shortened(hmac(hmac(key, PURPOSE), subject.getBytes(StandardCharsets.US_ASCII)));
    }

    private static byte[] hmac(byte[] key, byte[] text) {
        try {
            Mac mac = Mac.getInstance(HMAC);
            mac.init(new SecretKeySpec(key, HMAC));
            return mac.doFinal(text);
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException("every JDK has " + HMAC, e);
        }
    }

    private static String shortened(byte[] hash) {
        return BASE64.encodeToString(Arrays.copyOf(hash, Invitation.SECRET_BYTES));
    }

    /** Takes equally long wherever they differ. */
    private static boolean isSame(String one, String other) {
        return MessageDigest.isEqual(
                one.getBytes(StandardCharsets.US_ASCII), other.getBytes(StandardCharsets.US_ASCII));
    }
}
