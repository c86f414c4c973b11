package io.quorate.client;

import io.grpc.Deadline;
import io.quorate.proto.v1.ClusterServiceGrpc;
import io.quorate.proto.v1.ClusterStatus;
import io.quorate.proto.v1.GetStatusRequest;
import io.quorate.proto.v1.Member;
import io.quorate.proto.v1.MemberStatus;
import io.quorate.proto.v1.StatusSource;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;

/**
 * Queries the cluster status from all agents in parallel, including agents that a response names, until a response
 * arrives that a majority has confirmed.
 */
final class StatusSurvey {
    private final Channels channels;

    StatusSurvey(Channels channels) {
        this.channels = channels;
    }

    /** The status that one agent returned. */
    record Answer(Endpoint endpoint, ClusterStatus status) {
        boolean isConfirmed() {
            return status.getSource() == StatusSource.STATUS_SOURCE_QUORUM;
        }
    }

    /**
     * A configured endpoint that returned no status, with the reason.
     *
     * @param isFromAgent true if the agent itself gave the reason, as it does while the cluster is being created
     */
    record Unresponsive(Endpoint endpoint, String reason, boolean isLate, boolean isFromAgent) {
        @Override
        public String toString() {
            return endpoint + ": " + reason;
        }
    }

    /** The responses in order of arrival, and the configured endpoints that did not respond. */
    record Result(List<Answer> answers, List<Unresponsive> silent) {
        boolean isConfirmed() {
            return answers.stream().anyMatch(Answer::isConfirmed);
        }

        List<Endpoint> responders() {
            return answers.stream().map(Answer::endpoint).toList();
        }

        /** Returns true if a majority of the voters that some response lists has responded itself. */
        boolean hasMajority() {
            List<String> names =
                    answers.stream().map(each -> each.status().getAnsweredBy()).toList();
            return answers.stream().anyMatch(answer -> {
                List<String> voters = answer.status().getMembersList().stream()
                        .map(MemberStatus::getMember)
                        .filter(member -> !member.getNonVoting())
                        .map(Member::getName)
                        .toList();
                return 2 * voters.stream().filter(names::contains).count() > voters.size();
            });
        }

        /** Returns true if an endpoint merely timed out, and so may still respond. */
        boolean hasTimedOutEndpoint() {
            return silent.stream().anyMatch(Unresponsive::isLate);
        }

        <T> Outcome<T> unreached() {
            return new Outcome.Unreached<>(describeFailure() + (hasTimedOutEndpoint() ? CallResult.TIMEOUT_HINT : ""));
        }

        /** Returns one line that explains why there is no status, with the reason for each endpoint. */
        String describeFailure() {
            boolean hasResponse = silent.stream().anyMatch(Unresponsive::isFromAgent);
            return (hasResponse ? "the cluster status is not available: " : "no agent responded: ")
                    + silent.stream().map(Unresponsive::toString).collect(Collectors.joining("; "));
        }
    }

    /**
     * Runs the survey, and returns no later than the deadline.
     *
     * @param grace how long to wait for the other agents once a response has been confirmed by a majority
     */
    Result run(List<Endpoint> endpoints, Deadline deadline, Duration grace) {
        return run(endpoints, deadline, deadline, grace);
    }

    /**
     * Runs the survey, and returns early if some agent has responded.
     *
     * @param enough the time after which a single response is sufficient; the survey continues until the deadline only
     *     if no agent has responded
     */
    Result run(List<Endpoint> endpoints, Deadline enough, Deadline deadline, Duration grace) {
        Result result = new Result(new ArrayList<>(), new ArrayList<>());
        try (ParallelCall<GetStatusRequest, ClusterStatus> inquiry = new ParallelCall<>(
                channels, ClusterServiceGrpc.getGetStatusMethod(), GetStatusRequest.getDefaultInstance(), deadline)) {
            endpoints.forEach(inquiry::ask);
            Deadline limit = enough.minimum(deadline);
            while (isWorthWaiting(result, inquiry.outstanding(), endpoints)) {
                Optional<ParallelCall.Reply<ClusterStatus>> reply =
                        inquiry.next(result.answers().isEmpty() ? deadline : limit);
                if (reply.isEmpty()) {
                    break;
                }
                boolean wasConfirmed = result.isConfirmed();
                add(result, reply.get(), endpoints);
                if (!result.isConfirmed()) {
                    namedBy(reply.get()).forEach(inquiry::ask);
                } else if (!wasConfirmed) {
                    limit = limit.minimum(Deadline.after(grace.toNanos(), TimeUnit.NANOSECONDS));
                }
            }
            if (!result.isConfirmed()) {
                addSilent(result, inquiry.outstanding(), endpoints);
            }
        }
        return result;
    }

    /** Runs the survey like {@link #run}, and repeats it if the coordinator may be changing. */
    Result runUntilConfirmed(List<Endpoint> endpoints, Deadline enough, Deadline deadline, Duration grace) {
        Result first = run(endpoints, enough, deadline, grace);
        if (first.isConfirmed() || !first.hasMajority()) {
            return first;
        }
        return CoordinatorChange.repeat(
                        enough.minimum(deadline), end -> run(endpoints, end, deadline, grace), Result::isConfirmed)
                .orElse(first);
    }

    /**
     * Returns true if an outstanding reply can still matter. After a confirmed response, only the configured endpoints
     * matter, because their failures are reported.
     */
    private static boolean isWorthWaiting(Result result, List<Endpoint> outstanding, List<Endpoint> endpoints) {
        return result.isConfirmed() ? outstanding.stream().anyMatch(endpoints::contains) : !outstanding.isEmpty();
    }

    private static void add(Result result, ParallelCall.Reply<ClusterStatus> reply, List<Endpoint> endpoints) {
        reply.message().ifPresentOrElse(status -> result.answers().add(new Answer(reply.endpoint(), status)), () -> {
            if (endpoints.contains(reply.endpoint())) {
                result.silent()
                        .add(new Unresponsive(
                                reply.endpoint(),
                                reply.end().reason(),
                                reply.end().isLate(),
                                reply.end().isFromAgent()));
            }
        });
    }

    private static void addSilent(Result result, List<Endpoint> outstanding, List<Endpoint> endpoints) {
        outstanding.stream()
                .filter(endpoints::contains)
                .forEach(
                        endpoint -> result.silent().add(new Unresponsive(endpoint, CallResult.TIMED_OUT, true, false)));
    }

    /**
     * Returns the addresses of the members in the reply. They are queried too, because the coordinator may not be among
     * the configured endpoints.
     */
    private static List<Endpoint> namedBy(ParallelCall.Reply<ClusterStatus> reply) {
        return reply.message().stream()
                .flatMap(status -> status.getMembersList().stream())
                .map(StatusSurvey::addressOf)
                .flatMap(Optional::stream)
                .toList();
    }

    /** Returns the API endpoint of the member's agent, or empty if its recorded address is not valid. */
    static Optional<Endpoint> addressOf(MemberStatus member) {
        try {
            return Optional.of(Endpoint.parse(member.getMember().getApiAddress()));
        } catch (IllegalArgumentException notAnEndpoint) {
            return Optional.empty();
        }
    }
}
