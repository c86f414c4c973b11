package io.quorate.agent.network.transport;

import io.grpc.ManagedChannel;
import io.grpc.StatusRuntimeException;
import io.grpc.netty.NettyChannelBuilder;
import io.quorate.agent.config.Address;
import io.quorate.agent.config.AgentConfig;
import io.quorate.agent.pki.Caller;
import io.quorate.agent.pki.CertificateAuthority;
import io.quorate.agent.pki.ClientCertificateFile;
import io.quorate.agent.pki.IdentityException;
import io.quorate.proto.v1.AccessServiceGrpc;
import io.quorate.proto.v1.ClusterServiceGrpc;
import io.quorate.proto.v1.GetVersionRequest;
import io.quorate.proto.v1.RenewCertificateRequest;
import java.io.IOException;
import java.net.InetAddress;
import java.nio.file.Files;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.TimeUnit;

/** Presents a new client certificate to the agent on this node, which then adds it to the cluster's list. */
public final class FirstUse {
    private static final Duration TIMEOUT = Duration.ofSeconds(10);

    private FirstUse() {}

    /**
     * Makes one call with the certificate, and returns the reason if it failed.
     *
     * @param content the content of the client certificate file
     */
    public static Optional<String> of(
            String content, Caller.Role role, CertificateAuthority authority, AgentConfig config)
            throws IdentityException, IOException {
        if (!Files.exists(config.directories().state().resolve(CertificateAuthority.TLS_MARKER))) {
            return Optional.of("it has not run with TLS yet");
        }
        Address listen = config.listen().api();
        String host = listen.isWildcard() ? InetAddress.getLoopbackAddress().getHostAddress() : listen.host();
        ManagedChannel channel = NettyChannelBuilder.forAddress(host, listen.port())
                .sslContext(AgentTransport.clientContext(
                        ClientCertificateFile.keyOf(content), authority.nodesOf(config.cluster())))
                .proxyDetector(target -> null)
                .build();
        try {
            if (role == Caller.Role.POOL) {
                // A new certificate is not due for renewal, so this call changes nothing.
                var _ = AccessServiceGrpc.newBlockingStub(channel)
                        .withDeadlineAfter(TIMEOUT.toMillis(), TimeUnit.MILLISECONDS)
                        .renewCertificate(RenewCertificateRequest.getDefaultInstance());
            } else {
                var _ = ClusterServiceGrpc.newBlockingStub(channel)
                        .withDeadlineAfter(TIMEOUT.toMillis(), TimeUnit.MILLISECONDS)
                        .getVersion(GetVersionRequest.getDefaultInstance());
            }
            return Optional.empty();
        } catch (StatusRuntimeException e) {
            Throwable cause = e.getCause();
            return Optional.of(String.valueOf(cause == null ? e.getStatus().getDescription() : cause.getMessage()));
        } finally {
            channel.shutdownNow();
        }
    }
}
