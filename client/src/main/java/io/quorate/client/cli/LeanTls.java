package io.quorate.client.cli;

import java.security.Security;
import java.util.Set;

/**
 * Disables the parts of Java's TLS initialization that are needed only for connecting to arbitrary servers. clusterctl
 * connects to one cluster whose CA certificate it has, and the full initialization would take longer than the request.
 */
final class LeanTls {
    private static final String PROVIDER = "security.provider.";

    /** The security providers that a TLS connection with elliptic curves needs. */
    private static final Set<String> NEEDED = Set.of("SUN", "SunEC", "SunJSSE", "SunJCE");

    private LeanTls() {}

    /**
     * Applies the settings. They affect the whole process, so only the main program may call this, before its first
     * connection.
     */
    static void install() {
        // The JDK would load the system trust store even though none of its certificates is used.
        System.setProperty("javax.net.ssl.trustStore", "NONE");
        // Every node's key uses this curve. By default, the JDK would also generate a key on another curve for each
        // connection.
        System.setProperty("jdk.tls.namedGroups", "secp256r1");
        String first = Security.getProperty(PROVIDER + 1);
        for (int i = 2; Security.getProperty(PROVIDER + i) != null; i++) {
            if (!NEEDED.contains(Security.getProperty(PROVIDER + i))) {
                Security.setProperty(PROVIDER + i, first);
            }
        }
    }
}
