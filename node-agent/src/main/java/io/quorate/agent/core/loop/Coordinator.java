package io.quorate.agent.core.loop;

import io.quorate.agent.core.decision.ClusterAction;
import io.quorate.agent.core.decision.ClusterDecision;
import io.quorate.agent.core.decision.ClusterFactsText;
import io.quorate.agent.core.decision.ClusterRules;
import io.quorate.agent.core.events.Journal;
import io.quorate.agent.core.events.Note;
import io.quorate.agent.core.observation.ClusterView;
import io.quorate.agent.core.observation.CoordinatorView;
import io.quorate.agent.core.observation.DetectorResult;
import io.quorate.agent.core.observation.SeenStatus;
import io.quorate.agent.core.observation.SwitchoverActivity;
import io.quorate.consensus.command.ClusterCommand;
import io.quorate.consensus.command.ClusterCommand.FoundCluster;
import io.quorate.consensus.log.AppliedState;
import io.quorate.consensus.log.ClusterLog;
import io.quorate.consensus.log.Leadership;
import io.quorate.consensus.log.ProposalOutcome;
import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.NodeId;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/**
 * The coordinator's part of the control loop. It maintains the timers, evaluates the cluster rule table, and proposes
 * commands. The timers of the lease and of the election restart when this node becomes the Raft leader, so the observations of an earlier coordinator
 * are never used. Confined to the loop thread.
 */
public final class Coordinator {
    private static final Logger LOG = LoggerFactory.getLogger(Coordinator.class);
    private static final Duration PROPOSAL_DEADLINE = Duration.ofSeconds(2);
    private static final Duration BETWEEN_PROPOSALS = Duration.ofMillis(200);
    /** The rules that wait because no node is eligible, rather than for an expected event. */
    private static final Set<String> REFUSING = Set.of("C06", "C09");

    /** The rule that only waits in a situation where eager failover would act. */
    private static final String EAGER_FAILOVER_TRIAL_RULE = "C15";

    private final NodeId self;
    private final ClusterCommand bootstrapCommand;
    private final boolean isEagerFailoverConfigured;
    private final ClusterLog log;
    private final Journal journal;
    private final LoopExecutor wake;
    private final Stopwatch leading;
    private final Stopwatch sinceLastRenewal;
    private final Stopwatch withoutHolder;
    private final Stopwatch switchover;
    private final Stopwatch sinceTransfer;
    private final Stopwatch sinceFailedProposal;
    private long seenTerm = -1;
    private long seenEpoch = -1;
    private long seenRenewals = -1;
    private long seenSwitchover;
    private Optional<String> seenActivity = Optional.empty();
    private boolean isProposing;
    private String lastLogged = "";

    Coordinator(
            NodeId self,
            ClusterCommand bootstrapCommand,
            ClusterLog log,
            Journal journal,
            LoopExecutor wake,
            LongSupplier nanoTime) {
        this.self = self;
        this.isEagerFailoverConfigured = bootstrapCommand instanceof FoundCluster first
                && first.settings().eagerFailover();
        // The first Raft log format does not have this setting, so rule C12 records it later.
        this.bootstrapCommand = bootstrapCommand instanceof FoundCluster first
                ? new FoundCluster(
                        first.cluster(), first.members(), first.settings().withEagerFailover(false), first.source())
                : bootstrapCommand;
        this.log = log;
        this.journal = journal;
        this.wake = wake;
        leading = new Stopwatch(nanoTime);
        sinceLastRenewal = new Stopwatch(nanoTime);
        withoutHolder = new Stopwatch(nanoTime);
        switchover = new Stopwatch(nanoTime);
        sinceTransfer = new Stopwatch(nanoTime);
        sinceFailedProposal = new Stopwatch(nanoTime);
    }

    void update(AppliedState applied, Map<NodeId, SeenStatus> statuses, DetectorResult detection) {
        Leadership leadership = log.leadership();
        if (!leadership.isSelfReady()) {
            leading.stop();
            return;
        }
        if (!leading.isRunning() || leadership.term() != seenTerm) {
            onBecameLeader(leadership.term());
        }
        updateTimers(applied.state());
        noticeProgress(new ClusterView(applied.state(), statuses, SeenStatus.FRESH));
        boolean isBackingOff =
                sinceFailedProposal.isRunning() && sinceFailedProposal.elapsed().compareTo(BETWEEN_PROPOSALS) < 0;
        if (isProposing || isBackingOff) {
            return;
        }
        if (!applied.state().isBootstrapped()) {
            propose("C00", bootstrapCommand, note(applied.state(), "C00", bootstrapCommand, List.of()));
            return;
        }
        CoordinatorView view = view(applied.state(), statuses, detection);
        ClusterDecision decision = ClusterRules.decide(view);
        logDecision(view, decision);
        decision.action().accept(new ActionExecutor(view, decision.ruleId())).run();
    }

    private void onBecameLeader(long term) {
        seenTerm = term;
        seenEpoch = -1;
        seenRenewals = -1;
        leading.restart();
        sinceLastRenewal.restart();
        withoutHolder.stop();
        switchover.stop();
        sinceTransfer.restart();
        LOG.atInfo().addKeyValue("node", self).addKeyValue("term", term).log("this node is now the coordinator");
    }

    /**
     * Updates the timers from the cluster state. A lease or renewal is timed from when this node saw it, which is never
     * before it was sent.
     */
    private void updateTimers(ClusterState state) {
        long epoch = state.lease().map(lease -> lease.epoch().number()).orElse(-1L);
        long renewals = state.lease().map(lease -> lease.renewals()).orElse(-1L);
        if (epoch != seenEpoch || renewals != seenRenewals || state.isLeasePaused()) {
            seenEpoch = epoch;
            seenRenewals = renewals;
            sinceLastRenewal.restart();
        }
        withoutHolder.track(state.isBootstrapped() && state.lease().isEmpty() && !state.isLeasePaused());
        long pending = state.switchover().map(asked -> asked.id()).orElse(0L);
        if (pending != seenSwitchover) {
            seenSwitchover = pending;
            switchover.stop();
        }
        // In a pause, only the pending switchover allows an election, so it must outlast the vacancy.
        switchover.track(pending != 0
                && !(state.pause().blocksLeaseChanges() && state.lease().isEmpty()));
    }

    /** Restarts the time of a pending switchover whenever the lease holder reports progress. */
    private void noticeProgress(ClusterView cluster) {
        Optional<String> activity = SwitchoverActivity.of(cluster);
        if (switchover.isRunning() && activity.isPresent() && !activity.equals(seenActivity)) {
            seenActivity = activity;
            switchover.restart();
        }
    }

    private CoordinatorView view(ClusterState state, Map<NodeId, SeenStatus> statuses, DetectorResult detection) {
        return new CoordinatorView(
                self,
                new ClusterView(state, statuses, SeenStatus.FRESH),
                leading.elapsed(),
                sinceLastRenewal.elapsed(),
                withoutHolder.elapsed(),
                switchover.elapsed(),
                sinceTransfer.elapsed(),
                detection,
                isEagerFailoverConfigured);
    }

    /** Logs the decision if it differs from the previous one. */
    private void logDecision(CoordinatorView view, ClusterDecision decision) {
        String text = decision.action().accept(new ActionDescriber());
        if (text.equals(lastLogged)) {
            return;
        }
        lastLogged = text;
        Level level = "C99".equals(decision.ruleId()) ? Level.DEBUG : Level.INFO;
        LOG.atLevel(level)
                .addKeyValue("node", self)
                .addKeyValue("epoch", view.state().lastEpoch())
                .addKeyValue("rule", decision.ruleId())
                .addKeyValue("action", text)
                .log(decision.sentence());
        boolean isRefusal = decision.action() instanceof ClusterAction.Wait && REFUSING.contains(decision.ruleId());
        if (isRefusal) {
            journal.note(Note.ofRule(
                    view.state().lastEpoch(),
                    decision.ruleId(),
                    "did not grant the lease: " + text,
                    ClusterFactsText.facts(view)));
        } else if (EAGER_FAILOVER_TRIAL_RULE.equals(decision.ruleId())) {
            journal.note(Note.ofRule(
                    view.state().lastEpoch(), EAGER_FAILOVER_TRIAL_RULE, text, ClusterFactsText.facts(view)));
        }
    }

    private static Note note(ClusterState state, String ruleId, ClusterCommand command, List<String> facts) {
        return new Note(
                state.lastEpoch(),
                ruleId,
                ClusterFactsText.describe(state, command),
                facts,
                ClusterFactsText.requestedBy(state, command));
    }

    /**
     * Proposes a command to the Raft log.
     *
     * @param note the event to record once the command has been applied
     */
    private void propose(String ruleId, ClusterCommand command, Note note) {
        isProposing = true;
        wake.onCompletion(log.propose(command, PROPOSAL_DEADLINE), outcome -> {
            if (outcome.isApplied()) {
                journal.note(note);
            }
            onProposalOutcome(ruleId, command, outcome);
        });
    }

    private void onProposalOutcome(String ruleId, ClusterCommand command, ProposalOutcome outcome) {
        isProposing = false;
        if (outcome.isApplied()) {
            sinceFailedProposal.stop();
            return;
        }
        sinceFailedProposal.restart();
        LOG.atInfo()
                .addKeyValue("node", self)
                .addKeyValue("rule", ruleId)
                .addKeyValue("command", command)
                .addKeyValue("outcome", outcome)
                .log("a Raft proposal was not applied; the next iteration will decide again");
    }

    private void transfer(NodeId to) {
        sinceTransfer.restart();
        wake.onCompletion(
                log.transferLeadership(to, PROPOSAL_DEADLINE),
                isDone -> LOG.atInfo()
                        .addKeyValue("node", self)
                        .addKeyValue("to", to)
                        .addKeyValue("done", isDone)
                        .log("attempted to transfer Raft leadership"));
    }

    /** Describes an action for the agent log. */
    private static final class ActionDescriber implements ClusterAction.Handler<String> {
        @Override
        public String await(ClusterAction.Wait action) {
            return action.reason();
        }

        @Override
        public String propose(ClusterAction.Propose action) {
            return action.command().toString();
        }

        @Override
        public String transferLeadership(ClusterAction.TransferLeadership action) {
            return "transfer leadership to " + action.to();
        }

        @Override
        public String stepDown() {
            return "step down";
        }
    }

    /** Maps each action to the task that carries it out. */
    private final class ActionExecutor implements ClusterAction.Handler<Runnable> {
        private final CoordinatorView view;
        private final String ruleId;

        ActionExecutor(CoordinatorView view, String ruleId) {
            this.view = view;
            this.ruleId = ruleId;
        }

        @Override
        public Runnable await(ClusterAction.Wait action) {
            return () -> {};
        }

        @Override
        public Runnable propose(ClusterAction.Propose action) {
            Note note = note(view.state(), ruleId, action.command(), ClusterFactsText.facts(view));
            return () -> Coordinator.this.propose(ruleId, action.command(), note);
        }

        @Override
        public Runnable transferLeadership(ClusterAction.TransferLeadership action) {
            return () -> transfer(action.to());
        }

        @Override
        public Runnable stepDown() {
            return () -> {
                sinceTransfer.restart();
                log.stepDown();
            };
        }
    }
}
