package io.quorate.agent.pki;

import java.io.ByteArrayInputStream;
import java.math.BigInteger;
import java.net.InetAddress;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.MessageDigest;
import java.security.PrivateKey;
import java.security.PublicKey;
import java.security.SecureRandom;
import java.security.Signature;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.security.spec.ECGenParameterSpec;
import java.time.Instant;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Stream;

/** Creates keys and X.509 certificates (RFC 5280). The JDK can read certificates but has no API to create them. */
final class Certificates {
    /**
     * The start of every validity period, so that a certificate without an expiry is valid whatever the wall clock
     * shows.
     */
    static final Instant ALWAYS = Instant.EPOCH;

    /** The value that means "no well-defined expiration date" (RFC 5280, section 4.1.2.5). */
    static final Instant NEVER = Instant.parse("9999-12-31T23:59:59Z");

    private static final String SIGNATURE = "SHA256withECDSA";
    private static final int IDENTIFIER_BYTES = 20;
    private static final int SERIAL_BITS = 120;

    private static final byte[] ECDSA_WITH_SHA256 = Der.sequence(Der.identifier("1.2.840.10045.4.3.2"));
    private static final byte[] COMMON_NAME = Der.identifier("2.5.4.3");
    private static final String SUBJECT_KEY = "2.5.29.14";
    private static final String KEY_USAGE = "2.5.29.15";
    private static final String ALTERNATIVE_NAMES = "2.5.29.17";
    private static final String BASIC_CONSTRAINTS = "2.5.29.19";
    private static final String AUTHORITY_KEY = "2.5.29.35";
    private static final String EXTENDED_KEY_USAGE = "2.5.29.37";
    private static final byte[] SERVER = Der.identifier("1.3.6.1.5.5.7.3.1");
    private static final byte[] CLIENT = Der.identifier("1.3.6.1.5.5.7.3.2");

    /** The key usage bits, with the first bit as the most significant one. */
    private static final byte[] SIGNS_CERTIFICATES = Der.bits(2, new byte[] {0x04});

    private static final byte[] SIGNS_HANDSHAKES = Der.bits(7, new byte[] {(byte) 0x80});

    private static final int DNS_NAME = 2;
    private static final int URI_NAME = 6;
    private static final int ADDRESS_NAME = 7;

    private static final SecureRandom RANDOM = new SecureRandom();

    private Certificates() {}

    static KeyPair newKeys() throws GeneralSecurityException {
        KeyPairGenerator generator = KeyPairGenerator.getInstance("EC");
        generator.initialize(new ECGenParameterSpec("secp256r1"), RANDOM);
        return generator.generateKeyPair();
    }

    /** Creates a self-signed CA certificate. */
    static X509Certificate createCaCertificate(KeyPair keys, String name) throws GeneralSecurityException {
        byte[] subject = name(name);
        byte[] extensions = Der.sequence(
                extension(BASIC_CONSTRAINTS, true, Der.sequence(Der.isTrue(), Der.integer(BigInteger.ZERO))),
                extension(KEY_USAGE, true, SIGNS_CERTIFICATES),
                extension(SUBJECT_KEY, false, Der.octets(identifier(keys.getPublic()))));
        return sign(subject, subject, ALWAYS, NEVER, keys.getPublic(), extensions, keys.getPrivate());
    }

    /**
     * Issues a certificate for a node or a user.
     *
     * @param hosts the host names and addresses against which programs other than Quorate can verify the certificate;
     *     empty for a user
     */
    static X509Certificate issue(
            Caller caller,
            List<String> hosts,
            Instant expiry,
            PublicKey key,
            X509Certificate authority,
            PrivateKey authorityKey)
            throws GeneralSecurityException {
        return issue(
                caller,
                hosts,
                List.of(ClientCertificates.issueTimeUri(Instant.now())),
                expiry,
                key,
                new CertificateAuthority.Signer(authority, authorityKey));
    }

    /** Issues a certificate with further alternative names, which only the certificates of users contain. */
    static X509Certificate issue(
            Caller caller,
            List<String> hosts,
            List<String> userUris,
            Instant expiry,
            PublicKey key,
            CertificateAuthority.Signer signer)
            throws GeneralSecurityException {
        X509Certificate authority = signer.certificate();
        boolean isServer = caller.role() == Caller.Role.NODE;
        Stream<String> uris =
                isServer ? Stream.of(caller.uri()) : Stream.concat(Stream.of(caller.uri()), userUris.stream());
        byte[][] names = Stream.concat(
                        uris.map(uri -> Der.implicit(URI_NAME, uri.getBytes(StandardCharsets.US_ASCII))),
                        hosts.stream().map(Certificates::host))
                .toArray(byte[][]::new);
        byte[] extensions = Der.sequence(
                extension(KEY_USAGE, true, SIGNS_HANDSHAKES),
                extension(EXTENDED_KEY_USAGE, false, isServer ? Der.sequence(SERVER, CLIENT) : Der.sequence(CLIENT)),
                extension(ALTERNATIVE_NAMES, false, Der.sequence(names)),
                extension(SUBJECT_KEY, false, Der.octets(identifier(key))),
                extension(AUTHORITY_KEY, false, Der.sequence(Der.implicit(0, identifier(authority.getPublicKey())))));
        byte[] issuer = authority.getSubjectX500Principal().getEncoded();
        // The common name has two words, so that no program can mistake it for a host name.
        return sign(
                issuer,
                name(caller.role().word() + " " + caller.name()),
                ALWAYS,
                expiry,
                key,
                extensions,
                signer.key());
    }

    /** Returns the first bytes of the key identifier, for operators to compare. */
    static String fingerprint(X509Certificate certificate) {
        return fingerprint(certificate.getPublicKey());
    }

    static String fingerprint(PublicKey key) {
        try {
            byte[] identifier = identifier(key);
            return String.format("%02x%02x%02x%02x", identifier[0], identifier[1], identifier[2], identifier[3]);
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException("SHA-256 is not available, although every JDK must support it", e);
        }
    }

    private static X509Certificate sign(
            byte[] issuer,
            byte[] subject,
            Instant begin,
            Instant expiry,
            PublicKey key,
            byte[] extensions,
            PrivateKey authorityKey)
            throws GeneralSecurityException {
        byte[] content = Der.sequence(
                Der.explicit(0, Der.integer(BigInteger.TWO)),
                Der.integer(new BigInteger(SERIAL_BITS, RANDOM).setBit(SERIAL_BITS)),
                ECDSA_WITH_SHA256,
                issuer,
                Der.sequence(Der.time(begin), Der.time(expiry)),
                subject,
                key.getEncoded(),
                Der.explicit(3, extensions));
        Signature signature = Signature.getInstance(SIGNATURE);
        signature.initSign(authorityKey, RANDOM);
        signature.update(content);
        byte[] certificate = Der.sequence(content, ECDSA_WITH_SHA256, Der.bits(0, signature.sign()));
        return (X509Certificate)
                CertificateFactory.getInstance("X.509").generateCertificate(new ByteArrayInputStream(certificate));
    }

    private static byte[] name(String text) {
        return Der.sequence(Der.set(Der.sequence(COMMON_NAME, Der.utf8(text))));
    }

    private static byte[] extension(String identifier, boolean isCritical, byte[] content) {
        return isCritical
                ? Der.sequence(Der.identifier(identifier), Der.isTrue(), Der.octets(content))
                : Der.sequence(Der.identifier(identifier), Der.octets(content));
    }

    /** Encodes a subject alternative name: an IP address as an address, and anything else as a DNS name. */
    private static byte[] host(String host) {
        return HostAddress.parse(host)
                .map(InetAddress::getAddress)
                .map(address -> Der.implicit(ADDRESS_NAME, address))
                .orElseGet(() -> Der.implicit(DNS_NAME, host.getBytes(StandardCharsets.US_ASCII)));
    }

    private static byte[] identifier(PublicKey key) throws GeneralSecurityException {
        byte[] digest = MessageDigest.getInstance("SHA-256").digest(key.getEncoded());
        return Arrays.copyOf(digest, IDENTIFIER_BYTES);
    }
}
