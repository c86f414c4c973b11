package io.quorate.agent.pki;

import java.net.Socket;
import java.security.cert.X509Certificate;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.X509ExtendedTrustManager;
import org.jspecify.annotations.Nullable;

/**
 * Lets every caller finish its handshake, whatever it shows. For a port behind which each call is judged: there a refusal can be told in words,
 * and also reaches who resumes a session, for which nobody asks a trust manager. As one who dials, it trusts nobody.
 */
final class AnyCaller extends X509ExtendedTrustManager {
    @Override
    public void checkClientTrusted(X509Certificate[] chain, String type, @Nullable SSLEngine engine) {}

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String type, @Nullable Socket socket) {}

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String type) {}

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String type, @Nullable SSLEngine engine) {
        throw dialled();
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String type, @Nullable Socket socket) {
        throw dialled();
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String type) {
        throw dialled();
    }

    private static IllegalStateException dialled() {
        return new IllegalStateException("this is for ports that are listened on");
    }

    @Override
    public X509Certificate[] getAcceptedIssuers() {
        return new X509Certificate[0];
    }
}
