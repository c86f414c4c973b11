package io.quorate.consensus.transport;

import java.util.function.BooleanSupplier;
import javax.net.ssl.X509ExtendedKeyManager;
import javax.net.ssl.X509ExtendedTrustManager;

/**
 * The TLS settings with which a voter authenticates itself and verifies other voters.
 *
 * @param key provides this node's certificate and key, for both outgoing and incoming connections
 * @param trust verifies the certificates of other voters; this is the only check, and no host name or address is
 *     compared elsewhere
 * @param connectsWithTls true if outgoing connections use TLS; false while some other voters still accept only plaintext
 * @param acceptsPlaintext returns whether a new incoming connection may use plaintext
 */
public record PeerTls(
        X509ExtendedKeyManager key,
        X509ExtendedTrustManager trust,
        boolean connectsWithTls,
        BooleanSupplier acceptsPlaintext) {}
