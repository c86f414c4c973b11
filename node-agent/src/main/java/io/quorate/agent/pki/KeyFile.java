package io.quorate.agent.pki;

import io.quorate.agent.os.RawText;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermission;
import java.nio.file.attribute.PosixFilePermissions;
import java.security.GeneralSecurityException;
import java.security.Key;
import java.security.KeyFactory;
import java.security.PrivateKey;
import java.security.Signature;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.security.spec.PKCS8EncodedKeySpec;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * What stands in a PEM file (RFC 7468): keys, certificates, and between them text that does not matter.
 *
 * @param keys those without a password
 */
record KeyFile(List<PrivateKey> keys, List<X509Certificate> certificates) {
    private static final Pattern BLOCK =
            Pattern.compile("-----BEGIN ([A-Z0-9 ]+)-----([A-Za-z0-9+/=\\s]*)-----END \\1-----");
    private static final Pattern BEGINNING = Pattern.compile("-----BEGIN ([A-Z0-9 ]+)-----");
    private static final String KEY = "PRIVATE KEY";
    private static final String CERTIFICATE = "CERTIFICATE";
    private static final Base64.Encoder LINES = Base64.getMimeEncoder(64, new byte[] {'\n'});

    /** More is no such file, and need not be read whole. */
    private static final int LARGEST = 1 << 20;

    private static final Set<PosixFilePermission> OWNER_ONLY = PosixFilePermissions.fromString("rw-------");

    KeyFile {
        keys = List.copyOf(keys);
        certificates = List.copyOf(certificates);
    }

    /** @throws IdentityException if the file is not there, or is no such file */
    static KeyFile read(Path file) throws IdentityException {
        try {
            if (Files.size(file) > LARGEST) {
                throw new IdentityException(
                        file + " has more than 1 MiB: allowed is a PEM file with keys and certificates");
            }
            return parse(RawText.read(file), file.toString());
        } catch (AccessDeniedException e) {
            throw new IdentityException(file + " cannot be read by the agent's user: give it to that user (chown)");
        } catch (IOException e) {
            throw new IdentityException(file + " cannot be read: " + e);
        }
    }

    /** The same for a file with a key, which nobody but its owner may read. */
    static KeyFile readSecret(Path file) throws IdentityException {
        try {
            Set<PosixFilePermission> mode = Files.getPosixFilePermissions(file);
            if (!OWNER_ONLY.containsAll(mode)) {
                throw new IdentityException(file + " has mode " + PosixFilePermissions.toString(mode)
                        + ", and holds a key: allowed is 0600 (chmod 600 " + file + ")");
            }
        } catch (IOException e) {
            throw new IdentityException(file + " cannot be examined: " + e);
        }
        return read(file);
    }

    /** @param origin of the text, for messages */
    static KeyFile parse(String text, String origin) throws IdentityException {
        List<PrivateKey> keys = new ArrayList<>();
        List<X509Certificate> certificates = new ArrayList<>();
        int whole = 0;
        for (Matcher block = BLOCK.matcher(text); block.find(); whole++) {
            try {
                byte[] content = Base64.getMimeDecoder().decode(block.group(2));
                switch (block.group(1)) {
                    case KEY ->
                        keys.add(KeyFactory.getInstance("EC").generatePrivate(new PKCS8EncodedKeySpec(content)));
                    case CERTIFICATE -> certificates.add(certificate(content));
                    default ->
                        throw new IdentityException(origin + " holds a block '" + block.group(1) + "': allowed are "
                                + CERTIFICATE + " and " + KEY + " (EC, PKCS#8, without a password)");
                }
            } catch (GeneralSecurityException | IllegalArgumentException e) {
                throw new IdentityException(
                        origin + " holds a block '" + block.group(1) + "' that cannot be read: " + e.getMessage());
            }
        }
        if (BEGINNING.matcher(text).results().count() != whole) {
            throw new IdentityException(origin + " is damaged: not every block that begins in it ends as it should");
        }
        return new KeyFile(keys, certificates);
    }

    private static X509Certificate certificate(byte[] content) throws GeneralSecurityException {
        return (X509Certificate)
                CertificateFactory.getInstance("X.509").generateCertificate(new ByteArrayInputStream(content));
    }

    /** Whether the key is the certificate's. */
    static boolean belongsTo(PrivateKey key, X509Certificate certificate) {
        try {
            byte[] sample = {1};
            Signature signature = Signature.getInstance("SHA256withECDSA");
            signature.initSign(key);
            signature.update(sample);
            byte[] signed = signature.sign();
            signature.initVerify(certificate.getPublicKey());
            signature.update(sample);
            return signature.verify(signed);
        } catch (GeneralSecurityException e) {
            return false;
        }
    }

    static String text(X509Certificate certificate) {
        try {
            return block(CERTIFICATE, certificate.getEncoded());
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException("a certificate that was read has an encoding", e);
        }
    }

    static String text(Key key) {
        return block(KEY, key.getEncoded());
    }

    private static String block(String type, byte[] content) {
        return "-----BEGIN " + type + "-----\n" + new String(LINES.encode(content), StandardCharsets.US_ASCII)
                + "\n-----END " + type + "-----\n";
    }
}
