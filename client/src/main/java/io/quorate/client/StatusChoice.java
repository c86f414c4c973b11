package io.quorate.client;

import io.quorate.common.ProblemCode;
import io.quorate.common.status.ProblemList;
import io.quorate.proto.v1.ClusterStatus;
import io.quorate.proto.v1.MemberStatus;
import io.quorate.proto.v1.Problem;
import io.quorate.proto.v1.StatusSource;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/** Derives one cluster status from the responses of several agents. This class has no side effects. */
final class StatusChoice {
    private StatusChoice() {}

    /**
     * Returns the newest response that a majority has confirmed. If there is none, returns the best informed response,
     * marked as partial and updated with any more recent member status from the other responses.
     *
     * @param answers the responses, at least one
     */
    static ClusterStatus choose(List<ClusterStatus> answers) {
        return answers.stream()
                .filter(answer -> answer.getSource() == StatusSource.STATUS_SOURCE_QUORUM)
                .max(StatusChoice::compareRecency)
                .orElseGet(() -> merge(answers));
    }

    /**
     * Adds a problem for each endpoint that did not respond, unless the status already shows that node as unreachable.
     */
    static ClusterStatus withUnresponsiveEndpoints(ClusterStatus status, List<StatusSurvey.Unresponsive> silent) {
        ClusterStatus.Builder builder = status.toBuilder();
        for (StatusSurvey.Unresponsive silence : silent) {
            String address = silence.endpoint().toString();
            String node = status.getMembersList().stream()
                    .filter(member -> member.getMember().getApiAddress().equals(address))
                    .map(member -> member.getMember().getName())
                    .findFirst()
                    .orElse("");
            boolean isKnownUnreachable = status.getMembersList().stream()
                    .anyMatch(member -> member.getMember().getName().equals(node) && !member.getReachable());
            if (!isKnownUnreachable) {
                builder.addProblems(ProblemList.problem(
                        node,
                        ProblemCode.ENDPOINT_UNREACHABLE,
                        "endpoint " + address + " did not respond: " + silence.reason()));
            }
        }
        return builder.build();
    }

    /**
     * Compares two responses by Raft term and then by epoch. This is written by hand because the lambdas that
     * {@link Comparator} composes are not in the class data archive, and would slow down every status command.
     */
    private static int compareRecency(ClusterStatus one, ClusterStatus other) {
        int byTerm = Long.compare(one.getRaftTerm(), other.getRaftTerm());
        return byTerm != 0 ? byTerm : Long.compare(one.getEpoch(), other.getEpoch());
    }

    private static ClusterStatus merge(List<ClusterStatus> answers) {
        // The Raft log only grows, so an agent that knows a later epoch is better informed than one that reaches more
        // nodes.
        Comparator<ClusterStatus> bestInformed = Comparator.comparingLong(ClusterStatus::getEpoch)
                .thenComparingLong(ClusterStatus::getRaftTerm)
                .thenComparingLong(StatusChoice::reachableMembers);
        ClusterStatus best = answers.stream().max(bestInformed).orElseThrow();
        ClusterStatus.Builder merged =
                best.toBuilder().setSource(StatusSource.STATUS_SOURCE_PARTIAL).clearMembers();
        for (MemberStatus member : best.getMembersList()) {
            merged.addMembers(freshest(member, answers));
        }
        // Agents of different versions report the same problem with different hints.
        Map<List<String>, Problem> problems = new LinkedHashMap<>();
        Stream.concat(Stream.of(best), answers.stream())
                .flatMap(answer -> answer.getProblemsList().stream())
                .forEach(problem -> problems.putIfAbsent(List.of(problem.getNode(), problem.getWhat()), problem));
        return merged.clearProblems().addAllProblems(problems.values()).build();
    }

    /**
     * Returns the most recent status of the member in any response. The member's recorded attributes still come from
     * the best informed response.
     */
    private static MemberStatus freshest(MemberStatus member, List<ClusterStatus> answers) {
        String name = member.getMember().getName();
        Comparator<MemberStatus> freshest = Comparator.comparing(MemberStatus::getReachable)
                .thenComparing(MemberStatus::hasStatus)
                .thenComparing(MemberStatus::getAgeMs, Comparator.reverseOrder());
        return answers.stream()
                .flatMap(answer -> answer.getMembersList().stream())
                .filter(other -> other.getMember().getName().equals(name))
                .max(freshest)
                .orElse(member)
                .toBuilder()
                .setMember(member.getMember())
                .build();
    }

    private static long reachableMembers(ClusterStatus status) {
        return status.getMembersList().stream()
                .filter(MemberStatus::getReachable)
                .count();
    }
}
