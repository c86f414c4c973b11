package io.quorate.client.member;

import io.quorate.client.ClusterClient;
import io.quorate.client.Outcome;
import io.quorate.client.invocation.Invocation;
import io.quorate.client.invocation.ProgressWait;
import io.quorate.client.invocation.Timeouts;
import io.quorate.client.model.Reports;
import io.quorate.common.RefusalCode;
import io.quorate.proto.v1.ClusterStatus;
import java.time.Duration;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;

/** Repeats a request that needs a stopped member until the cluster has noticed the stop. A refusal changes nothing. */
final class StoppedMemberWait {
    private static final Duration TIMEOUT = Duration.ofSeconds(30);
    private static final Duration STATUS_TIMEOUT = Duration.ofSeconds(3);

    /** The refusals that end soon after the member has stopped. */
    private static final Set<RefusalCode> END_AFTER_STOP =
            Set.of(RefusalCode.MEMBER_REACHABLE, RefusalCode.MEMBER_SYNCHRONOUS, RefusalCode.PRIMARY_SUSPECTED);

    private StoppedMemberWait() {}

    /** Returns the last outcome of the request. The wait ends early if the member turns out to be running. */
    static <T> Outcome<T> send(
            Invocation invocation,
            ClusterClient client,
            String node,
            Duration requestTimeout,
            Function<Duration, Outcome<T>> request) {
        Timeouts since = Timeouts.of(Duration.ZERO);
        ProgressWait wait = invocation.progressWait(TIMEOUT);
        // A repetition shortly before the deadline must not turn a refusal into an unknown outcome.
        return wait.until(
                () -> request.apply(wait.hasWaited() ? requestTimeout : invocation.timeout(requestTimeout)),
                outcome -> outcome instanceof Outcome.Refused<T> refused
                                && END_AFTER_STOP.contains(refused.code())
                                && !isRunning(client, node, since.elapsed())
                        ? Optional.of("the cluster still relies on " + node + ", which has stopped reporting")
                        : Optional.empty());
    }

    private static boolean isRunning(ClusterClient client, String node, Duration waited) {
        return client.status(STATUS_TIMEOUT) instanceof Outcome.Done<ClusterStatus> status
                && Reports.hasReportedWithin(status.value(), node, waited.toMillis());
    }
}
