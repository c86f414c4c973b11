package io.quorate.client.check;

import io.quorate.client.NodeAnswer;
import io.quorate.client.Outcome;
import io.quorate.client.check.Finding.Judgement;
import io.quorate.proto.v1.CheckNodeReply;
import io.quorate.proto.v1.ClusterStatus;
import io.quorate.proto.v1.MemberStatus;
import io.quorate.proto.v1.RaftFigures;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Stream;

/** Runs checks, and supplies each of them with the data that it needs. */
public final class CheckRunner {
    private final ClusterStatus status;
    private final Map<String, NodeAnswer> answers;
    private final Limits limits;
    private final long nowMs;

    /**
     * Creates a runner for the given status and agent reports.
     *
     * @param answers the result of querying each agent, by node name; empty if no check needs them
     * @param nowMs the current time in milliseconds since 1970
     */
    public CheckRunner(ClusterStatus status, Map<String, NodeAnswer> answers, Limits limits, long nowMs) {
        this.status = status;
        this.answers = answers;
        this.limits = limits;
        this.nowMs = nowMs;
    }

    /**
     * Runs the given checks and returns their results.
     *
     * @param node the node to check; empty for all nodes
     */
    public List<Finding> run(Collection<Check> checks, Optional<String> node) {
        Stream<Finding> ofCluster = checks.stream()
                .filter(Check::isClusterWide)
                // Earlier agents report no pools, which must not make the overall result UNKNOWN.
                .filter(check -> check != Check.POOLS || checks.size() == 1 || status.hasPools())
                .map(check -> new Finding(check, Optional.empty(), judge(check, MemberStatus.getDefaultInstance())));
        Stream<Finding> ofNodes = status.getMembersList().stream()
                .filter(member -> node.map(nameOf(member)::equals).orElse(true))
                .flatMap(member -> checks.stream()
                        .filter(check -> !check.isClusterWide())
                        .filter(check -> checks.size() == 1 || !isOmitted(check, member))
                        .map(check -> new Finding(check, Optional.of(nameOf(member)), judge(check, member))));
        return Stream.concat(ofCluster, ofNodes).toList();
    }

    /**
     * Returns true if the member's agent does not report a newer check, as is the case for older agents. Such a
     * node must not turn the overall result into UNKNOWN during a rolling upgrade.
     */
    private boolean isOmitted(Check check, MemberStatus member) {
        return Optional.ofNullable(answers.get(nameOf(member)))
                .flatMap(CheckRunner::replyOf)
                .filter(reply -> check == Check.LOAD
                        ? !reply.getWitness() && !reply.hasProtection()
                        : check == Check.CLONE && !reply.hasCloneShortage())
                .isPresent();
    }

    /**
     * Evaluates one check.
     *
     * @param member the node to check; ignored for a cluster-wide check
     */
    private Judgement judge(Check check, MemberStatus member) {
        return switch (check) {
            case QUORUM -> ClusterChecks.quorum(status);
            case PRIMARY -> ClusterChecks.primary(status);
            case SYNC -> ClusterChecks.sync(status);
            case PAUSE -> ClusterChecks.pause(status);
            case LEASE -> ClusterChecks.lease(status);
            case BACKUP -> ClusterChecks.backup(status);
            case ACCESS -> ClusterChecks.access(status, nowMs);
            case POOLS -> ClusterChecks.pools(status, nowMs);
            case ROLE -> StateChecks.role(status, member);
            case LAG -> StateChecks.lag(status, member, limits.of(check));
            case GUARD -> fromAgentReport(member, reply -> AgentChecks.guard(status, reply));
            case RAFT -> fromAgentReport(member, reply -> AgentChecks.raft(reply, raftStatistics(), limits.of(check)));
            case SLOTS ->
                fromAgentReport(
                        member,
                        reply -> AgentChecks.slots(
                                reply, limits.ofSlots(reply.getServer().getSlotWalLimitBytes())));
            case ARCHIVE -> fromAgentReport(member, reply -> AgentChecks.archive(status, reply, limits.of(check)));
            case DISK -> fromAgentReport(member, reply -> AgentChecks.disk(reply, limits.of(check)));
            case LOAD -> fromAgentReport(member, AgentChecks::protection);
            case CLONE -> fromAgentReport(member, reply -> AgentChecks.cloneSpace(status, reply));
            case CLOCK ->
                fromAgentReport(
                        member,
                        reply -> ClockCheck.judge(
                                nameOf(member), withClock(), status.getMembersCount(), limits.of(check)));
        };
    }

    private Judgement fromAgentReport(MemberStatus member, Function<CheckNodeReply, Judgement> judge) {
        NodeAnswer answer = answers.get(nameOf(member));
        return answer == null
                ? Judgement.unknown("the agent was not queried")
                : answer.outcome().accept(new ResponseEvaluator(judge));
    }

    /**
     * Evaluates an agent's response. An agent that does not respond is CRITICAL, whereas one whose version does not
     * support the request is only UNKNOWN.
     */
    private record ResponseEvaluator(Function<CheckNodeReply, Judgement> judge)
            implements Outcome.Handler<CheckNodeReply, Judgement> {
        @Override
        public Judgement done(CheckNodeReply reply) {
            return judge.apply(reply);
        }

        @Override
        public Judgement refused(String reason) {
            return Judgement.unknown("the agent did not report this information: " + reason);
        }

        @Override
        public Judgement invalid(String reason) {
            return refused(reason);
        }

        @Override
        public Judgement unreached(String reason) {
            return Judgement.critical("the agent does not respond: " + reason);
        }

        @Override
        public Judgement unknown(String reason) {
            return unreached(reason);
        }
    }

    private Map<String, NodeAnswer> withClock() {
        Map<String, NodeAnswer> clocks = new HashMap<>(answers);
        clocks.values()
                .removeIf(answer ->
                        replyOf(answer).filter(reply -> reply.getClockMs() != 0).isEmpty());
        return clocks;
    }

    private List<RaftFigures> raftStatistics() {
        return answers.values().stream()
                .flatMap(answer -> replyOf(answer).stream())
                .map(CheckNodeReply::getRaft)
                .toList();
    }

    private static Optional<CheckNodeReply> replyOf(NodeAnswer answer) {
        return answer.outcome() instanceof Outcome.Done<CheckNodeReply> done
                ? Optional.of(done.value())
                : Optional.empty();
    }

    private static String nameOf(MemberStatus member) {
        return member.getMember().getName();
    }
}
