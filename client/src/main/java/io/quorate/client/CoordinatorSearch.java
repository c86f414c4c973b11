package io.quorate.client;

import io.grpc.Deadline;
import io.grpc.MethodDescriptor;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/**
 * Delivers one command to the coordinator. Each round queries the status of all agents in parallel, so that a hung node
 * causes no delay, and then sends the command to one agent after another, starting with the most likely coordinator.
 * The command is sent again only if it is certain that it was not submitted.
 */
final class CoordinatorSearch {
    private static final long BACKOFF_MS = 400;
    // The time limit of the first status survey. If no agent responds within it, the next survey waits until one does.
    private static final Duration SURVEY = Duration.ofSeconds(3);

    private final Channels channels;
    private final Patience patience;
    private final Duration survey;
    private final Set<Endpoint> known;
    private String lastFailures = "";

    CoordinatorSearch(Channels channels, List<Endpoint> endpoints, Patience patience) {
        this(channels, endpoints, patience, SURVEY);
    }

    /**
     * Creates a search with a custom survey time.
     *
     * @param survey how long to wait for unresponsive agents once one agent has responded
     */
    CoordinatorSearch(Channels channels, List<Endpoint> endpoints, Patience patience, Duration survey) {
        this.channels = channels;
        this.patience = patience;
        this.survey = survey;
        this.known = new LinkedHashSet<>(endpoints);
    }

    /**
     * Finds the coordinator, sends it the command and returns the outcome.
     *
     * @param progress receives each response as it arrives, on the calling thread; the last response is also the value
     *     of the outcome
     */
    <Q, P> Outcome<P> run(MethodDescriptor<Q, P> method, Q request, Deadline deadline, Consumer<P> progress) {
        Deadline end = deadline.minimum(after(patience.limit().toMillis()));
        boolean isReported = false;
        String obstacle;
        do {
            StatusSurvey.Result found = survey(isReported ? end : end.minimum(after(survey.toMillis())));
            Optional<Outcome<P>> outcome =
                    tryInTurn(found, endpoint -> Exchange.run(channels, endpoint, method, request, deadline, progress));
            if (outcome.isPresent()) {
                return outcome.get();
            }
            obstacle =
                    lastFailures.isEmpty() ? found.describeFailure() : "no coordinator is available: " + lastFailures;
            if (lastFailures.isEmpty() && !found.hasTimedOutEndpoint()) {
                break;
            }
            if (!isReported) {
                patience.news().accept(obstacle);
                isReported = true;
            }
        } while (backOff(end, obstacle));
        return new Outcome.Unreached<>(obstacle);
    }

    /**
     * Sends a request that is safe to repeat to one agent after another, and follows their hints. This is for callers
     * that may not read the status. A refusal does not end the search, because that agent may have left the cluster.
     */
    <Q, P> Outcome<P> runWithoutStatus(MethodDescriptor<Q, P> method, Q request, Deadline deadline) {
        Deque<Endpoint> candidates = new ArrayDeque<>(known);
        Set<Endpoint> tried = new LinkedHashSet<>();
        List<String> reasons = new ArrayList<>();
        boolean isRefused = false;
        while (!candidates.isEmpty()) {
            Endpoint candidate = candidates.removeFirst();
            if (!tried.add(candidate)) {
                continue;
            }
            // An agent that hangs must leave time for the others.
            Deadline share = after(deadline.timeRemaining(TimeUnit.MILLISECONDS) / (candidates.size() + 1));
            Exchange.Result<P> result = Exchange.run(channels, candidate, method, request, share, response -> {});
            if (result.last().isPresent()) {
                return new Outcome.Done<>(result.last().get());
            }
            isRefused |= result.end().verdict() == CallResult.Verdict.REFUSED;
            reasons.add(candidate + ": " + result.end().reason());
            result.end().hint().ifPresent(hint -> candidates.addFirst(hint.endpoint()));
        }
        String obstacle = String.join("; ", reasons);
        return isRefused ? new Outcome.Refused<>(obstacle) : new Outcome.Unreached<>(obstacle);
    }

    /** Sends the command to one agent. */
    private interface CommandSender<P> {
        Exchange.Result<P> to(Endpoint endpoint);
    }

    private StatusSurvey.Result survey(Deadline deadline) {
        channels.retryNow();
        return new StatusSurvey(channels).run(List.copyOf(known), after(survey.toMillis()), deadline, Duration.ZERO);
    }

    private static Deadline after(long ms) {
        return Deadline.after(ms, TimeUnit.MILLISECONDS);
    }

    private <P> Optional<Outcome<P>> tryInTurn(StatusSurvey.Result survey, CommandSender<P> sender) {
        Deque<Endpoint> candidates = new ArrayDeque<>(likeliestFirst(survey));
        Set<Endpoint> tried = new LinkedHashSet<>();
        List<String> reasons = new ArrayList<>();
        while (!candidates.isEmpty()) {
            Endpoint candidate = candidates.removeFirst();
            // Try each agent at most once, whatever hints the agents give, so that the loop ends.
            if (!tried.add(candidate)) {
                continue;
            }
            Exchange.Result<P> result = sender.to(candidate);
            Optional<Outcome<P>> outcome = outcomeOf(result);
            if (outcome.isPresent()) {
                return outcome;
            }
            reasons.add(candidate + ": " + result.end().reason());
            result.end().hint().ifPresent(hint -> follow(hint, survey, tried, candidates));
        }
        // Keep the previous reasons if this round ran out of time before it got any.
        lastFailures = reasons.isEmpty() ? lastFailures : String.join("; ", reasons);
        return Optional.empty();
    }

    /**
     * Makes the hinted coordinator the next candidate. Prefers the endpoint at which that agent just responded to the
     * address in the hint.
     */
    private void follow(
            CoordinatorHint hint, StatusSurvey.Result survey, Set<Endpoint> tried, Deque<Endpoint> candidates) {
        known.add(hint.endpoint());
        candidates.addFirst(survey.answers().stream()
                .filter(answer -> answer.status().getAnsweredBy().equals(hint.name()))
                .map(StatusSurvey.Answer::endpoint)
                .filter(endpoint -> !tried.contains(endpoint))
                .findFirst()
                .orElse(hint.endpoint()));
    }

    /**
     * Converts the result of one attempt. Returns empty if the command was not submitted and may be sent to another
     * agent.
     */
    private static <P> Optional<Outcome<P>> outcomeOf(Exchange.Result<P> result) {
        String reason = result.end().reason();
        boolean hadBegun = result.last().isPresent();
        return switch (result.end().verdict()) {
            case ANSWERED ->
                Optional.of(result.last()
                        .<Outcome<P>>map(Outcome.Done::new)
                        .orElseGet(() -> new Outcome.Unknown<>("the agent closed the call without a response")));
            case REFUSED -> Optional.of(result.end().refusal());
            case INVALID -> Optional.of(new Outcome.Invalid<>(reason));
            case ELSEWHERE, UNREACHED -> hadBegun ? Optional.of(new Outcome.Unknown<>(reason)) : Optional.empty();
            case UNKNOWN -> Optional.of(new Outcome.Unknown<>(result.end().endpoint() + ": " + reason));
        };
    }

    /**
     * Orders the candidates: first agents whose status a majority confirmed, then agents that a response names as
     * coordinator, then all other agents that responded.
     */
    private static Set<Endpoint> likeliestFirst(StatusSurvey.Result survey) {
        Set<Endpoint> order = new LinkedHashSet<>();
        survey.answers().stream()
                .filter(StatusSurvey.Answer::isConfirmed)
                .forEach(answer -> order.add(answer.endpoint()));
        Set<String> named = new LinkedHashSet<>();
        survey.answers().forEach(answer -> named.add(answer.status().getCoordinator()));
        survey.answers().stream()
                .filter(answer -> named.contains(answer.status().getAnsweredBy()))
                .forEach(answer -> order.add(answer.endpoint()));
        survey.answers().forEach(answer -> order.add(answer.endpoint()));
        return order;
    }

    /** Sleeps before the next round. Returns false if the deadline has passed or the thread was interrupted. */
    private boolean backOff(Deadline end, String obstacle) {
        Runnable endWait = channels.waits().begin(obstacle);
        try {
            TimeUnit.MILLISECONDS.sleep(Math.min(BACKOFF_MS, Math.max(0, end.timeRemaining(TimeUnit.MILLISECONDS))));
            return !end.isExpired();
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
            return false;
        } finally {
            endWait.run();
        }
    }
}
