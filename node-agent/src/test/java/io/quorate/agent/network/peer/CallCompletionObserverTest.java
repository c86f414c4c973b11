package io.quorate.agent.network.peer;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.Status;
import java.net.UnknownHostException;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class CallCompletionObserverTest {
    private final List<String> ends = new ArrayList<>();
    private final CallCompletionObserver<String> call =
            new CallCompletionObserver<>(answer -> {}, end -> ends.add(end.describe()));

    @Test
    void reports_success_the_status_code_and_an_unresolvable_host_name() {
        call.onCompleted();
        call.onError(Status.DEADLINE_EXCEEDED.asRuntimeException());
        call.onError(
                Status.UNAVAILABLE.withCause(new UnknownHostException("n2")).asRuntimeException());

        assertThat(ends).containsExactly("OK", "DEADLINE_EXCEEDED", "UNAVAILABLE: could not resolve host name \"n2\"");
    }
}
