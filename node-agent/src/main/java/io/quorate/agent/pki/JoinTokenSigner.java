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
 * Creates and verifies join tokens. Both need only the CA key, so tokens are not stored anywhere. The same incarnation
 * of a node gets the same token throughout a day.
 */
final class JoinTokenSigner {
    private static final String HMAC = "HmacSHA256";

    /**
     * The purpose label for key derivation. Any other key that is derived from the CA key must use a different label.
     */
    private static final byte[] PURPOSE = "quorate invitation".getBytes(StandardCharsets.US_ASCII);

    /**
     * How far in the future the last day of a token may be. A new token names the next day, and clocks may differ by
     * one more day.
     */
    private static final long MAX_DAYS_AHEAD = 2;

    private static final Base64.Encoder BASE64 = Base64.getUrlEncoder().withoutPadding();

    private final String cluster;
    private final CertificateAuthority.Signer signer;

    JoinTokenSigner(String cluster, CertificateAuthority.Signer signer) {
        this.cluster = cluster;
        this.signer = signer;
    }

    /** Creates a token that is valid until the end of the next day in UTC, and so for at least 24 hours. */
    JoinToken createToken(NodeId node, MemberIncarnation incarnation, Instant now) {
        long lastDay = day(now) + 1;
        return new JoinToken(
                node,
                lastDay,
                incarnation,
                caHash(signer.certificate().getPublicKey()),
                mac(node, lastDay, incarnation));
    }

    /** Returns true if the token was created with this key for this cluster, and has not been altered. */
    boolean isAuthentic(JoinToken token) {
        return isSame(token.caHash(), caHash(signer.certificate().getPublicKey()))
                && isSame(token.mac(), mac(token.node(), token.lastDay(), token.incarnation()));
    }

    static boolean isExpired(JoinToken token, Instant now) {
        return day(now) > token.lastDay();
    }

    /**
     * Returns true if the issuer's clock was days ahead, so that the token would be valid for too long. Tokens of
     * initial members are exempt, because a wrong clock must not block the bootstrap, which invalidates those tokens
     * anyway.
     */
    static boolean isFromTheFuture(JoinToken token, Instant now) {
        return !token.incarnation().equals(MemberIncarnation.INITIAL) && token.lastDay() > day(now) + MAX_DAYS_AHEAD;
    }

    private static long day(Instant instant) {
        return LocalDate.ofInstant(instant, ZoneOffset.UTC).toEpochDay();
    }

    /** Returns the hash by which a join token identifies the CA. */
    static String caHash(PublicKey authority) {
        try {
            return shortened(MessageDigest.getInstance("SHA-256").digest(authority.getEncoded()));
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException("SHA-256 is not available, although every JDK must support it", e);
        }
    }

    private String mac(NodeId node, long lastDay, MemberIncarnation incarnation) {
        // Use the private scalar, because the same key can have several encodings.
        byte[] key = ((ECPrivateKey) signer.key()).getS().toByteArray();
        // The separator is unambiguous, because none of the names can contain a slash.
        String subject = cluster + "/" + node + "/" + lastDay + incarnation.text();
        return shortened(hmac(hmac(key, PURPOSE), subject.getBytes(StandardCharsets.US_ASCII)));
    }

    private static byte[] hmac(byte[] key, byte[] text) {
        try {
            Mac mac = Mac.getInstance(HMAC);
            mac.init(new SecretKeySpec(key, HMAC));
            return mac.doFinal(text);
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException("an algorithm that every JDK must support is not available: " + HMAC, e);
        }
    }

    private static String shortened(byte[] hash) {
        return BASE64.encodeToString(Arrays.copyOf(hash, JoinToken.SECRET_BYTES));
    }

    /** Compares two strings in constant time. */
    private static boolean isSame(String one, String other) {
        return MessageDigest.isEqual(
                one.getBytes(StandardCharsets.US_ASCII), other.getBytes(StandardCharsets.US_ASCII));
    }
}
