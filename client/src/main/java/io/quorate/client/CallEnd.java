package io.quorate.client;

import io.grpc.Metadata;
import io.grpc.Status;
import io.quorate.common.LegacyText;
import java.security.GeneralSecurityException;
import java.util.Optional;
import javax.net.ssl.SSLException;

/**
 * How a call to one agent ended.
 *
 * @param sent whether the request may have reached the agent; false is certain, true is not
 */
record CallEnd(Endpoint endpoint, Status status, Metadata trailers, boolean sent) {
    static final Metadata.Key<String> COORDINATOR =
            Metadata.Key.of("quorate-coordinator", Metadata.ASCII_STRING_MARSHALLER);

    private static final Metadata.Key<String> CONTENT =
            Metadata.Key.of("content-type", Metadata.ASCII_STRING_MARSHALLER);

    /** How the JDK calls what comes without TLS. */
    private static final String NOT_TLS = "Unsupported or unrecognized SSL message";

    /** What is said of an agent that took too long; it may be well. */
    static final String LATE = "no answer in time";

    /** What the end says about the request. */
    enum Verdict {
        ANSWERED,
        REFUSED,
        INVALID,
        /** This agent does not coordinate; it submitted nothing. */
        ELSEWHERE,
        /** The agent was not reached, or it said that it submitted nothing. */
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
            // The agent's own UNAVAILABLE says that it did nothing; that of a broken connection says nothing.
            case UNAVAILABLE -> sent && !isAgentsOwn() ? Verdict.UNKNOWN : Verdict.UNREACHED;
            case DEADLINE_EXCEEDED, CANCELLED, UNKNOWN, INTERNAL, ABORTED, DATA_LOSS, RESOURCE_EXHAUSTED ->
                sent ? Verdict.UNKNOWN : Verdict.UNREACHED;
        };
    }

    /** A status that an agent sends as its first word comes with headers; one made by our own transport has none. */
    private boolean isAgentsWord() {
        return !trailers.keys().isEmpty();
    }

    /** A proxy says UNAVAILABLE, too, also of what it has passed on: in HTTP's words, or with headers that no agent sends. */
    private boolean isAgentsOwn() {
        String content = trailers.get(CONTENT);
        return trailers.keys().size() == 1 && content != null && content.startsWith("application/grpc");
    }

    /**
     * Our own transport gave up before anything left, and nothing speaks against the agent: gRPC gives a new connection one second to get
     * its threads, and on a busy machine they come later. A refused connection has a cause.
     */
    boolean isOurFault() {
        return !sent && status.getCode() == Status.Code.UNAVAILABLE && status.getCause() == null && !isAgentsWord();
    }

    /** Returns true if the call ran out of time without any word from the agent. */
    boolean isLate() {
        return status.getCode() == Status.Code.DEADLINE_EXCEEDED
                && unknownOutcomeReason().isEmpty();
    }

    private Optional<String> unknownOutcomeReason() {
        // An agent that does not know the outcome says why, under the same code.
        return LegacyText.unknownOutcomeReason(String.valueOf(status.getDescription()));
    }

    /** Why, in one line for people, without the endpoint. */
    String reason() {
        if (status.getCode() == Status.Code.DEADLINE_EXCEEDED) {
            return unknownOutcomeReason().orElse(LATE);
        }
        Throwable cause = status.getCause();
        String said = cause == null || isAgentsWord() ? status.getDescription() : textOf(rootOf(cause));
        // What is no agent may answer with a whole page.
        return said == null
                ? status.getCode().name()
                : said.lines().findFirst().orElse(status.getCode().name());
    }

    private static String textOf(Throwable failure) {
        String message = failure.getMessage();
        if (failure instanceof SSLException || failure instanceof GeneralSecurityException) {
            return message != null && message.startsWith(NOT_TLS)
                    ? "speaks plaintext (--access none asks so)"
                    : "is no node of the cluster that the access file is for (" + message + ")";
        }
        return message == null ? failure.getClass().getSimpleName() : message;
    }

    private static Throwable rootOf(Throwable failure) {
        Throwable root = failure;
        while (root.getCause() != null) {
            root = root.getCause();
        }
        return root;
    }

    /** The coordinator that the agent named; empty when it knows none. */
    Optional<CoordinatorHint> hint() {
        return Optional.ofNullable(trailers.get(COORDINATOR)).flatMap(CoordinatorHint::parse);
    }
}
