package io.quorate.agent.postgres.repair;

import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.security.MessageDigest;
import java.security.SecureRandom;
import java.util.Base64;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import javax.crypto.Mac;
import javax.crypto.SecretKeyFactory;
import javax.crypto.spec.PBEKeySpec;
import javax.crypto.spec.SecretKeySpec;
import org.postgresql.shaded.com.ongres.scram.common.StringPreparation;

/**
 * Computes the SCRAM verifier that PostgreSQL stores for a password (RFC 5803, PostgreSQL manual section 53.8). The
 * agent computes it so that no SQL statement ever contains the password itself.
 */
final class ScramVerifier {
    private static final Pattern STORED = Pattern.compile(
            "SCRAM-SHA-256\\$([1-9][0-9]{0,5}):([A-Za-z0-9+/=]+)\\$([A-Za-z0-9+/=]+):([A-Za-z0-9+/=]+)");
    private static final int ITERATIONS = 4096;
    private static final int SALT_BYTES = 16;
    private static final int KEY_BITS = 256;

    private ScramVerifier() {}

    static String of(String password) {
        byte[] salt = new byte[SALT_BYTES];
        new SecureRandom().nextBytes(salt);
        return compute(password, salt, ITERATIONS);
    }

    /**
     * Returns true if the stored verifier matches the password. Returns false for a value in another format, or with an
     * iteration count that would take minutes to check.
     */
    static boolean matches(String stored, String password) {
        Matcher matcher = STORED.matcher(stored);
        if (!matcher.matches()) {
            return false;
        }
        byte[] salt = Base64.getDecoder().decode(matcher.group(2));
        String expected = compute(password, salt, Integer.parseInt(matcher.group(1)));
        return MessageDigest.isEqual(
                expected.getBytes(StandardCharsets.UTF_8), stored.getBytes(StandardCharsets.UTF_8));
    }

    private static String compute(String password, byte[] salt, int iterations) {
        try {
            // As in PostgreSQL and its clients, a password that SASLprep rejects is used unchanged.
            char[] prepared = StringPreparation.POSTGRESQL_PREPARATION.normalize(password.toCharArray());
            PBEKeySpec spec = new PBEKeySpec(prepared, salt, iterations, KEY_BITS);
            byte[] salted = SecretKeyFactory.getInstance("PBKDF2WithHmacSHA256")
                    .generateSecret(spec)
                    .getEncoded();
            byte[] storedKey = MessageDigest.getInstance("SHA-256").digest(hmac(salted, "Client Key"));
            Base64.Encoder base64 = Base64.getEncoder();
            return "SCRAM-SHA-256$" + iterations + ":" + base64.encodeToString(salt) + "$"
                    + base64.encodeToString(storedKey) + ":"
                    + base64.encodeToString(hmac(salted, "Server Key"));
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException("HmacSHA256 and SHA-256 must be available on every Java platform", e);
        }
    }

    private static byte[] hmac(byte[] key, String text) throws GeneralSecurityException {
        Mac mac = Mac.getInstance("HmacSHA256");
        mac.init(new SecretKeySpec(key, "HmacSHA256"));
        return mac.doFinal(text.getBytes(StandardCharsets.UTF_8));
    }
}
