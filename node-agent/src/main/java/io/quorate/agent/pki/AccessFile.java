package io.quorate.agent.pki;

import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.List;
import java.util.stream.Collectors;

/** Makes what a person gives clusterctl: a key, its certificate, the authority, and where the agents are. */
public final class AccessFile {
    private AccessFile() {}

    /**
     * @param end after which it opens nothing; {@link #NO_END} where the file lies beside the authority's key anyway
     * @param endpoints api addresses of agents
     * @throws IdentityException without the authority's key
     */
    public static String of(Authority authority, Caller caller, Instant end, List<String> endpoints)
            throws IdentityException {
        Authority.Signer signer = authority
                .signer()
                .orElseThrow(() -> new IdentityException(
                        "no access can be made here: " + Authority.KEY + " is not among the secrets"));
        try {
            KeyPair keys = Certificates.newKeys();
            X509Certificate certificate = signer.issue(caller, List.of(), end, keys.getPublic());
            return "Access of " + caller.name() + " to cluster " + caller.cluster() + ": as secret as a password.\n"
                    + "cluster: " + caller.cluster() + "\n"
                    + "endpoints: " + String.join(",", endpoints) + "\n"
                    + KeyFile.text(keys.getPrivate())
                    + KeyFile.text(certificate)
                    + authority.trusted().stream().map(KeyFile::text).collect(Collectors.joining());
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException("every JDK makes keys on this curve", e);
        }
    }

    /** For who can make himself another one at any time. */
    public static final Instant NO_END = Certificates.NEVER;
}
