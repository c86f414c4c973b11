package io.quorate.agent.feature.certificates;

import io.quorate.proto.v1.ApplyRotationStepRequest;
import io.quorate.proto.v1.StoreAuthorityReply;
import io.quorate.proto.v1.StoreAuthorityRequest;
import java.util.concurrent.CompletableFuture;

/** One member's part in a rotation of the certificate authority. The methods do not block. */
interface RotationParticipant {

    /** Stores the new certificate authority without trusting it. The future fails with a gRPC status. */
    CompletableFuture<StoreAuthorityReply> store(StoreAuthorityRequest request);

    /** Applies a step. The future completes when the step is durable and in effect, or fails with a gRPC status. */
    CompletableFuture<Void> apply(ApplyRotationStepRequest request);
}
