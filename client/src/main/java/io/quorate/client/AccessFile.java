package io.quorate.client;

import io.quorate.common.LocalApi;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.PrivateKey;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.security.spec.PKCS8EncodedKeySpec;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import javax.net.ssl.KeyManager;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManager;

/**
 * The content of a client certificate file. Its keys are parsed only on request, because that initializes TLS, which a
 * command that uses the {@link LocalSocket} may never need.
 */
public final class AccessFile {
    /** Describes the expected file in error messages. */
    private static final String EXPECTED = "a client certificate file created by 'quorate-agent access NAME'";

    private static final Pattern BLOCK =
            Pattern.compile("-----BEGIN (PRIVATE KEY|CERTIFICATE)-----([A-Za-z0-9+/=\\s]*)-----END \\1-----");
    private static final Pattern CLUSTER = Pattern.compile("(?m)^cluster: ([a-z0-9-]+)\\s*$");
    private static final Pattern ENDPOINTS = Pattern.compile("(?m)^endpoints: (\\S+)\\s*$");

    private static final int MAX_FILE_BYTES = 1 << 20;

    private final Path file;
    private final String text;
    private final String cluster;
    private final List<Endpoint> endpoints;

    private AccessFile(Path file, String text, String cluster, List<Endpoint> endpoints) {
        this.file = file;
        this.text = text;
        this.cluster = cluster;
        this.endpoints = endpoints;
    }

    /**
     * Reads a client certificate file.
     *
     * @throws IOException if the file cannot be read or is not a client certificate file; the message is suitable for
     *     users
     */
    public static AccessFile read(Path file) throws IOException {
        if (Files.size(file) > MAX_FILE_BYTES) {
            throw new IOException("file " + file + " is larger than 1 MiB: expected " + EXPECTED);
        }
        // The file may contain additional text in any encoding. Everything that is parsed is ASCII.
        String text = Files.readString(file, StandardCharsets.ISO_8859_1);
        Matcher cluster = CLUSTER.matcher(text);
        if (!cluster.find()) {
            throw new IOException("file " + file + " does not name a cluster: expected " + EXPECTED);
        }
        Matcher endpoints = ENDPOINTS.matcher(text);
        try {
            return new AccessFile(
                    file,
                    text,
                    cluster.group(1),
                    endpoints.find() ? Endpoint.parseList(endpoints.group(1)) : List.of());
        } catch (IllegalArgumentException e) {
            throw corrupt(file, e);
        }
    }

    /** Returns the content of the file, with one character for each byte. It includes the private key. */
    public String text() {
        return text;
    }

    public String cluster() {
        return cluster;
    }

    /** Returns the name by which an operator chooses this cluster in a pool whose first cluster may have the same name. */
    public String nameBeside(String first) {
        return cluster.equals(first) ? cluster + "-other" : cluster;
    }

    public Path path() {
        return file;
    }

    /** Returns true if the file says that the agents renew its certificate on request. */
    public boolean isRenewable() {
        return text.contains("\nrenewable: yes");
    }

    /** Returns true for the file that an agent provides on its node, and replaces whenever that is necessary. */
    public boolean isFromAgent() {
        return file.toAbsolutePath().endsWith("tls/" + LocalApi.CERTIFICATE_FILE);
    }

    /** Returns the agents that the file lists, if any. */
    public List<Endpoint> endpoints() {
        return endpoints;
    }

    /**
     * Parses the key and the certificates.
     *
     * @throws IOException if they are invalid; the message is suitable for users
     */
    public Access credentials() throws IOException {
        try {
            return new Access(file.toString(), cluster, endpoints, context(text));
        } catch (GeneralSecurityException | IllegalArgumentException e) {
            throw corrupt(file, e);
        }
    }

    /** Parses the client's own certificate. */
    public X509Certificate certificate() throws IOException {
        try {
            String block = BLOCK.matcher(text)
                    .results()
                    .filter(each -> each.group(1).equals("CERTIFICATE"))
                    .findFirst()
                    .orElseThrow(() -> new IllegalArgumentException("it contains no certificate"))
                    .group(2);
            return (X509Certificate) CertificateFactory.getInstance("X.509")
                    .generateCertificate(
                            new ByteArrayInputStream(Base64.getMimeDecoder().decode(block)));
        } catch (GeneralSecurityException | IllegalArgumentException e) {
            throw corrupt(file, e);
        }
    }

    private static IOException corrupt(Path file, Exception cause) {
        return new IOException(
                "file " + file + " is corrupt (" + cause.getMessage() + "): expected " + EXPECTED, cause);
    }

    /**
     * Creates an SSL context that presents the file's first certificate and trusts the others as certificate
     * authorities.
     */
    private static SSLContext context(String text) throws GeneralSecurityException {
        List<PrivateKey> keys = new ArrayList<>();
        List<X509Certificate> certificates = new ArrayList<>();
        CertificateFactory factory = CertificateFactory.getInstance("X.509");
        for (Matcher block = BLOCK.matcher(text); block.find(); ) {
            byte[] content = Base64.getMimeDecoder().decode(block.group(2));
            if (block.group(1).equals("CERTIFICATE")) {
                certificates.add((X509Certificate) factory.generateCertificate(new ByteArrayInputStream(content)));
            } else {
                keys.add(KeyFactory.getInstance("EC").generatePrivate(new PKCS8EncodedKeySpec(content)));
            }
        }
        if (keys.size() != 1 || certificates.size() < 2) {
            throw new IllegalArgumentException("it contains " + keys.size() + " keys and " + certificates.size()
                    + " certificates, but should contain one key and at least two certificates");
        }
        SSLContext context = SSLContext.getInstance("TLSv1.3");
        context.init(
                new KeyManager[] {new AccessKey(keys.get(0), certificates.get(0))},
                new TrustManager[] {new AccessTrust(certificates.subList(1, certificates.size()))},
                null);
        return context;
    }
}
