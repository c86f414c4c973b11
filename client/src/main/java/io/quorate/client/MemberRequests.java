package io.quorate.client;

import io.grpc.Deadline;
import io.grpc.MethodDescriptor;
import io.quorate.proto.v1.ClusterStatus;
import java.time.Duration;
import java.util.Collection;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Function;

/** Sends the same request to several members in parallel. The outcome on each member is independent of the others. */
final class MemberRequests {
    private MemberRequests() {}

    /** Returns the outcome on every given member, by name, no later than the deadline. */
    static <Q, P> SortedMap<String, Outcome<P>> ask(
            Channels channels,
            MethodDescriptor<Q, P> method,
            Q request,
            SortedMap<String, Endpoint> members,
            Deadline deadline) {
        return ask(channels, method, request, members, deadline, soFar -> deadline);
    }

    /**
     * Returns the outcome on every given member, and may stop waiting before the deadline.
     *
     * @param patience returns until when to wait for the next reply, given the outcomes so far
     */
    static <Q, P> SortedMap<String, Outcome<P>> ask(
            Channels channels,
            MethodDescriptor<Q, P> method,
            Q request,
            SortedMap<String, Endpoint> members,
            Deadline deadline,
            Function<SortedMap<String, Outcome<P>>, Deadline> patience) {
        SortedMap<String, Outcome<P>> outcomes = new TreeMap<>();
        try (ParallelCall<Q, P> inquiry = new ParallelCall<>(channels, method, request, deadline)) {
            members.values().forEach(inquiry::ask);
            while (!inquiry.outstanding().isEmpty()) {
                Optional<ParallelCall.Reply<P>> reply = inquiry.next(deadline.minimum(patience.apply(outcomes)));
                if (reply.isEmpty()) {
                    break;
                }
                members.entrySet().stream()
                        .filter(member -> member.getValue().equals(reply.get().endpoint()))
                        .map(Map.Entry::getKey)
                        .forEach(name -> outcomes.put(name, outcomeOf(reply.get())));
            }
        }
        members.keySet().forEach(name -> outcomes.putIfAbsent(name, new Outcome.Unknown<>(CallResult.TIMED_OUT)));
        return outcomes;
    }

    /** Sends the request to a single member that streams its progress. The last message is the value of the outcome. */
    static <Q, P> Outcome<P> stream(
            Channels channels,
            MethodDescriptor<Q, P> method,
            Q request,
            Collection<Endpoint> member,
            Consumer<P> progress,
            Deadline deadline) {
        if (member.isEmpty()) {
            return new Outcome.Unreached<>("the address of the node's agent is unknown");
        }
        Endpoint agent = member.iterator().next();
        Exchange.Result<P> result = Exchange.run(channels, agent, method, request, deadline, progress);
        return outcomeOf(result.last(), result.end());
    }

    /** Returns the API endpoints of the given members by name, omitting members without a valid address. */
    static SortedMap<String, Endpoint> addresses(ClusterStatus status, Set<String> names) {
        SortedMap<String, Endpoint> addresses = new TreeMap<>();
        status.getMembersList().stream()
                .filter(member -> names.contains(member.getMember().getName()))
                .forEach(member -> StatusSurvey.addressOf(member)
                        .ifPresent(endpoint -> addresses.put(member.getMember().getName(), endpoint)));
        return addresses;
    }

    static <P> Outcome<P> outcomeOf(ParallelCall.Reply<P> reply) {
        return outcomeOf(reply.message(), reply.end());
    }

    private static <P> Outcome<P> outcomeOf(Optional<P> message, CallResult end) {
        String reason = end.reason();
        return switch (end.verdict()) {
            case ANSWERED ->
                message.<Outcome<P>>map(Outcome.Done::new)
                        .orElseGet(() -> new Outcome.Unknown<>("the agent closed the call without a response"));
            case REFUSED, ELSEWHERE -> end.refusal();
            case INVALID -> new Outcome.Invalid<>(reason);
            case UNREACHED -> new Outcome.Unreached<>(reason);
            case UNKNOWN -> new Outcome.Unknown<>(reason);
        };
    }

    /** Returns an outcome for each node, also if its address is unknown or its agent lacks the method. */
    static <Q, P> SortedMap<String, Outcome<P>> askEach(
            Channels channels,
            ClusterStatus status,
            Set<String> nodes,
            MethodDescriptor<Q, P> method,
            Q request,
            Duration timeout) {
        SortedMap<String, Outcome<P>> answers = ask(
                channels,
                method,
                request,
                addresses(status, nodes),
                Deadline.after(timeout.toNanos(), TimeUnit.NANOSECONDS));
        nodes.forEach(node ->
                answers.putIfAbsent(node, new Outcome.Unreached<>("the address of the node's agent is unknown")));
        answers.replaceAll((node, answer) ->
                answer instanceof Outcome.Refused<P> refused && refused.reason().startsWith("Method not found")
                        ? new Outcome.Refused<>("the agent of " + node + " is too old for this command: upgrade it")
                        : answer);
        return answers;
    }
}
