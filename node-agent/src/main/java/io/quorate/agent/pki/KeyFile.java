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
 * The keys and certificates in a PEM file (RFC 7468). Text between the blocks is ignored.
 *
 * @param keys the unencrypted private keys
 */
record KeyFile(List<PrivateKey> keys, List<X509Certificate> certificates) {
    private static final Pattern BLOCK =
            Pattern.compile("-----BEGIN ([A-Z0-9 ]+)-----([A-Za-z0-9+/=\\s]*)-----END \\1-----");
    private static final Pattern BEGINNING = Pattern.compile("-----BEGIN ([A-Z0-9 ]+)-----");
    private static final String KEY = "PRIVATE KEY";
    private static final String CERTIFICATE = "CERTIFICATE";
    private static final Base64.Encoder LINES = Base64.getMimeEncoder(64, new byte[] {'\n'});

    /** The maximum file size. A larger file is rejected without being read. */
    private static final int MAX_SIZE = 1 << 20;

    private static final Set<PosixFilePermission> OWNER_ONLY = PosixFilePermissions.fromString("rw-------");

    KeyFile {
        keys = List.copyOf(keys);
        certificates = List.copyOf(certificates);
    }

    /**
     * Reads a PEM file.
     *
     * @throws IdentityException if the file is missing or is not a valid PEM file
     */
    static KeyFile read(Path file) throws IdentityException {
        try {
            if (Files.size(file) > MAX_SIZE) {
                throw new IdentityException(
                        "file " + file + " is larger than 1 MiB: expected a PEM file with keys and certificates");
            }
            return parse(RawText.read(file), file.toString());
        } catch (AccessDeniedException e) {
            throw new IdentityException(
                    "the agent's user cannot read file " + file + ": make that user its owner (chown)");
        } catch (IOException e) {
            throw new IdentityException("could not read file " + file + ": " + e);
        }
    }

    /** Reads a PEM file that contains a private key, and requires that only its owner can read it. */
    static KeyFile readSecret(Path file) throws IdentityException {
        try {
            Set<PosixFilePermission> mode = Files.getPosixFilePermissions(file);
            if (!OWNER_ONLY.containsAll(mode)) {
                throw new IdentityException("private key file " + file + " has mode "
                        + PosixFilePermissions.toString(mode) + ": expected 0600 (chmod 600 " + file + ")");
            }
        } catch (IOException e) {
            throw new IdentityException("could not read the permissions of file " + file + ": " + e);
        }
        return read(file);
    }

    /**
     * Parses PEM text.
     *
     * @param origin the source of the text, for error messages
     */
    static KeyFile parse(String text, String origin) throws IdentityException {
        List<PrivateKey> keys = new ArrayList<>();
        List<X509Certificate> certificates = new ArrayList<>();
        int completeBlocks = 0;
        for (Matcher block = BLOCK.matcher(text); block.find(); completeBlocks++) {
            try {
                byte[] content = Base64.getMimeDecoder().decode(block.group(2));
                switch (block.group(1)) {
                    case KEY ->
                        keys.add(KeyFactory.getInstance("EC").generatePrivate(new PKCS8EncodedKeySpec(content)));
                    case CERTIFICATE -> certificates.add(certificate(content));
                    default ->
                        throw new IdentityException(origin + " contains an unsupported PEM block '" + block.group(1)
                                + "': expected " + CERTIFICATE + " or " + KEY + " (EC, PKCS#8, without a password)");
                }
            } catch (GeneralSecurityException | IllegalArgumentException e) {
                throw new IdentityException(
                        origin + " contains an invalid PEM block '" + block.group(1) + "': " + e.getMessage());
            }
        }
        if (BEGINNING.matcher(text).results().count() != completeBlocks) {
            throw new IdentityException(origin + " is corrupt: it contains an incomplete PEM block");
        }
        return new KeyFile(keys, certificates);
    }

    private static X509Certificate certificate(byte[] content) throws GeneralSecurityException {
        return (X509Certificate)
                CertificateFactory.getInstance("X.509").generateCertificate(new ByteArrayInputStream(content));
    }

    /** Returns true if the private key matches the certificate. */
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
            throw new IllegalStateException("could not encode a certificate that was already parsed", e);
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
