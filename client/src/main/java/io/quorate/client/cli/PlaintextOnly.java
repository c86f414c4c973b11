package io.quorate.client.cli;

import java.security.Provider;
import java.security.SecureRandom;
import java.security.Security;
import javax.net.ssl.KeyManager;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLContextSpi;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLServerSocketFactory;
import javax.net.ssl.SSLSessionContext;
import javax.net.ssl.SSLSocketFactory;
import javax.net.ssl.TrustManager;
import org.jspecify.annotations.Nullable;

/**
 * Replaces Java's default TLS context with a stub when clusterctl connects in plaintext. The gRPC transport initializes
 * TLS before any connection, including the whole system trust store, and that takes longer than querying the cluster.
 * Any attempt to use TLS through this stub fails.
 */
final class PlaintextOnly extends SSLContextSpi {
    private static final String PROVIDER = "security.provider.";

    private PlaintextOnly() {}

    /** Installs the stub. It affects the whole process, so only the main program may call this. */
    static void install() {
        // The transport also iterates over all security providers, which loads them. Replace the others with the first
        // one to avoid that.
        String first = Security.getProperty(PROVIDER + 1);
        for (int i = 2; Security.getProperty(PROVIDER + i) != null; i++) {
            Security.setProperty(PROVIDER + i, first);
        }
        SSLContext.setDefault(new Context());
    }

    private static UnsupportedOperationException refusal() {
        return new UnsupportedOperationException("TLS is disabled because clusterctl is using plaintext connections");
    }

    @Override
    protected void engineInit(
            KeyManager @Nullable [] keys, TrustManager @Nullable [] trusted, @Nullable SecureRandom random) {
        throw refusal();
    }

    @Override
    protected SSLSocketFactory engineGetSocketFactory() {
        throw refusal();
    }

    @Override
    protected SSLServerSocketFactory engineGetServerSocketFactory() {
        throw refusal();
    }

    @Override
    protected SSLEngine engineCreateSSLEngine() {
        throw refusal();
    }

    @Override
    protected SSLEngine engineCreateSSLEngine(String host, int port) {
        throw refusal();
    }

    @Override
    protected SSLSessionContext engineGetServerSessionContext() {
        throw refusal();
    }

    @Override
    protected SSLSessionContext engineGetClientSessionContext() {
        throw refusal();
    }

    private static final class Context extends SSLContext {
        Context() {
            super(new PlaintextOnly(), new NoAlgorithms(), "none");
        }
    }

    private static final class NoAlgorithms extends Provider {
        private static final long serialVersionUID = 1;

        NoAlgorithms() {
            super("clusterctl", "1", "Connections without TLS");
        }
    }
}
