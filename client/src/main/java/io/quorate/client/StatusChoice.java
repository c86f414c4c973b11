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

/** Pure: one status out of the answers of many agents. */
final class StatusChoice {
    private StatusChoice() {}

    /**
     * The newest answer that a majority confirmed. Without one the best informed answer, with what the others heard of
     * each member more lately, marked as partial.
     *
     * @param answers at least one
     */
    static ClusterStatus choose(List<ClusterStatus> answers) {
        return answers.stream()
                .filter(answer -> answer.getSource() == StatusSource.STATUS_SOURCE_QUORUM)
                .max(StatusChoice::compareRecency)
                .orElseGet(() -> merge(answers));
    }

    /** Adds a problem for each endpoint that did not answer, unless the cluster itself misses that node. */
    static ClusterStatus withSilence(ClusterStatus status, List<Survey.Silence> silent) {
        ClusterStatus.Builder told = status.toBuilder();
        for (Survey.Silence silence : silent) {
            String address = silence.endpoint().toString();
            String node = status.getMembersList().stream()
                    .filter(member -> member.getMember().getApiAddress().equals(address))
                    .map(member -> member.getMember().getName())
                    .findFirst()
                    .orElse("");
            boolean isMissed = status.getMembersList().stream()
                    .anyMatch(member -> member.getMember().getName().equals(node) && !member.getReachable());
            if (!isMissed) {
                told.addProblems(ProblemList.problem(
                        node,
                        ProblemCode.ENDPOINT_UNREACHABLE,
                        "endpoint " + address + " did not answer: " + silence.reason()));
            }
        }
        return told.build();
    }

    /** Written out: what {@link Comparator} puts together is in no class record, and every status would wait for it. */
    private static int compareRecency(ClusterStatus one, ClusterStatus other) {
        int byTerm = Long.compare(one.getRaftTerm(), other.getRaftTerm());
        return byTerm != 0 ? byTerm : Long.compare(one.getEpoch(), other.getEpoch());
    }

    private static ClusterStatus merge(List<ClusterStatus> answers) {
        // The log only grows: who knows of a later epoch knows more than who hears more nodes.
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

    /** The recorded member stays the best informed answer's; only what was heard of it is taken from others. */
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
