package io.quorate.agent.network.peer;

import io.grpc.Status;
import java.util.Optional;

/**
 * The result of a call to another agent.
 *
 * @param problem the reason for a failure that persists until an operator fixes it
 */
record CallCompletion(Status.Code code, Optional<String> problem) {
    static final CallCompletion OK = new CallCompletion(Status.Code.OK, Optional.empty());
    static final CallCompletion TIMED_OUT = new CallCompletion(Status.Code.DEADLINE_EXCEEDED, Optional.empty());

    boolean isOk() {
        return code == Status.Code.OK;
    }

    String describe() {
        return code + problem.map(reason -> ": " + reason).orElse("");
    }
}
