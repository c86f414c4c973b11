package io.quorate.agent.postgres.session;

import io.quorate.agent.core.server.Upstream;
import io.quorate.agent.pki.HostAddress;
import io.quorate.agent.pki.HttpsCertificate;
import io.quorate.agent.pki.IdentityException;
import io.quorate.common.host.FailureText;
import io.quorate.consensus.model.SourceLogin;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.X509Certificate;
import java.sql.SQLException;
import java.util.List;
import java.util.Properties;
import java.util.stream.Stream;
import javax.net.ssl.HostnameVerifier;
import javax.net.ssl.KeyManager;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLSession;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.TrustManager;
import javax.net.ssl.TrustManagerFactory;
import org.postgresql.ssl.NonValidatingFactory;
import org.postgresql.ssl.PGjdbcHostnameVerifier;
import org.postgresql.ssl.WrappedFactory;

/**
 * Makes the JDBC driver use the same certificate files for a source as libpq. The driver's own factory reads only some of
 * the key formats that libpq accepts. The driver loads this class by name for each connection, so renewed files take effect.
 * It can also restrict the cipher suites, for which the driver has no option.
 */
public final class SourceTls extends WrappedFactory {
    /** The SQLSTATE of a connection that was not tried, which is config_file_error. */
    public static final String INVALID_FILES = "F0000";

    private static final String ROOT = "quorateRootCertificate";
    private static final String CERTIFICATE = "quorateCertificate";
    private static final String KEY = "quorateKey";
    private static final String HOST = "quorateHost";
    private static final String ONLY_CHACHA20 = "quorateOnlyChaCha20";

    private final boolean offersOnlyChaCha20;

    public SourceTls(Properties properties) throws IOException, GeneralSecurityException, IdentityException {
        String root = properties.getProperty(ROOT, "");
        String certificate = properties.getProperty(CERTIFICATE, "");
        List<X509Certificate> authorities = root.isEmpty() ? List.of() : HttpsCertificate.certificatesIn(Path.of(root));
        SSLContext context = SSLContext.getInstance("TLS");
        context.init(
                certificate.isEmpty()
                        ? new KeyManager[0]
                        : keys(Path.of(certificate), Path.of(properties.getProperty(KEY, "")), authorities),
                root.isEmpty() ? new TrustManager[] {new NonValidatingFactory.NonValidatingTM()} : trust(authorities),
                null);
        factory = context.getSocketFactory();
        offersOnlyChaCha20 = Boolean.parseBoolean(properties.getProperty(ONLY_CHACHA20));
    }

    /** Makes a connection offer only ChaCha20. Offering it first would have no effect, because PostgreSQL follows its own order. */
    static Properties offeringOnlyChaCha20(Properties properties) {
        properties.setProperty(ONLY_CHACHA20, "true");
        return properties;
    }

    @Override
    public Socket createSocket(Socket plain, String host, int port, boolean autoClose) throws IOException {
        SSLSocket socket = (SSLSocket) super.createSocket(plain, host, port, autoClose);
        String[] chaCha20 = Stream.of(socket.getEnabledCipherSuites())
                .filter(suite -> suite.contains("_CHACHA20_"))
                .toArray(String[]::new);
        // A JVM in FIPS mode has none.
        if (offersOnlyChaCha20 && chaCha20.length > 0) {
            socket.setEnabledCipherSuites(chaCha20);
        }
        return socket;
    }

    /** Makes a connection use this factory, with the upstream's certificate files if it has any. */
    static void configure(Upstream upstream, Properties properties) throws SQLException {
        SourceLogin login = upstream.login();
        properties.setProperty(ROOT, login.rootCertificate());
        properties.setProperty(CERTIFICATE, login.certificate());
        properties.setProperty(KEY, login.key());
        properties.setProperty(HOST, upstream.host());
        properties.setProperty("sslfactory", SourceTls.class.getName());
        properties.setProperty("sslhostnameverifier", NameVerifier.class.getName());
        try {
            // The driver would only report that it cannot instantiate this class.
            var _ = new SourceTls(properties);
        } catch (IOException | GeneralSecurityException | IdentityException e) {
            throw new SQLException("invalid certificate files for the source: " + FailureText.of(e), INVALID_FILES, e);
        }
    }

    private static KeyManager[] keys(Path certificate, Path key, List<X509Certificate> authorities)
            throws IOException, IdentityException {
        KeyManager manager = HttpsCertificate.keyManager(certificate, key, authorities);
        String allowed = Files.getAttribute(key, "unix:uid").equals(0) ? "rwxr-----" : "rwx------";
        if (!PosixFilePermissions.fromString(allowed).containsAll(Files.getPosixFilePermissions(key))) {
            throw new IOException(
                    "libpq rejects the key " + key + ", because other users can access it: run chmod 600");
        }
        return new KeyManager[] {manager};
    }

    private static TrustManager[] trust(List<X509Certificate> authorities)
            throws IOException, GeneralSecurityException {
        KeyStore store = KeyStore.getInstance(KeyStore.getDefaultType());
        store.load(null, null);
        for (X509Certificate authority : authorities) {
            store.setCertificateEntry("authority" + store.size(), authority);
        }
        TrustManagerFactory managers = TrustManagerFactory.getInstance("PKIX");
        managers.init(store);
        return managers.getTrustManagers();
    }

    /** Checks the configured host name, although the agent connects to its last IP address while the name server fails. */
    public static final class NameVerifier implements HostnameVerifier {
        private final String host;

        public NameVerifier(Properties properties) {
            String configured = properties.getProperty(HOST, "");
            // The driver compares addresses as text, and Java spells out the zeros of a certificate's IPv6 addresses.
            this.host = HostAddress.parse(configured)
                    .map(InetAddress::getHostAddress)
                    .orElse(configured);
        }

        @Override
        public boolean verify(String connectedTo, SSLSession session) {
            return PGjdbcHostnameVerifier.INSTANCE.verify(host, session);
        }
    }
}
