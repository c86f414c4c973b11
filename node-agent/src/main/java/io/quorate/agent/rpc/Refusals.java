package io.quorate.agent.rpc;

import io.grpc.Metadata;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.quorate.common.LegacyText;
import io.quorate.consensus.command.Rejection;
import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.Member;
import io.quorate.consensus.model.NodeId;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionException;
import org.jspecify.annotations.Nullable;

/** The answers "no" and "not known" in gRPC's terms, as admin.proto promises them. */
public final class Refusals {
    /** The reason that a witness gives for refusing a request that needs a server. */
    public static final String NO_SERVER = "there is no PostgreSQL here";

    /** Who coordinates: {@code name host:port}; empty when this node knows none. Its presence tells "ask there" from "refused". */
    public static final Metadata.Key<String> COORDINATOR =
            Metadata.Key.of("quorate-coordinator", Metadata.ASCII_STRING_MARSHALLER);

    private Refusals() {}

    public static StatusRuntimeException invalid(String what) {
        return Status.INVALID_ARGUMENT.withDescription(what).asRuntimeException();
    }

    public static StatusRuntimeException refused(String why) {
        return Status.FAILED_PRECONDITION.withDescription(why).asRuntimeException();
    }

    /** @throws StatusRuntimeException with all that speaks against a request, if anything does */
    public static void require(List<String> refusals) {
        if (!refusals.isEmpty()) {
            throw refused(String.join("; ", refusals));
        }
    }

    public static StatusRuntimeException refused(Rejection rejection) {
        return refused(rejection.detail().isEmpty() ? rejection.code().name() : rejection.detail());
    }

    /** Submitted; whether it was or will be done is not known. */
    public static StatusRuntimeException unknown(String why) {
        return Status.DEADLINE_EXCEEDED
                .withDescription(LegacyText.OUTCOME_UNKNOWN + why)
                .asRuntimeException();
    }

    /** Nothing was submitted: only the coordinator answers this. */
    public static StatusRuntimeException elsewhere(Optional<NodeId> coordinator, ClusterState state) {
        Metadata trailers = new Metadata();
        String hint = coordinator
                .flatMap(node -> Optional.ofNullable(state.members().get(node)))
                .map(Refusals::hint)
                .orElse("");
        trailers.put(COORDINATOR, hint);
        String text = hint.isEmpty()
                ? "this node does not coordinate and knows no coordinator"
                : "this node does not coordinate: ask " + hint;
        return Status.FAILED_PRECONDITION.withDescription(text).asRuntimeException(trailers);
    }

    /** Why the cluster said no; empty for every other failure, and for none. */
    static Optional<String> reason(@Nullable Throwable failure) {
        Throwable cause = failure instanceof CompletionException ? failure.getCause() : failure;
        return cause instanceof StatusRuntimeException refused
                        && refused.getStatus().getCode() == Status.Code.FAILED_PRECONDITION
                        && (refused.getTrailers() == null
                                || !refused.getTrailers().containsKey(COORDINATOR))
                ? Optional.ofNullable(refused.getStatus().getDescription())
                : Optional.empty();
    }

    private static String hint(Member member) {
        return member.id() + " " + member.apiAddress();
    }
}
