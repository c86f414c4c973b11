package io.quorate.agent.pki;

import java.net.Socket;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.X509ExtendedTrustManager;
import org.jspecify.annotations.Nullable;

/**
 * Takes nodes of this cluster, and nobody else, at both ends of a connection. The JDK compares no names when such a manager judges: a person's
 * certificate would else do for a node.
 */
final class NodeTrust extends X509ExtendedTrustManager {
    private final Trust trust;

    NodeTrust(Trust trust) {
        this.trust = trust;
    }

    private void requireNode(X509Certificate[] chain) throws CertificateException {
        Trust.Verdict verdict = trust.judge(chain[0]);
        if (verdict.caller().isEmpty()) {
            throw new CertificateException("the certificate of the other side " + verdict.refusal());
        }
        Caller caller = verdict.caller().get();
        if (caller.role() != Caller.Role.NODE) {
            throw new CertificateException("the other side is no node: " + caller.sentence());
        }
    }

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String type, @Nullable SSLEngine engine)
            throws CertificateException {
        requireNode(chain);
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String type, @Nullable SSLEngine engine)
            throws CertificateException {
        requireNode(chain);
    }

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String type, @Nullable Socket socket)
            throws CertificateException {
        requireNode(chain);
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String type, @Nullable Socket socket)
            throws CertificateException {
        requireNode(chain);
    }

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String type) throws CertificateException {
        requireNode(chain);
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String type) throws CertificateException {
        requireNode(chain);
    }

    @Override
    public X509Certificate[] getAcceptedIssuers() {
        return new X509Certificate[0];
    }
}
