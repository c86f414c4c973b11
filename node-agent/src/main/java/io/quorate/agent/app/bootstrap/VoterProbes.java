package io.quorate.agent.app.bootstrap;

import com.google.common.util.concurrent.ListenableFuture;
import io.grpc.ManagedChannel;
import io.grpc.Status;
import io.grpc.netty.NettyChannelBuilder;
import io.quorate.agent.config.Address;
import io.quorate.agent.network.transport.AgentTransport;
import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.NodeId;
import io.quorate.proto.v1.PeerServiceGrpc;
import io.quorate.proto.v1.ProbeReply;
import io.quorate.proto.v1.ProbeRequest;
import java.time.Duration;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;

/** Probes the other voters in parallel. Not thread-safe. */
final class VoterProbes implements AutoCloseable {
    private final String cluster;
    private final ProbeRequest request;
    private final Duration timeout;
    private final int minFormat;
    private final Map<NodeId, ManagedChannel> channels = new TreeMap<>();

    /**
     * Opens a channel to each of the other voters.
     *
     * @param claimant the random ID of this process
     * @param timeout how long a voter may take to respond
     * @param minFormat the Raft log format that each voter needs to read the first command, or 0 for any
     */
    VoterProbes(
            String cluster,
            NodeId self,
            String claimant,
            Map<NodeId, Address> others,
            Duration timeout,
            AgentTransport transport,
            int minFormat) {
        this.minFormat = minFormat;
        this.cluster = cluster;
        this.request = ProbeRequest.newBuilder()
                .setCluster(cluster)
                .setFrom(self.name())
                .setClaimant(claimant)
                .setFormatVersion(ClusterState.FORMAT_VERSION)
                .build();
        this.timeout = timeout;
        others.forEach((node, address) -> channels.put(node, open(address, transport)));
    }

    private static ManagedChannel open(Address address, AgentTransport transport) {
        return transport
                .dial(NettyChannelBuilder.forAddress(address.host(), address.port()))
                // Agents connect to each other directly, ignoring any proxy in the process environment.
                .proxyDetector(target -> null)
                .build();
    }

    /**
     * Probes all other voters and returns their responses. A voter that does not respond in time gets
     * {@link ProbeAnswer.None}.
     */
    Map<NodeId, ProbeAnswer> probeAll() throws InterruptedException {
        Map<NodeId, ListenableFuture<ProbeReply>> replies = new TreeMap<>();
        channels.forEach((node, channel) -> {
            // Otherwise gRPC would back off for up to minutes after repeated failures, and miss a node that has just
            // started.
            channel.resetConnectBackoff();
            replies.put(
                    node,
                    PeerServiceGrpc.newFutureStub(channel)
                            .withDeadlineAfter(timeout.toNanos(), TimeUnit.NANOSECONDS)
                            .probe(request));
        });
        Map<NodeId, ProbeAnswer> answers = new TreeMap<>();
        for (Map.Entry<NodeId, ListenableFuture<ProbeReply>> reply : replies.entrySet()) {
            answers.put(reply.getKey(), answer(reply.getKey(), reply.getValue()));
        }
        return answers;
    }

    private ProbeAnswer answer(NodeId node, ListenableFuture<ProbeReply> reply) throws InterruptedException {
        try {
            // This cannot block forever, because the call has its own deadline.
            ProbeReply received = reply.get();
            return !received.getInitialised() && received.getFormatVersion() < minFormat
                    ? new ProbeAnswer.None(
                            "runs an earlier version of Quorate, which must be upgraded for a new standby cluster")
                    : ProbeAnswer.of(cluster, node, received);
        } catch (ExecutionException e) {
            return new ProbeAnswer.None(reason(Status.fromThrowable(e)));
        }
    }

    private String reason(Status status) {
        return switch (status.getCode()) {
            case UNAVAILABLE ->
                AgentTransport.certificateErrorIn(status.getCause())
                        .map(refusal -> "is not trusted: " + refusal)
                        .orElse("is not listening");
            case DEADLINE_EXCEEDED -> "did not respond within " + timeout.toMillis() + " ms";
            default -> "responded with " + status.getCode() + ": " + status.getDescription();
        };
    }

    @Override
    public void close() {
        channels.values().forEach(ManagedChannel::shutdownNow);
    }
}
