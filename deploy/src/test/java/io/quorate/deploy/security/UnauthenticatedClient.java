package io.quorate.deploy.security;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.CallOptions;
import io.grpc.ManagedChannel;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.netty.GrpcSslContexts;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.stub.ClientCalls;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.handler.ssl.SslProvider;
import io.netty.handler.ssl.util.InsecureTrustManagerFactory;
import io.quorate.agent.pki.CertificateAuthority;
import io.quorate.agent.pki.NodeIdentity;
import io.quorate.deploy.harness.ProgramRun;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import javax.net.ssl.SSLException;

/**
 * A client that can reach a node's ports but does not belong to its cluster. It uses standard client programs, trusts
 * any server certificate, and returns a description of each response.
 */
final class UnauthenticatedClient {
    private static final String HOST = "127.0.0.1";
    private static final Duration TIMEOUT = Duration.ofSeconds(20);
    private static final String NOTHING = "nothing";
    private static final int CURL_TIMED_OUT = 28;
    private static final Pattern FINGERPRINT = Pattern.compile("\\([0-9a-f]{8}\\)");

    private final Optional<ClientCertificate> certificate;

    private UnauthenticatedClient(Optional<ClientCertificate> certificate) {
        this.certificate = certificate;
    }

    private record ClientCertificate(NodeIdentity identity, Path file) {}

    static UnauthenticatedClient withoutCertificate() {
        return new UnauthenticatedClient(Optional.empty());
    }

    /** Creates a client with a valid node certificate from another cluster of the same name. */
    static UnauthenticatedClient ofAnotherCluster(String cluster, Path directory) throws Exception {
        Path secrets = Files.createDirectory(directory.resolve("secrets"));
        CertificateAuthority.create(secrets);
        Path tls = directory.resolve("tls");
        NodeIdentity identity =
                NodeIdentity.open(CertificateAuthority.read(secrets), cluster, "n2", List.of(HOST), tls);
        return new UnauthenticatedClient(Optional.of(new ClientCertificate(identity, NodeIdentity.fileIn(tls))));
    }

    /** Returns the HTTP status code and content type that curl received. */
    String curl(String url, String... options) {
        List<String> command = new ArrayList<>(
                List.of("curl", "--silent", "--insecure", "--max-time", String.valueOf(TIMEOUT.toSeconds())));
        certificate.ifPresent(own -> command.addAll(List.of("--cert", own.file().toString())));
        command.addAll(List.of(options));
        command.addAll(List.of("--output", "/dev/null", "--write-out", "%{http_code} %{content_type}", url));
        ProgramRun run = ProgramRun.of(Map.of(), TIMEOUT.multipliedBy(2), command);
        assertThat(run.exitCode()).as("curl timed out: " + url).isNotEqualTo(CURL_TIMED_OUT);
        return run.stdout().startsWith("000") ? NOTHING : run.stdout();
    }

    /** Returns the error that psql reported, or its output if it succeeded. */
    String psql(int port, String role, String mode) {
        String parameters = "host=" + HOST + " port=" + port + " user=" + role + " dbname=postgres sslmode=" + mode
                + certificate
                        .map(own -> " sslcert=" + own.file() + " sslkey=" + own.file())
                        .orElse("");
        ProgramRun run = ProgramRun.of(
                Map.of("HOME", "/nonexistent", "LC_ALL", "C"),
                TIMEOUT,
                List.of("psql", "-X", "-w", "-c", "SELECT 1", parameters));
        return run.exitCode() == 0
                ? run.stdout()
                : run.stderr().lines().findFirst().orElse(NOTHING).replaceFirst(".*port [0-9]+ failed: ", "");
    }

    /** Makes a gRPC call over TLS and returns its outcome. */
    String grpc(int port, String method) {
        SslContextBuilder context = GrpcSslContexts.configure(SslContextBuilder.forClient(), SslProvider.JDK)
                .trustManager(InsecureTrustManagerFactory.INSTANCE);
        certificate.ifPresent(own -> context.keyManager(own.identity().key()));
        try {
            return call(NettyChannelBuilder.forAddress(HOST, port).sslContext(context.build()), method);
        } catch (SSLException e) {
            throw new AssertionError(e);
        }
    }

    /** Makes a gRPC call without TLS and returns its outcome. */
    String grpcInPlaintext(int port, String method) {
        return call(NettyChannelBuilder.forAddress(HOST, port).usePlaintext(), method);
    }

    /** Calls a method with an empty request, as a server-streaming call. */
    private static String call(NettyChannelBuilder builder, String method) {
        ManagedChannel channel = builder.proxyDetector(target -> null).build();
        MethodDescriptor<byte[], byte[]> descriptor = MethodDescriptor.newBuilder(BYTES, BYTES)
                .setType(MethodDescriptor.MethodType.SERVER_STREAMING)
                .setFullMethodName(method)
                .build();
        CallOptions options = CallOptions.DEFAULT.withDeadlineAfter(TIMEOUT.toSeconds(), TimeUnit.SECONDS);
        try {
            Iterator<byte[]> answers =
                    ClientCalls.blockingServerStreamingCall(channel, descriptor, options, new byte[0]);
            return answers.hasNext() ? "an answer of " + answers.next().length + " bytes" : "an empty answer";
        } catch (StatusRuntimeException e) {
            Status status = e.getStatus();
            return status.getCode() == Status.Code.UNAVAILABLE
                    ? NOTHING
                    : status.getCode() + " "
                            + FINGERPRINT
                                    .matcher(String.valueOf(status.getDescription()))
                                    .replaceAll("(...)");
        } finally {
            channel.shutdownNow();
        }
    }

    private static final MethodDescriptor.Marshaller<byte[]> BYTES = new MethodDescriptor.Marshaller<>() {
        @Override
        public InputStream stream(byte[] message) {
            return new ByteArrayInputStream(message);
        }

        @Override
        public byte[] parse(InputStream message) {
            try {
                return message.readAllBytes();
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }
    };
}
