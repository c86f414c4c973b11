package io.quorate.agent.pki;

import io.quorate.agent.pki.Caller.Role;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.time.Duration;
import java.time.Instant;
import java.util.List;

/** Creates a server certificate that expired an hour ago. */
public final class ExpiredCertificate {
    private ExpiredCertificate() {}

    /** Returns the key and the certificate as the text of one file. */
    public static String withKey() throws GeneralSecurityException {
        KeyPair keys = Certificates.newKeys();
        return KeyFile.text(keys.getPrivate())
                + KeyFile.text(Certificates.issue(
                        new Caller("test", Role.NODE, "node-a"),
                        List.of(),
                        Instant.now().minus(Duration.ofHours(1)),
                        keys.getPublic(),
                        Certificates.createCaCertificate(keys, "Test"),
                        keys.getPrivate()));
    }
}
