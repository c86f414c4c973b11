package io.quorate.client;

import io.grpc.Deadline;
import io.grpc.MethodDescriptor;
import io.quorate.proto.v1.StatusSource;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.ToIntFunction;

/**
 * Sends one query to several agents. Returns the response that a majority has confirmed, or else the most complete
 * response.
 *
 * @param source returns whether a response was confirmed by a majority
 * @param size returns how much information a response contains
 */
record BestResponseQuery<Q, P>(MethodDescriptor<Q, P> method, Function<P, StatusSource> source, ToIntFunction<P> size) {

    /**
     * Sends the request to the agents that respond to a status survey, because the coordinator may not be among the
     * configured endpoints. Without a majority, the survey waits for all agents.
     *
     * @param surveyEnd the time after which the survey no longer waits for further agents
     * @return Done, Invalid if an agent rejects the request as invalid, or Unreached
     */
    Outcome<P> run(Q request, Channels channels, List<Endpoint> endpoints, Deadline surveyEnd, Deadline deadline) {
        StatusSurvey survey = new StatusSurvey(channels);
        StatusSurvey.Result found = survey.run(endpoints, surveyEnd, deadline, Duration.ZERO);
        if (found.answers().isEmpty()) {
            return found.unreached();
        }
        Outcome<P> first = ask(request, channels, found.responders(), deadline);
        boolean isPartial = first instanceof Outcome.Done && !hasConfirmedValue(first);
        boolean isCoordinatorExpected = found.isConfirmed() || found.hasMajority();
        if (!isPartial || !isCoordinatorExpected) {
            return first;
        }
        Function<Deadline, Outcome<P>> again = end ->
                ask(request, channels, survey.run(endpoints, end, Duration.ZERO).responders(), end);
        return CoordinatorChange.repeat(deadline, again, this::hasConfirmedValue)
                .orElse(first);
    }

    private boolean hasConfirmedValue(Outcome<P> outcome) {
        return outcome instanceof Outcome.Done<P> done && isConfirmed(done.value());
    }

    /** Sends the request to all endpoints and selects the best response. */
    private Outcome<P> ask(Q request, Channels channels, List<Endpoint> endpoints, Deadline deadline) {
        List<P> responses = new ArrayList<>();
        List<String> failures = new ArrayList<>();
        try (ParallelCall<Q, P> inquiry = new ParallelCall<>(channels, method, request, deadline)) {
            endpoints.forEach(inquiry::ask);
            while (!inquiry.outstanding().isEmpty() && responses.stream().noneMatch(this::isConfirmed)) {
                Optional<ParallelCall.Reply<P>> reply = inquiry.next(deadline);
                if (reply.isEmpty()) {
                    break;
                }
                CallResult end = reply.get().end();
                if (end.verdict() == CallResult.Verdict.INVALID) {
                    return new Outcome.Invalid<>(end.reason());
                }
                reply.get()
                        .message()
                        .ifPresentOrElse(responses::add, () -> failures.add(end.endpoint() + ": " + end.reason()));
            }
            inquiry.outstanding().forEach(endpoint -> failures.add(endpoint + ": timed out waiting for a response"));
        }
        return responses.stream()
                .max(Comparator.comparing(this::isConfirmed).thenComparingInt(size))
                .<Outcome<P>>map(Outcome.Done::new)
                .orElseGet(() -> new Outcome.Unreached<>("no agent returned a result: " + String.join("; ", failures)
                        + (deadline.isExpired() ? CallResult.TIMEOUT_HINT : "")));
    }

    private boolean isConfirmed(P answer) {
        return source.apply(answer) == StatusSource.STATUS_SOURCE_QUORUM;
    }
}
