package io.quorate.agent.network.transport;

import com.google.common.util.concurrent.ListenableFuture;
import io.grpc.ManagedChannel;
import io.grpc.netty.NettyChannelBuilder;
import io.quorate.agent.config.Address;
import io.quorate.proto.v1.PeerServiceGrpc;
import io.quorate.proto.v1.ProbeReply;
import io.quorate.proto.v1.ProbeRequest;
import io.quorate.proto.v1.TlsStage;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;

/**
 * Queries other agents for their TLS migration stage. It connects with TLS first, and falls back to plaintext for
 * agents that do not respond.
 */
final class TlsStageProbe {
    private final ProbeRequest request;
    private final AgentTransport tls;
    private final Duration timeout;
    private final List<String> refusals = new ArrayList<>();
    private final Set<Address> withoutAuthority = new LinkedHashSet<>();

    /**
     * Creates the probe.
     *
     * @param tls a transport that connects with TLS
     * @param timeout the timeout for one response; each agent may be queried twice
     */
    TlsStageProbe(String cluster, String node, AgentTransport tls, Duration timeout) {
        this.timeout = timeout;
        this.request =
                ProbeRequest.newBuilder().setCluster(cluster).setFrom(node).build();
        this.tls = tls;
    }

    /** Returns the stage of every given agent, which is {@link TlsMigrationStage#SILENT} for an agent that does not respond. */
    Map<Address, TlsMigrationStage> query(Collection<Address> agents) throws InterruptedException {
        Map<Address, TlsMigrationStage> stages = new HashMap<>();
        Set<Address> withoutTls = new HashSet<>();
        query(agents, tls, withoutTls).forEach((agent, reply) -> stages.put(agent, of(reply.getTlsStage())));
        Set<Address> silent = new HashSet<>();
        query(withoutTls, AgentTransport.plaintext(), silent).forEach((agent, reply) -> {
            stages.put(agent, TlsMigrationStage.PLAINTEXT);
            // An agent that reports a stage accepts TLS, and only responded too slowly to the first query.
            if (reply.getTlsStage() == TlsStage.TLS_STAGE_UNSPECIFIED) {
                withoutAuthority.add(agent);
            }
        });
        silent.forEach(agent -> stages.put(agent, TlsMigrationStage.SILENT));
        return stages;
    }

    /**
     * Queries the agents over the given transport, and returns their replies.
     *
     * @param unanswered receives the agents that did not respond
     */
    private Map<Address, ProbeReply> query(
            Collection<Address> agents, AgentTransport transport, Set<Address> unanswered) throws InterruptedException {
        Map<Address, ManagedChannel> channels = new HashMap<>();
        try {
            Map<Address, ListenableFuture<ProbeReply>> calls = new LinkedHashMap<>();
            for (Address agent : agents) {
                ManagedChannel channel = transport
                        .dial(NettyChannelBuilder.forAddress(agent.host(), agent.port()))
                        .proxyDetector(target -> null)
                        .build();
                channels.put(agent, channel);
                calls.put(
                        agent,
                        PeerServiceGrpc.newFutureStub(channel)
                                .withDeadlineAfter(timeout.toMillis(), TimeUnit.MILLISECONDS)
                                .probe(request));
            }
            Map<Address, ProbeReply> replies = new HashMap<>();
            for (Map.Entry<Address, ListenableFuture<ProbeReply>> call : calls.entrySet()) {
                try {
                    replies.put(call.getKey(), call.getValue().get());
                } catch (ExecutionException noAnswer) {
                    unanswered.add(call.getKey());
                    AgentTransport.certificateErrorIn(noAnswer)
                            .ifPresent(refusal -> refusals.add(call.getKey() + ": " + refusal));
                }
            }
            return replies;
        } finally {
            channels.values().forEach(ManagedChannel::shutdownNow);
        }
    }

    /**
     * Returns a message for the operator about an agent whose certificate was rejected, or else about an agent that
     * does not accept TLS yet.
     */
    Optional<String> obstacle() {
        return refusals.stream()
                .findFirst()
                .map(refusal -> "the agent does not trust the certificate of the agent at " + refusal)
                .or(
                        () -> withoutAuthority.stream()
                                .findFirst()
                                .map(
                                        agent -> "the agent now accepts TLS, but the agent at " + agent
                                                + " does not: copy the secrets to"
                                                + " that node, remove 'transport: plaintext' from its configuration file, and restart its agent"));
    }

    private static TlsMigrationStage of(TlsStage reported) {
        return switch (reported) {
            case TLS_STAGE_DONE -> TlsMigrationStage.DONE;
            case TLS_STAGE_DIALS -> TlsMigrationStage.DIALS;
            // The agent responded over TLS, so it at least accepts TLS.
            case TLS_STAGE_LISTENS, TLS_STAGE_UNSPECIFIED, UNRECOGNIZED -> TlsMigrationStage.LISTENS;
        };
    }

    static TlsStage toProto(TlsMigrationStage stage) {
        return switch (stage) {
            case SILENT, PLAINTEXT -> TlsStage.TLS_STAGE_UNSPECIFIED;
            case LISTENS -> TlsStage.TLS_STAGE_LISTENS;
            case DIALS -> TlsStage.TLS_STAGE_DIALS;
            case DONE -> TlsStage.TLS_STAGE_DONE;
        };
    }
}
