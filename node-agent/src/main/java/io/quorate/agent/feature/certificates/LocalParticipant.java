package io.quorate.agent.feature.certificates;

import io.quorate.agent.network.rpc.Refusals;
import io.quorate.agent.network.transport.NodeCredentials;
import io.quorate.agent.pki.IdentityException;
import io.quorate.agent.pki.NextAuthority;
import io.quorate.consensus.codec.AccessCodec;
import io.quorate.consensus.log.ClusterLog;
import io.quorate.consensus.model.AuthorityRotation;
import io.quorate.proto.v1.ApplyRotationStepRequest;
import io.quorate.proto.v1.StoreAuthorityReply;
import io.quorate.proto.v1.StoreAuthorityRequest;
import java.io.IOException;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.BooleanSupplier;

/**
 * Changes this node's credentials during a rotation.
 *
 * @param rejectsPlaintext returns whether the node has completed its migration to TLS
 * @param executor a single thread, so that the changes are serialized and a hanging disk blocks no API thread
 */
record LocalParticipant(
        NodeCredentials credentials, BooleanSupplier rejectsPlaintext, ClusterLog log, Executor executor)
        implements RotationParticipant {
    private static final String ORIGIN = "the certificate authority in the request";

    @Override
    public CompletableFuture<StoreAuthorityReply> store(StoreAuthorityRequest request) {
        return run(() -> {
                    if (!rejectsPlaintext.getAsBoolean()) {
                        throw Refusals.refused("the agent has not completed its migration to TLS");
                    }
                    if (log.applied().state().access().rotation().isPresent()) {
                        throw Refusals.refused("another rotation is in progress");
                    }
                    credentials.files().requireWritable();
                    if (!request.getAuthority().isEmpty()) {
                        credentials.files().store(NextAuthority.parse(request.getAuthority(), ORIGIN));
                    }
                })
                .thenApply(done -> StoreAuthorityReply.newBuilder()
                        .addAllTrusted(credentials.trusted())
                        .build());
    }

    @Override
    public CompletableFuture<Void> apply(ApplyRotationStepRequest request) {
        return run(() -> {
            // Either node may be behind, so the step is applied only if both have it in their Raft logs.
            AuthorityRotation rotation = log.applied()
                    .state()
                    .access()
                    .rotation()
                    .filter(own -> AccessCodec.toProto(own).equals(request.getRotation()))
                    .orElseThrow(() -> Refusals.refused("its copy of the Raft log is at another step"));
            credentials.apply(
                    rotation,
                    request.getAuthority().isEmpty()
                            ? Optional.empty()
                            : Optional.of(NextAuthority.parse(request.getAuthority(), ORIGIN)));
        });
    }

    private CompletableFuture<Void> run(Change change) {
        return CompletableFuture.runAsync(
                () -> {
                    try {
                        change.run();
                    } catch (IdentityException e) {
                        throw Refusals.refused(String.valueOf(e.getMessage()));
                    } catch (IOException e) {
                        throw Refusals.refused("could not write the TLS files: " + e);
                    }
                },
                executor);
    }

    private interface Change {
        void run() throws IdentityException, IOException;
    }
}
