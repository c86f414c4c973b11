package io.quorate.client;

import java.net.Socket;
import java.security.GeneralSecurityException;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.util.List;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.X509ExtendedTrustManager;
import org.jspecify.annotations.Nullable;

/**
 * Trusts certificates that were signed by a certificate authority in the client certificate file. Validity dates are
 * not checked, because node certificates do not expire. The transport verifies the host name.
 */
final class AccessTrust extends X509ExtendedTrustManager {
    /**
     * The OID of the extended key usage serverAuth. Only node certificates have it; a user's certificate is valid only
     * for clients.
     */
    private static final String SERVER = "1.3.6.1.5.5.7.3.1";

    private final List<X509Certificate> authorities;

    AccessTrust(List<X509Certificate> authorities) {
        this.authorities = List.copyOf(authorities);
    }

    private void requireNode(X509Certificate[] chain) throws CertificateException {
        requireSigned(chain);
        List<String> uses = chain[0].getExtendedKeyUsage();
        if (uses == null || !uses.contains(SERVER)) {
            throw new CertificateException("the server presented a user certificate instead of a node certificate");
        }
    }

    private void requireSigned(X509Certificate[] chain) throws CertificateException {
        for (X509Certificate authority : authorities) {
            if (isSignedBy(chain[0], authority)) {
                return;
            }
        }
        throw new CertificateException("the peer's certificate was signed by a different certificate authority");
    }

    private static boolean isSignedBy(X509Certificate certificate, X509Certificate authority) {
        try {
            certificate.verify(authority.getPublicKey());
            return true;
        } catch (GeneralSecurityException e) {
            return false;
        }
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String type, @Nullable Socket socket)
            throws CertificateException {
        requireNode(chain);
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String type, @Nullable SSLEngine engine)
            throws CertificateException {
        requireNode(chain);
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String type) throws CertificateException {
        requireNode(chain);
    }

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String type, @Nullable Socket socket)
            throws CertificateException {
        requireSigned(chain);
    }

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String type, @Nullable SSLEngine engine)
            throws CertificateException {
        requireSigned(chain);
    }

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String type) throws CertificateException {
        requireSigned(chain);
    }

    @Override
    public X509Certificate[] getAcceptedIssuers() {
        return new X509Certificate[0];
    }
}
