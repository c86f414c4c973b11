package io.quorate.agent.network.rpc;

import com.google.common.base.Throwables;
import io.grpc.Status;
import io.quorate.common.host.FailureText;
import java.util.Objects;
import java.util.concurrent.TimeoutException;

/** Describes why a call to another agent has failed. The status code alone hides a refused connection or an unknown host. */
public final class CallFailure {

    private CallFailure() {}

    public static String describe(Status status) {
        if (status.getCode() == Status.Code.DEADLINE_EXCEEDED || status.getCause() instanceof TimeoutException) {
            return "timed out waiting for a response";
        }
        Throwable cause = status.getCause();
        return cause == null
                ? Objects.requireNonNullElse(
                        status.getDescription(), status.getCode().name())
                : FailureText.of(Throwables.getRootCause(cause));
    }
}
