package io.quorate.agent.pki;

import io.quorate.agent.os.RawText;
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
import java.security.spec.ECGenParameterSpec;
import java.security.spec.InvalidKeySpecException;
import java.security.spec.PKCS8EncodedKeySpec;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import javax.net.ssl.KeyManager;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManager;

/**
 * The certificate chain and the private key of the HTTPS port, read from PEM files. The key may be an RSA, RSA-PSS, EC
 * or EdDSA key in PKCS#8 format, or in the traditional formats of OpenSSL (PKCS#1 and SEC 1). As for libpq, the key file
 * may also be in DER.
 */
public final class HttpsCertificate {
    /** Limits the memory that unauthenticated clients can occupy with resumable sessions. */
    private static final int MAX_SESSIONS = 200;

    /** The names of P-256, P-384 and P-521. Java can parse keys on other curves, but cannot sign with them. */
    private static final Set<String> CURVES = Set.of("secp256r1", "secp384r1", "secp521r1");

    /** Matches the start of an encrypted key in PKCS#8 format, or in a traditional format, which has headers. */
    private static final Pattern ENCRYPTED_KEY = Pattern.compile(
            "-----BEGIN (?:ENCRYPTED PRIVATE KEY-----|[A-Z]+ PRIVATE KEY-----\\s+Proc-Type: 4,ENCRYPTED)");

    private static final String DECRYPT_HINT =
            "expected a key without a passphrase, which 'openssl pkey -in FILE -out NEW_FILE' writes";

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

    /**
     * Reads a certificate and its key for another kind of connection.
     *
     * @param authorities the certificates from which a chain is completed, as libpq does with its root certificate file
     */
    public static KeyManager keyManager(Path certificateFile, Path keyFile, List<X509Certificate> authorities)
            throws IdentityException {
        return keyManager(Source.read(certificateFile, keyFile), authorities);
    }

    private static NodeKeyManager keyManager(Source source, List<X509Certificate> authorities)
            throws IdentityException {
        List<X509Certificate> chain = withIssuers(chain(source), authorities);
        PrivateKey key = key(source, chain.get(0).getPublicKey());
        if (!KeyFile.belongsTo(key, chain.get(0))) {
            throw mismatch(source);
        }
        return new NodeKeyManager(key, chain.toArray(X509Certificate[]::new));
    }

    static HttpsCertificate parse(Source source) throws IdentityException {
        NodeKeyManager keys = keyManager(source, List.of());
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
                throw new IdentityException("file " + file + " contains an invalid certificate: " + FailureText.of(e));
            }
        }
        if (chain.isEmpty()) {
            throw new IdentityException(
                    "file " + file + " contains no certificate: expected PEM text with \"BEGIN CERTIFICATE\""
                            + (isDer(text)
                                    ? ", which 'openssl x509 -inform der -in FILE' writes for DER, and 'openssl pkcs12 -nodes -in FILE' for PKCS#12"
                                    : ""));
        }
        return chain;
    }

    private static List<X509Certificate> chain(Source source) throws IdentityException {
        Path file = source.certificateFile();
        List<X509Certificate> chain = certificates(source.certificateText(), file);
        PublicKey key = chain.get(0).getPublicKey();
        String algorithm = key.getAlgorithm();
        if (!KeyFile.SIGNATURES.containsKey(algorithm)) {
            throw new IdentityException("the certificate in " + file + " has a key of type " + algorithm
                    + ": expected RSA, RSA-PSS, EC, Ed25519 or Ed448");
        }
        if (key instanceof ECPublicKey elliptic && !CURVES.contains(curveName(elliptic))) {
            throw new IdentityException("the certificate in " + file + " has a key on the curve " + curveName(elliptic)
                    + ": expected P-256, P-384 or P-521");
        }
        return chain;
    }

    /** Completes a chain that consists of one certificate. OpenSSL sends a longer chain as it is. */
    private static List<X509Certificate> withIssuers(List<X509Certificate> given, List<X509Certificate> authorities) {
        List<X509Certificate> chain = new ArrayList<>(given);
        for (int last = 0; last == chain.size() - 1; last++) {
            X509Certificate issued = chain.get(last);
            authorities.stream()
                    .filter(authority -> !chain.contains(authority) && hasIssued(authority, issued))
                    .max(Comparator.comparing(X509Certificate::getNotAfter))
                    .ifPresent(chain::add);
        }
        return chain;
    }

    private static boolean hasIssued(X509Certificate authority, X509Certificate certificate) {
        if (!authority.getSubjectX500Principal().equals(certificate.getIssuerX500Principal())) {
            return false;
        }
        try {
            certificate.verify(authority.getPublicKey());
            return true;
        } catch (GeneralSecurityException signedWithAnotherKey) {
            return false;
        }
    }

    private static PrivateKey key(Source source, PublicKey expected) throws IdentityException {
        Path file = source.keyFile();
        String text = source.keyText();
        try {
            return decode(isDer(text) ? RawText.bytes(text) : pemKey(text, file), expected);
        } catch (GeneralSecurityException | IOException | IllegalArgumentException e) {
            String fault = "damaged, or does not match the " + expected.getAlgorithm() + " certificate in "
                    + source.certificateFile();
            throw new IdentityException(
                    isDer(text)
                            ? "the binary private key in " + file + " is encrypted, " + fault + ": " + DECRYPT_HINT
                            : "the private key in " + file + " is " + fault + ": " + FailureText.of(e));
        }
    }

    private static byte[] pemKey(String text, Path file) throws IdentityException {
        List<MatchResult> keys = blocks(text, file, "PRIVATE KEY");
        if (keys.isEmpty() && ENCRYPTED_KEY.matcher(text).find()) {
            throw new IdentityException("the private key in " + file + " is encrypted: " + DECRYPT_HINT);
        }
        if (keys.size() != 1) {
            throw new IdentityException("file " + file + " contains " + keys.size()
                    + " private keys: expected PEM text with one \"BEGIN PRIVATE KEY\"");
        }
        return Base64.getMimeDecoder().decode(keys.get(0).group(2));
    }

    /** Decodes a key in PKCS#8 format or in a traditional format. A DER file has no label that distinguishes them. */
    private static PrivateKey decode(byte[] content, PublicKey expected) throws GeneralSecurityException, IOException {
        KeyFactory factory = KeyFactory.getInstance(expected.getAlgorithm());
        try {
            return factory.generatePrivate(new PKCS8EncodedKeySpec(content));
        } catch (InvalidKeySpecException notPkcs8) {
            byte[] wrapped = Der.sequence(Der.integer(BigInteger.ZERO), algorithmOf(expected), Der.octets(content));
            return factory.generatePrivate(new PKCS8EncodedKeySpec(wrapped));
        }
    }

    /** Returns true if the raw text is not PEM and starts with the tag of an ASN.1 sequence. */
    private static boolean isDer(String text) {
        return text.startsWith("0") && !text.contains("-----BEGIN ");
    }

    /** Returns the OID of the key's curve, or "unknown" if Java has no name for that curve. */
    private static String curveName(ECPublicKey key) {
        try {
            return curveOf(key).getParameterSpec(ECGenParameterSpec.class).getName();
        } catch (GeneralSecurityException unnamed) {
            return "unknown";
        }
    }

    private static AlgorithmParameters curveOf(ECPublicKey key) throws GeneralSecurityException {
        AlgorithmParameters curve = AlgorithmParameters.getInstance("EC");
        curve.init(key.getParams());
        return curve;
    }

    /** Returns the AlgorithmIdentifier that turns a key in a traditional format into PKCS#8 (RFC 5208, section 5). */
    private static byte[] algorithmOf(PublicKey key) throws GeneralSecurityException, IOException {
        if (key instanceof ECPublicKey elliptic) {
            return Der.sequence(
                    Der.identifier("1.2.840.10045.2.1"), curveOf(elliptic).getEncoded());
        }
        return Der.sequence(Der.identifier("1.2.840.113549.1.1.1"));
    }

    /** Returns the PEM blocks of one kind. It skips encrypted keys, which an export from PKCS#12 puts beside the certificates. */
    private static List<MatchResult> blocks(String text, Path file, String typeSuffix) throws IdentityException {
        return KeyFile.blocks(ENCRYPTED_KEY.matcher(text).replaceAll(""), "file " + file).stream()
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
