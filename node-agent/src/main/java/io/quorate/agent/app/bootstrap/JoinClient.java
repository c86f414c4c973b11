package io.quorate.agent.app.bootstrap;

import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.netty.NettyChannelBuilder;
import io.netty.handler.ssl.NotSslRecordException;
import io.quorate.agent.config.Address;
import io.quorate.agent.network.transport.AgentTransport;
import io.quorate.agent.network.transport.JoinTokenTransport;
import io.quorate.agent.pki.JoinToken;
import io.quorate.common.host.FailureText;
import io.quorate.proto.v1.ClusterServiceGrpc;
import io.quorate.proto.v1.Equipment;
import io.quorate.proto.v1.JoinReply;
import io.quorate.proto.v1.JoinRequest;
import java.net.ConnectException;
import java.net.UnknownHostException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.UnaryOperator;

/**
 * Requests the information that a new node needs from a running cluster. The coordinator responds, and other members
 * redirect to it.
 */
public final class JoinClient {
    private static final Duration TIMEOUT = Duration.ofSeconds(5);
    /**
     * How long to retry with a join token. The token comes with the address of only one member, which may have just
     * started.
     */
    private static final Duration JOIN_TOKEN_RETRY_TIME = Duration.ofSeconds(30);

    private static final Duration PAUSE = Duration.ofMillis(500);

    /**
     * The trailer in which the agent API names the coordinator, as {@code name host:port}. It is empty if there is no
     * coordinator.
     */
    private static final Metadata.Key<String> COORDINATOR =
            Metadata.Key.of("quorate-coordinator", Metadata.ASCII_STRING_MARSHALLER);

    private final JoinRequest request;
    private final UnaryOperator<NettyChannelBuilder> transport;
    private final List<String> refusals = new ArrayList<>();
    private final Deque<Address> pending = new ArrayDeque<>();

    /**
     * Creates a request for a node that is already configured.
     *
     * @param members the API addresses of some cluster members
     */
    public JoinClient(String cluster, String node, Collection<Address> members, AgentTransport transport) {
        this(JoinRequest.newBuilder().setCluster(cluster).setNode(node).build(), members, transport::dial);
    }

    JoinClient(JoinRequest request, Collection<Address> members, UnaryOperator<NettyChannelBuilder> transport) {
        this.transport = transport;
        this.request = request;
        this.pending.addAll(members);
    }

    /**
     * Sends the request for a machine that has only a join token.
     *
     * @param member the address that was printed with the join token
     */
    public static JoinOffer request(JoinToken token, Address member) throws JoinRefusal {
        JoinRequest request =
                JoinRequest.newBuilder().setNode(token.node().name()).build();
        JoinClient question = new JoinClient(request, List.of(member), new JoinTokenTransport(token)::dial);
        JoinOffer offer = JoinOffer.of(question.request(), member);
        return offer.lacksPostgresSettings() ? withSettingsOfDataNode(offer, token, request) : offer;
    }

    /**
     * Replaces a witness's settings with those of the first data node that sends its own. If none does, the offer is
     * returned unchanged, and still {@linkplain JoinOffer#lacksPostgresSettings lacks the PostgreSQL settings}.
     */
    private static JoinOffer withSettingsOfDataNode(JoinOffer offer, JoinToken token, JoinRequest request) {
        JoinClient client = new JoinClient(
                request.toBuilder().setSettingsOnly(true).build(), List.of(), new JoinTokenTransport(token)::dial);
        return offer.members().stream()
                .filter(member ->
                        member.isData() && !member.id().equals(offer.self().id()))
                .flatMap(member -> client.settingsOf(Address.parse(member.apiAddress())).stream())
                .findFirst()
                .map(offer::withSettingsOf)
                .orElse(offer);
    }

    /** Returns empty if the agent is down or refuses, as an older version does unless it is the coordinator. */
    private Optional<Equipment> settingsOf(Address address) {
        try {
            return Optional.of(request(address).getEquipment())
                    .filter(sent -> !sent.getNode().isEmpty());
        } catch (StatusRuntimeException e) {
            return Optional.empty();
        }
    }

    /**
     * Sends the request. Blocks for a few seconds for each member that does not respond.
     *
     * @throws JoinRefusal if the cluster refuses the request, or no member could process it
     */
    public JoinReply request() throws JoinRefusal {
        Set<Address> tried = new HashSet<>();
        while (!pending.isEmpty()) {
            Address address = pending.pop();
            if (!tried.add(address)) {
                continue;
            }
            try {
                return request(address);
            } catch (StatusRuntimeException e) {
                handleFailure(address, e);
            }
        }
        throw new JoinRefusal("could not find the coordinator: " + String.join("; ", refusals), true);
    }

    private JoinReply request(Address address) {
        ManagedChannel channel = transport
                .apply(NettyChannelBuilder.forAddress(address.host(), address.port()))
                .proxyDetector(target -> null)
                .build();
        try {
            boolean retries = usesJoinToken() && !request.getSettingsOnly();
            long end = System.nanoTime() + (retries ? JOIN_TOKEN_RETRY_TIME : Duration.ZERO).toNanos();
            while (true) {
                try {
                    return ClusterServiceGrpc.newBlockingStub(channel)
                            .withDeadlineAfter(TIMEOUT.toMillis(), TimeUnit.MILLISECONDS)
                            .join(request);
                } catch (StatusRuntimeException e) {
                    if (!isTransient(e) || System.nanoTime() >= end) {
                        throw e;
                    }
                    LockSupport.parkNanos(PAUSE.toNanos());
                }
            }
        } finally {
            channel.shutdownNow();
        }
    }

    /** Returns true if the failure is transient: the call timed out, or there is no coordinator yet. */
    private static boolean isTransient(StatusRuntimeException failure) {
        Metadata trailers = failure.getTrailers();
        return failure.getStatus().getCode() == Status.Code.DEADLINE_EXCEEDED
                || (trailers != null && "".equals(trailers.get(COORDINATOR)));
    }

    private void handleFailure(Address address, StatusRuntimeException failure) throws JoinRefusal {
        Status status = failure.getStatus();
        Metadata trailers = failure.getTrailers();
        String hint = trailers == null ? null : trailers.get(COORDINATOR);
        boolean isRefusal = status.getCode() == Status.Code.FAILED_PRECONDITION
                || status.getCode() == Status.Code.INVALID_ARGUMENT
                // If one member rejects a join token, all members would.
                || (status.getCode() == Status.Code.UNAUTHENTICATED && usesJoinToken());
        if (hint == null && isRefusal) {
            throw new JoinRefusal(String.valueOf(status.getDescription()));
        }
        refusals.add(address + ": " + reason(status));
        if (hint != null && !hint.isEmpty()) {
            pending.push(Address.parse(hint.substring(hint.indexOf(' ') + 1)));
        }
    }

    private boolean usesJoinToken() {
        return request.getCluster().isEmpty();
    }

    private static String reason(Status status) {
        Optional<String> trustError = AgentTransport.certificateErrorIn(status.getCause());
        if (trustError.isPresent()) {
            return "is not trusted: " + trustError.get();
        }
        for (Throwable cause = status.getCause(); cause != null; cause = cause.getCause()) {
            if (cause instanceof ConnectException) {
                return "is not listening: start its agent first";
            }
            if (cause instanceof UnknownHostException) {
                return FailureText.of(cause);
            }
            if (cause instanceof NotSslRecordException) {
                return "does not use TLS: its agent has no certificate authority, or is configured with 'transport: plaintext'";
            }
        }
        return status.getDescription() == null ? status.getCode().toString() : status.getDescription();
    }
}
