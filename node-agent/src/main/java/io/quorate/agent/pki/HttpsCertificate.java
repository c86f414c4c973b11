package io.quorate.agent.pki;

import io.quorate.common.host.FailureText;
import java.io.IOException;
import java.math.BigInteger;
import java.nio.file.Path;
import java.security.AlgorithmParameters;
import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.PrivateKey;
import java.security.PublicKey;
import java.security.cert.X509Certificate;
import java.security.interfaces.ECPublicKey;
import java.security.spec.PKCS8EncodedKeySpec;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Optional;
import java.util.regex.MatchResult;
import javax.net.ssl.KeyManager;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManager;

/**
 * The certificate chain and the private key of the HTTPS port, read from PEM files. The key may be an RSA, EC or EdDSA
 * key in PKCS#8 format, or in the traditional formats of OpenSSL (PKCS#1 and SEC 1).
 */
public final class HttpsCertificate {
    /** Limits the memory that unauthenticated clients can occupy with resumable sessions. */
    private static final int MAX_SESSIONS = 200;

    private final Source source;
    private final X509Certificate certificate;
    private final SSLContext context;

    private HttpsCertificate(Source source, X509Certificate certificate, SSLContext context) {
        this.source = source;
        this.certificate = certificate;
        this.context = context;
    }

    /** The contents of the two files, which may be the same file. */
    record Source(Path certificateFile, String certificateText, Path keyFile, String keyText) {
        static Source read(Path certificateFile, Path keyFile) throws IdentityException {
            return new Source(certificateFile, KeyFile.readText(certificateFile), keyFile, KeyFile.readText(keyFile));
        }

        @Override
        public String toString() {
            return certificateFile + " and " + keyFile;
        }
    }

    /**
     * Reads and validates the files.
     *
     * @throws IdentityException if the files cannot be used; the message names the file and the cause
     */
    public static HttpsCertificate read(Path certificateFile, Path keyFile) throws IdentityException {
        return parse(Source.read(certificateFile, keyFile));
    }

    /** Reads the files again, and returns this instance if their contents have not changed. */
    public HttpsCertificate reread() throws IdentityException {
        Source now = Source.read(source.certificateFile(), source.keyFile());
        return now.equals(source) ? this : parse(now);
    }

    /** Reads a certificate and its key for another kind of connection. */
    public static KeyManager keyManager(Path certificateFile, Path keyFile) throws IdentityException {
        return keyManager(Source.read(certificateFile, keyFile));
    }

    private static NodeKeyManager keyManager(Source source) throws IdentityException {
        List<X509Certificate> chain = chain(source);
        PrivateKey key = key(source, chain.get(0).getPublicKey());
        if (!KeyFile.belongsTo(key, chain.get(0))) {
            throw mismatch(source);
        }
        return new NodeKeyManager(key, chain.toArray(X509Certificate[]::new));
    }

    static HttpsCertificate parse(Source source) throws IdentityException {
        NodeKeyManager keys = keyManager(source);
        try {
            SSLContext context = SSLContext.getInstance("TLS");
            context.init(new KeyManager[] {keys}, new TrustManager[0], null);
            context.getServerSessionContext().setSessionCacheSize(MAX_SESSIONS);
            return new HttpsCertificate(source, keys.certificate(), context);
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException("TLS is not available, although every JDK must support it", e);
        }
    }

    /** Reads the certificates of a PEM file, which must contain at least one. */
    public static List<X509Certificate> certificatesIn(Path file) throws IdentityException {
        return certificates(KeyFile.readText(file), file);
    }

    private static List<X509Certificate> certificates(String text, Path file) throws IdentityException {
        List<X509Certificate> chain = new ArrayList<>();
        for (MatchResult block : blocks(text, file, "CERTIFICATE")) {
            try {
                chain.add(KeyFile.certificate(Base64.getMimeDecoder().decode(block.group(2))));
            } catch (GeneralSecurityException | IllegalArgumentException e) {
                throw new IdentityException("file " + file + " contains an invalid certificate: " + e.getMessage());
            }
        }
        if (chain.isEmpty()) {
            throw new IdentityException(
                    "file " + file + " contains no certificate: expected PEM text with \"BEGIN CERTIFICATE\"");
        }
        return chain;
    }

    private static List<X509Certificate> chain(Source source) throws IdentityException {
        Path file = source.certificateFile();
        List<X509Certificate> chain = certificates(source.certificateText(), file);
        String algorithm = chain.get(0).getPublicKey().getAlgorithm();
        if (!KeyFile.SIGNATURES.containsKey(algorithm)) {
            throw new IdentityException("the certificate in " + file + " has a key of type " + algorithm
                    + ": expected RSA, EC, Ed25519 or Ed448");
        }
        return chain;
    }

    private static PrivateKey key(Source source, PublicKey expected) throws IdentityException {
        Path file = source.keyFile();
        List<MatchResult> keys = blocks(source.keyText(), file, "PRIVATE KEY");
        if (keys.size() != 1) {
            throw new IdentityException("file " + file + " contains " + keys.size()
                    + " private keys: expected PEM text with one \"BEGIN PRIVATE KEY\"");
        }
        try {
            byte[] content = Base64.getMimeDecoder().decode(keys.get(0).group(2));
            byte[] pkcs8 = keys.get(0).group(1).equals("PRIVATE KEY")
                    ? content
                    : Der.sequence(Der.integer(BigInteger.ZERO), algorithmOf(expected), Der.octets(content));
            return KeyFactory.getInstance(expected.getAlgorithm()).generatePrivate(new PKCS8EncodedKeySpec(pkcs8));
        } catch (GeneralSecurityException | IOException | IllegalArgumentException e) {
            throw new IdentityException(
                    "the private key in " + file + " is damaged, or does not match the " + expected.getAlgorithm()
                            + " certificate in " + source.certificateFile() + ": " + FailureText.of(e));
        }
    }

    /** Returns the AlgorithmIdentifier that turns a key in a traditional format into PKCS#8 (RFC 5208, section 5). */
    private static byte[] algorithmOf(PublicKey key) throws GeneralSecurityException, IOException {
        if (key instanceof ECPublicKey elliptic) {
            AlgorithmParameters curve = AlgorithmParameters.getInstance("EC");
            curve.init(elliptic.getParams());
            return Der.sequence(Der.identifier("1.2.840.10045.2.1"), curve.getEncoded());
        }
        return Der.sequence(Der.identifier("1.2.840.113549.1.1.1"));
    }

    private static List<MatchResult> blocks(String text, Path file, String typeSuffix) throws IdentityException {
        if (text.contains("BEGIN ENCRYPTED PRIVATE KEY") || text.contains("Proc-Type: 4,ENCRYPTED")) {
            throw new IdentityException(
                    "the private key in " + file
                            + " is encrypted: expected a key without a passphrase, which 'openssl pkey -in FILE -out NEW_FILE' writes");
        }
        return KeyFile.blocks(text, "file " + file).stream()
                .filter(block -> block.group(1).endsWith(typeSuffix))
                .toList();
    }

    private static IdentityException mismatch(Source source) {
        return new IdentityException("the private key in " + source.keyFile()
                + " does not match the first certificate in " + source.certificateFile()
                + ": expected the server's certificate first, followed by any intermediate certificates");
    }

    /** Returns why clients that verify the certificate reject it at the given time, or empty if it is valid then. */
    public Optional<String> whyNotValidAt(Instant now) {
        Instant begin = certificate.getNotBefore().toInstant();
        Instant end = certificate.getNotAfter().toInstant();
        String subject = "the certificate from " + source.certificateFile();
        if (now.isBefore(begin)) {
            return Optional.of(subject + " is not valid before " + begin);
        }
        return now.isAfter(end) ? Optional.of(subject + " expired at " + end) : Optional.empty();
    }

    public SSLContext context() {
        return context;
    }
}
