package io.quorate.agent.api.grpc;

import io.quorate.agent.core.decision.Unfitness;
import io.quorate.agent.core.decision.Wording;
import io.quorate.agent.core.decision.operator.AnswerSource;
import io.quorate.agent.core.decision.operator.ClusterOperations;
import io.quorate.agent.core.decision.operator.ClusterPools;
import io.quorate.agent.core.decision.operator.Finding;
import io.quorate.agent.core.decision.operator.Loss;
import io.quorate.agent.core.decision.operator.NextPrimary;
import io.quorate.agent.core.decision.operator.ProblemFinder;
import io.quorate.agent.core.decision.operator.SiteProblems;
import io.quorate.agent.core.decision.operator.SlotProtection;
import io.quorate.agent.core.observation.ClusterView;
import io.quorate.agent.core.observation.NodeStatus;
import io.quorate.agent.core.observation.SeenStatus;
import io.quorate.agent.core.observation.SlotReport;
import io.quorate.agent.network.peer.NodeStatusCodec;
import io.quorate.agent.network.peer.PoolListCodec;
import io.quorate.agent.network.peer.SlotReportCodec;
import io.quorate.common.ArchiveSettings;
import io.quorate.common.status.OperationMessages;
import io.quorate.common.status.ProblemList;
import io.quorate.consensus.codec.AccessCodec;
import io.quorate.consensus.codec.DecisionCodec;
import io.quorate.consensus.codec.MemberCodec;
import io.quorate.consensus.codec.ModelCodec;
import io.quorate.consensus.codec.PolicyCodec;
import io.quorate.consensus.codec.ReleaseCodec;
import io.quorate.consensus.codec.SettingsCodec;
import io.quorate.consensus.codec.SourceCodec;
import io.quorate.consensus.codec.SyncCodec;
import io.quorate.consensus.model.AccessState;
import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.LoggedDecision;
import io.quorate.consensus.model.Member;
import io.quorate.consensus.model.NodeId;
import io.quorate.consensus.statemachine.AcknowledgementTransitions;
import io.quorate.proto.v1.ClusterHistory;
import io.quorate.proto.v1.ClusterSlot;
import io.quorate.proto.v1.ClusterStatus;
import io.quorate.proto.v1.DecisionLog;
import io.quorate.proto.v1.LossExplanation;
import io.quorate.proto.v1.LossPrediction;
import io.quorate.proto.v1.MemberStatus;
import io.quorate.proto.v1.MissingSlotCopy;
import io.quorate.proto.v1.NodeExplanation;
import io.quorate.proto.v1.NumberedDecision;
import io.quorate.proto.v1.PolicyHistory;
import io.quorate.proto.v1.Problem;
import io.quorate.proto.v1.SettingsHistory;
import io.quorate.proto.v1.StatusSource;
import java.util.Set;

/**
 * Builds the responses to status, history, event and settings requests from a view of the cluster. This class has no
 * side effects.
 */
public final class StatusAnswer {
    private final String configuredCluster;

    /**
     * Creates the response builder.
     *
     * @param configuredCluster the cluster name to report before the cluster is created
     */
    public StatusAnswer(String configuredCluster) {
        this.configuredCluster = configuredCluster;
    }

    public ClusterStatus status(ClusterView view, AnswerSource answerSource) {
        ClusterStatus.Builder status = statusWithoutProblems(view, answerSource);
        ProblemFinder.find(view, answerSource).forEach(finding -> status.addProblems(problem(finding)));
        Loss.ofEach(view).forEach(loss -> status.addLosses(prediction(loss)));
        return status.build();
    }

    /** Builds the status without searching for problems, for callers that only summarize it. */
    public ClusterStatus.Builder statusWithoutProblems(ClusterView view, AnswerSource answerSource) {
        ClusterState state = view.state();
        ClusterStatus.Builder status = ClusterStatus.newBuilder()
                .setCluster(name(state))
                .setSource(source(answerSource))
                .setAnsweredBy(answerSource.node().name())
                .setCoordinator(answerSource.leader().map(NodeId::name).orElse(""))
                .setEpoch(state.lastEpoch().number())
                .setPrimary(view.primary().map(NodeId::name).orElse(""))
                .setPause(ModelCodec.toProto(state.pause()))
                .setSettings(ModelCodec.toProto(state.activeSettings()))
                .setActivePolicy(state.policies().activeNumber())
                .setRaftTerm(answerSource.term())
                .setFormatVersion(state.formatVersion())
                .setLacksBackups(
                        new ArchiveSettings(state.postgresSettings().settings().parameters()).lacksBackups())
                .setSystemIdentifier(state.systemIdentifier().orElse(0L));
        if (state.policies().isPending()) {
            status.setPendingPolicy(PolicyCodec.toProto(state.desiredPolicy()));
        }
        state.lease().ifPresent(lease -> status.setLease(ModelCodec.toProto(lease)));
        state.sync().ifPresent(sync -> status.setSync(SyncCodec.toProto(sync)));
        view.leaseRemaining().ifPresent(left -> status.setLeaseRemainingMs(left.toMillis()));
        state.switchover().ifPresent(switchover -> status.setSwitchover(ModelCodec.toProto(switchover)));
        state.schedule().operations().forEach(operation -> status.addSchedule(ScheduleEntries.of(operation)));
        if (!state.access().equals(AccessState.EMPTY)) {
            status.setAccess(AccessCodec.toStatus(state.access()));
        }
        status.setOperations(OperationMessages.toProto(ClusterOperations.of(view)));
        SlotProtection.evaluate(view).forEach(each -> status.addSlots(slot(each)));
        ClusterPools.of(view).map(PoolListCodec::encode).ifPresent(status::setPools);
        state.standby().ifPresent(standby -> status.setStandby(SourceCodec.toProto(standby)));
        state.release().ifPresent(release -> status.setRelease(ReleaseCodec.toProto(release)));
        state.members().values().forEach(member -> status.addMembers(member(view, member)));
        return status;
    }

    public ClusterHistory history(ClusterView view, AnswerSource answerSource) {
        return promotions(view.state())
                .setCluster(name(view.state()))
                .setSource(source(answerSource))
                .build();
    }

    /** Builds the promotion history without the cluster name and the source. */
    public static ClusterHistory.Builder promotions(ClusterState state) {
        ClusterHistory.Builder history = ClusterHistory.newBuilder();
        PromotionDetails.addAll(state, history);
        state.replacements()
                .forEach(replacement ->
                        history.addReplacedEpochs(replacement.epoch().number()));
        AcknowledgementTransitions.migrated(state)
                .incomplete()
                .forEach(timeline -> history.addIncompleteTimelines(timeline.number()));
        return history;
    }

    PolicyHistory policies(ClusterView view, AnswerSource answerSource) {
        PolicyHistory.Builder answer = PolicyHistory.newBuilder()
                .setSource(source(answerSource))
                .setActive(view.state().policies().activeNumber());
        view.state().policyVersions().forEach(version -> answer.addVersions(PolicyCodec.toProto(version)));
        return answer.build();
    }

    /**
     * Returns the events that the caller has not seen yet.
     *
     * @param after the number of the last event that the caller has seen
     */
    DecisionLog decisions(ClusterView view, AnswerSource answerSource, long after) {
        DecisionLog.Builder answer =
                DecisionLog.newBuilder().setCluster(name(view.state())).setSource(source(answerSource));
        long number = view.state().decisions().firstNumber();
        for (LoggedDecision decision : view.state().decisions().latest()) {
            if (number > after) {
                answer.addDecisions(
                        NumberedDecision.newBuilder().setNumber(number).setDecision(DecisionCodec.toProto(decision)));
            }
            number++;
        }
        return answer.build();
    }

    SettingsHistory settings(ClusterView view, AnswerSource answerSource) {
        SettingsHistory.Builder answer =
                SettingsHistory.newBuilder().setCluster(name(view.state())).setSource(source(answerSource));
        view.state().settingsVersions().forEach(version -> answer.addVersions(SettingsCodec.toProto(version)));
        return answer.build();
    }

    NodeExplanation explanation(ClusterView view, AnswerSource answerSource, NodeId node) {
        NextPrimary choice = NextPrimary.of(view, node);
        return NodeExplanation.newBuilder()
                .setNode(node.name())
                .setWouldBeChosen(choice.wouldBeElected())
                .addAllReasons(choice.reasons())
                .setSource(source(answerSource))
                .build();
    }

    LossExplanation lossExplanation(ClusterView view, AnswerSource answerSource, Set<NodeId> lost) {
        LossExplanation.Builder answer = LossExplanation.newBuilder().setSource(source(answerSource));
        Loss.of(view, "", lost).map(StatusAnswer::prediction).ifPresent(answer::setPrediction);
        return answer.build();
    }

    private static LossPrediction prediction(Loss loss) {
        return LossPrediction.newBuilder()
                .setSite(loss.site())
                .addAllNodes(loss.nodes().stream().map(NodeId::name).toList())
                .setOutcome(Wording.word(loss.outcome()))
                .setAutomatic(loss.outcome().isAutomatic())
                .setMayLoseWrites(loss.mayLoseWrites())
                .setDetail(loss.detail())
                .build();
    }

    private String name(ClusterState state) {
        return state.isBootstrapped() ? state.cluster() : configuredCluster;
    }

    private static StatusSource source(AnswerSource answerSource) {
        return answerSource.isConfirmed() ? StatusSource.STATUS_SOURCE_QUORUM : StatusSource.STATUS_SOURCE_PARTIAL;
    }

    /**
     * Returns true if the node is in maintenance mode. A reachable agent must confirm this itself, because it may still
     * have to finish an operation.
     */
    private static boolean isInMaintenance(ClusterView view, NodeId node) {
        return view.state().isInMaintenance(node)
                && view.fresh(node).map(NodeStatus::isInMaintenance).orElse(true);
    }

    private static MemberStatus member(ClusterView view, Member member) {
        MemberStatus.Builder message = MemberStatus.newBuilder()
                .setMember(MemberCodec.toProto(member))
                .setReachable(view.isReachable(member.id()))
                .setLeftAsynchronous(SiteProblems.isLeftAsynchronous(view, member))
                .setUnfit(Unfitness.in(view).isLessFit(member.id())
                        || view.fresh(member.id())
                                .filter(NodeStatus::isExcluded)
                                .isPresent())
                .setInMaintenance(isInMaintenance(view, member.id()));
        view.seen(member.id())
                .ifPresent(seen -> message.setStatus(NodeStatusCodec.encode(seen.status()).toBuilder()
                                .clearPools())
                        .setAgeMs(age(seen)));
        view.lagOf(member.id()).ifPresent(message::setLagBytes);
        return message.build();
    }

    private static ClusterSlot slot(SlotProtection.Evaluation evaluation) {
        ClusterSlot.Builder message = ClusterSlot.newBuilder()
                .setName(evaluation.slot().name())
                .setDatabase(evaluation.slot().database())
                .setPlugin(evaluation.slot().plugin())
                .setCondition(SlotReportCodec.encode(evaluation.status()));
        evaluation
                .missingOn()
                .forEach((node, copy) -> message.addMissingOn(MissingSlotCopy.newBuilder()
                        .setNode(node.name())
                        .setReason(copy.detail())
                        .setNeedsRestart(copy.status() == SlotReport.Status.NEEDS_RESTART)));
        return message.build();
    }

    private static long age(SeenStatus seen) {
        return seen.age().toMillis();
    }

    private static Problem problem(Finding finding) {
        return ProblemList.problem(
                finding.node().map(NodeId::name).orElse(""),
                finding.code(),
                finding.severity(),
                finding.what(),
                finding.hint());
    }
}
