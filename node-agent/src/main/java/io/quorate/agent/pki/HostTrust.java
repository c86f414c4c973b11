package io.quorate.agent.pki;

import java.net.Socket;
import java.security.GeneralSecurityException;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.util.Arrays;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.X509ExtendedTrustManager;
import org.jspecify.annotations.Nullable;

/** For a machine that knows nothing but its invitation: takes nodes whose authority, which they send along, is the one that it names. */
final class HostTrust extends X509ExtendedTrustManager {
    private final Invitation invitation;

    HostTrust(Invitation invitation) {
        this.invitation = invitation;
    }

    private void requireHost(X509Certificate[] chain) throws CertificateException {
        if (chain.length == 1) {
            throw new CertificateException(
                    "it does not say who its authority is: its agent is of a release without invitations");
        }
        X509Certificate authority = Arrays.stream(chain)
                .skip(1)
                .filter(sent -> InvitationSeal.name(sent.getPublicKey()).equals(invitation.authority()))
                .findFirst()
                .orElseThrow(() -> new CertificateException(
                        "it has another authority than the cluster that has made the invitation for "
                                + invitation.node()));
        try {
            chain[0].verify(authority.getPublicKey());
        } catch (GeneralSecurityException e) {
            throw new CertificateException("its certificate was not signed by the authority that it sends along", e);
        }
        if (Caller.of(chain[0])
                .filter(caller -> caller.role() == Caller.Role.NODE)
                .isEmpty()) {
            throw new CertificateException("it is no node: its certificate is a person's");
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
        throw listened();
    }

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String type, @Nullable Socket socket) {
        throw listened();
    }

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String type) {
        throw listened();
    }

    private static IllegalStateException listened() {
        return new IllegalStateException("this is for who dials");
    }

    @Override
    public X509Certificate[] getAcceptedIssuers() {
        return new X509Certificate[0];
    }
}
