package io.quorate.client.startup;

import io.grpc.LoadBalancerRegistry;
import io.grpc.NameResolverRegistry;
import io.quorate.proto.v1.ClusterServiceGrpc;
import java.io.IOException;
import java.net.IDN;
import java.net.Socket;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.spec.ECGenParameterSpec;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.Callable;
import java.util.concurrent.FutureTask;

/**
 * Warms up the JDK and gRPC on background threads while the caller parses its arguments and reads its client
 * certificate file. A short command spends most of its time on one-time initialization, which would otherwise run
 * sequentially. This class opens no connection and keeps no result, and no call waits for it. If a warm-up step is late
 * or fails, the call that needs it does the work itself and reports any failure.
 */
public final class HeadStart {
    private HeadStart() {}

    /**
     * Starts the warm-up for a process that is about to call agents. It uses no cryptography, so the caller may select
     * security providers in the meantime.
     *
     * @param isTls whether the calls will use TLS
     */
    public static void forCalls(boolean isTls) {
        begin("head-start-calls", () -> prepareCalls(isTls));
    }

    /** Starts the warm-up for TLS. Call this after the security providers have been selected. */
    public static void forKeys() {
        begin("head-start-keys", HeadStart::generateKey);
    }

    /** Triggers the one-time initialization that the first call needs. The returned objects are not used. */
    static List<Object> prepareCalls(boolean isTls) throws IOException {
        // Creating the first socket loads the JDK's native network library.
        new Socket().close();
        return List.of(
                // gRPC formats its thread names this way, which makes the JDK load its number formatting data.
                String.format(Locale.ROOT, "%d", 0),
                ClusterServiceGrpc.getGetStatusMethod(),
                NameResolverRegistry.getDefaultRegistry(),
                LoadBalancerRegistry.getDefaultRegistry(),
                // A TLS handshake sends the server name, which makes the JDK load its Unicode tables.
                isTls ? IDN.toASCII("quorate") : "");
    }

    /**
     * Generates a throwaway key pair. The first key takes much longer than later ones, because the arithmetic is
     * compiled meanwhile and newer JDKs precompute a table for the curve.
     */
    static KeyPair generateKey() throws GeneralSecurityException {
        KeyPairGenerator keys = KeyPairGenerator.getInstance("EC");
        keys.initialize(new ECGenParameterSpec("secp256r1"));
        return keys.generateKeyPair();
    }

    /** Runs the work on a daemon thread. The FutureTask swallows any failure. */
    private static void begin(String name, Callable<?> work) {
        Thread thread = new Thread(new FutureTask<>(work), name);
        thread.setDaemon(true);
        thread.start();
    }
}
