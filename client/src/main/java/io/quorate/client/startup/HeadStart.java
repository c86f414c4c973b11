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
 * Has another processor make ready what the first call needs, while the caller reads its arguments and its access file. Most of a short command's
 * time goes into what the JDK and gRPC do once, at their first use, and they would do one thing after the other. Nothing here is connected or kept,
 * and no call waits for it: what is late or fails is done by the call that needs it, which also tells of the failure.
 */
public final class HeadStart {
    private HeadStart() {}

    /**
     * For a process that is about to ask agents. Uses no cryptography: its providers may be chosen meanwhile.
     *
     * @param isTls whether it will do so by TLS
     */
    public static void forCalls(boolean isTls) {
        begin("head-start-calls", () -> prepareCalls(isTls));
    }

    /** For TLS, once the providers of cryptography are chosen. */
    public static void forKeys() {
        begin("head-start-keys", HeadStart::makeKey);
    }

    /** @return what was made, which is of no use */
    static List<Object> prepareCalls(boolean isTls) throws IOException {
        // The JDK's library for networks is loaded with the first socket.
        new Socket().close();
        return List.of(
                // gRPC names its threads so, for which the JDK reads how numbers are written.
                String.format(Locale.ROOT, "%d", 0),
                ClusterServiceGrpc.getGetStatusMethod(),
                NameResolverRegistry.getDefaultRegistry(),
                LoadBalancerRegistry.getDefaultRegistry(),
                // A handshake names its server, for which the JDK reads tables of Unicode.
                isTls ? IDN.toASCII("quorate") : "");
    }

    /** The first key takes far longer than those that follow: the arithmetic is compiled meanwhile, and later JDKs fill a table for the curve. */
    static KeyPair makeKey() throws GeneralSecurityException {
        KeyPairGenerator keys = KeyPairGenerator.getInstance("EC");
        keys.initialize(new ECGenParameterSpec("secp256r1"));
        return keys.generateKeyPair();
    }

    /** The task keeps a failure to itself. */
    private static void begin(String name, Callable<?> work) {
        Thread thread = new Thread(new FutureTask<>(work), name);
        thread.setDaemon(true);
        thread.start();
    }
}
