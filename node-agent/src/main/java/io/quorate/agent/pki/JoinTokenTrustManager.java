package io.quorate.agent.pki;

import java.net.Socket;
import java.security.GeneralSecurityException;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.util.Arrays;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.X509ExtendedTrustManager;
import org.jspecify.annotations.Nullable;

/**
 * The trust manager of a machine that has only a join token. It accepts a node if the CA certificate in the node's
 * chain is the one that the token identifies.
 */
final class JoinTokenTrustManager extends X509ExtendedTrustManager {
    private final JoinToken token;

    JoinTokenTrustManager(JoinToken token) {
        this.token = token;
    }

    private void requireHost(X509Certificate[] chain) throws CertificateException {
        if (chain.length == 1) {
            throw new CertificateException(
                    "the server did not send its CA certificate: its agent version does not support join tokens");
        }
        X509Certificate authority = Arrays.stream(chain)
                .skip(1)
                .filter(sent -> JoinTokenSigner.caHash(sent.getPublicKey()).equals(token.caHash()))
                .findFirst()
                .orElseThrow(() -> new CertificateException(
                        "the server uses a different certificate authority than the cluster that issued the join token for "
                                + token.node()));
        try {
            chain[0].verify(authority.getPublicKey());
        } catch (GeneralSecurityException e) {
            throw new CertificateException(
                    "the server's certificate is not signed by the CA certificate that it sent", e);
        }
        if (Caller.of(chain[0])
                .filter(caller -> caller.role() == Caller.Role.NODE)
                .isEmpty()) {
            throw new CertificateException("the server is not a cluster node: it presented a user certificate");
        }
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String type, @Nullable SSLEngine engine)
            throws CertificateException {
        requireHost(chain);
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String type, @Nullable Socket socket)
            throws CertificateException {
        requireHost(chain);
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String type) throws CertificateException {
        requireHost(chain);
    }

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String type, @Nullable SSLEngine engine) {
        throw unsupportedForServers();
    }

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String type, @Nullable Socket socket) {
        throw unsupportedForServers();
    }

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String type) {
        throw unsupportedForServers();
    }

    private static IllegalStateException unsupportedForServers() {
        return new IllegalStateException("this trust manager supports only outgoing connections");
    }

    @Override
    public X509Certificate[] getAcceptedIssuers() {
        return new X509Certificate[0];
    }
}
