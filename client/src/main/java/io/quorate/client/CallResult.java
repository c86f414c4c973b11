package io.quorate.client;

import io.grpc.Metadata;
import io.grpc.Status;
import io.quorate.common.LegacyText;
import io.quorate.common.RefusalCode;
import io.quorate.common.host.FailureText;
import java.security.GeneralSecurityException;
import java.util.Optional;
import javax.net.ssl.SSLException;

/**
 * The final status of a call to one agent.
 *
 * @param sent true if the request may have reached the agent; false if it certainly did not
 */
record CallResult(Endpoint endpoint, Status status, Metadata trailers, boolean sent) {
    static final Metadata.Key<String> COORDINATOR =
            Metadata.Key.of("quorate-coordinator", Metadata.ASCII_STRING_MARSHALLER);

    private static final Metadata.Key<String> REFUSAL =
            Metadata.Key.of(RefusalCode.TRAILER, Metadata.ASCII_STRING_MARSHALLER);

    private static final Metadata.Key<String> CONTENT =
            Metadata.Key.of("content-type", Metadata.ASCII_STRING_MARSHALLER);

    /** The JDK's error message for a peer that responds without TLS. */
    private static final String NOT_TLS = "Unsupported or unrecognized SSL message";

    /** The text with which gRPC reports that the agent has exited during a call. */
    private static final String CLOSED_BY_PEER = "End of stream or IOException";

    /** The reason that is reported for an agent that did not respond in time. The agent may still be healthy. */
    static final String TIMED_OUT = "timed out waiting for a response";

    static final String TIMEOUT_HINT = "; if the hosts are busy, allow more time with --timeout";

    /** Classifies what the final status means for the request. */
    enum Verdict {
        ANSWERED,
        REFUSED,
        INVALID,
        /** The agent is not the coordinator and did not submit the request. */
        ELSEWHERE,
        /** The agent could not be reached, or reported that it did not submit the request. */
        UNREACHED,
        UNKNOWN
    }

    Verdict verdict() {
        return switch (status.getCode()) {
            case OK -> Verdict.ANSWERED;
            case INVALID_ARGUMENT -> Verdict.INVALID;
            case FAILED_PRECONDITION -> trailers.containsKey(COORDINATOR) ? Verdict.ELSEWHERE : Verdict.REFUSED;
            case PERMISSION_DENIED, UNAUTHENTICATED, UNIMPLEMENTED, NOT_FOUND, ALREADY_EXISTS, OUT_OF_RANGE ->
                Verdict.REFUSED;
            // UNAVAILABLE from the agent itself means that it did nothing. UNAVAILABLE from a broken connection leaves
            // the outcome open.
            case UNAVAILABLE -> sent && !isFromAgent() ? Verdict.UNKNOWN : Verdict.UNREACHED;
            case DEADLINE_EXCEEDED, CANCELLED, UNKNOWN, INTERNAL, ABORTED, DATA_LOSS, RESOURCE_EXHAUSTED ->
                sent ? Verdict.UNKNOWN : Verdict.UNREACHED;
        };
    }

    /**
     * Returns true if the status came from the remote side. Such a status has headers, whereas one created by the local
     * transport has none.
     */
    private boolean isRemoteStatus() {
        return !trailers.keys().isEmpty();
    }

    /**
     * Returns true if the status came from an agent and not from a proxy. A proxy can also return UNAVAILABLE, even for
     * a request that it has forwarded, but it does so as an HTTP error or with headers that no agent sends.
     */
    boolean isFromAgent() {
        String content = trailers.get(CONTENT);
        return trailers.keys().size() == 1 && content != null && content.startsWith("application/grpc");
    }

    /**
     * Returns true if the local transport gave up before sending anything, so that the failure says nothing about the
     * agent. gRPC allows a new connection one second to start its threads, which can take longer on a busy machine. A
     * refused connection is different in that its status has a cause.
     */
    boolean isLocalFailure() {
        return !sent && status.getCode() == Status.Code.UNAVAILABLE && status.getCause() == null && !isRemoteStatus();
    }

    /** Returns true if the call ran out of time without any word from the agent. */
    boolean isLate() {
        return status.getCode() == Status.Code.DEADLINE_EXCEEDED
                && unknownOutcomeReason().isEmpty();
    }

    private Optional<String> unknownOutcomeReason() {
        // An agent that does not know the outcome uses the same status code, and gives the reason in the description.
        return LegacyText.unknownOutcomeReason(String.valueOf(status.getDescription()));
    }

    /** Returns the outcome of a refused call. Agents of earlier versions send no code. */
    <T> Outcome<T> refusal() {
        String id = trailers.get(REFUSAL);
        return new Outcome.Refused<>(id == null ? LegacyText.refusalCode(reason()) : RefusalCode.of(id), reason());
    }

    /** Returns the reason for the failure as one line for the user, without the endpoint. */
    String reason() {
        if (status.getCode() == Status.Code.DEADLINE_EXCEEDED) {
            return unknownOutcomeReason().orElse(TIMED_OUT);
        }
        Throwable cause = status.getCause();
        String description = cause == null || isRemoteStatus() ? status.getDescription() : textOf(rootOf(cause));
        if (CLOSED_BY_PEER.equals(description)) {
            return "the connection to the agent was closed";
        }
        // A server that is not an agent may respond with a whole web page.
        return description == null
                ? status.getCode().name()
                : description.lines().findFirst().orElse(status.getCode().name());
    }

    private static String textOf(Throwable failure) {
        String message = failure.getMessage();
        if (failure instanceof SSLException || failure instanceof GeneralSecurityException) {
            return message != null && message.startsWith(NOT_TLS)
                    ? "the agent does not use TLS (use --access none to connect in plaintext)"
                    : "the server is not a node of the cluster that the client certificate file belongs to (" + message
                            + ")";
        }
        return FailureText.of(failure);
    }

    private static Throwable rootOf(Throwable failure) {
        Throwable root = failure;
        while (root.getCause() != null) {
            root = root.getCause();
        }
        return root;
    }

    /** Returns the coordinator that the agent named, or empty if the agent knows of none. */
    Optional<CoordinatorHint> hint() {
        return Optional.ofNullable(trailers.get(COORDINATOR)).flatMap(CoordinatorHint::parse);
    }
}
