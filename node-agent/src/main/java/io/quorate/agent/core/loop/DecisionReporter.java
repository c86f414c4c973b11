package io.quorate.agent.core.loop;

import io.quorate.agent.core.decision.Fact;
import io.quorate.agent.core.decision.NodeAction;
import io.quorate.agent.core.decision.NodeDecision;
import io.quorate.agent.core.decision.NodeFacts;
import io.quorate.agent.core.decision.NodeFactsText;
import io.quorate.agent.core.events.Journal;
import io.quorate.agent.core.events.Note;
import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.Epoch;
import io.quorate.consensus.model.NodeId;
import java.util.List;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reports the decisions of the node's rule table. A new decision is written to the agent log, and also to the event log
 * if it matters to operators. Confined to the loop thread.
 */
final class DecisionReporter {
    private static final Logger LOG = LoggerFactory.getLogger(AgentLoop.class);

    private final NodeId self;
    private final Journal journal;
    private String lastRule = "";
    private Optional<Note> lastNote = Optional.empty();

    DecisionReporter(NodeId self, Journal journal) {
        this.self = self;
        this.journal = journal;
    }

    void report(ClusterState state, NodeFacts facts, NodeDecision decision) {
        boolean isRoutine = switch (decision.action()) {
            case WAIT, RENEW, KEEP_SLOTS, ASK_UPSTREAM -> true;
            // Killed processes that still wait for a slow disk look like a hung server, which is not why it was killed.
            case KILL_SERVER -> facts.is(Fact.GIVING_WAY);
            default -> false;
        };
        String ruleId = isRoutine ? lastRule : decision.ruleId();
        if (!isRoutine && !ruleId.equals(lastRule)) {
            Epoch epoch = state.lastEpoch();
            LOG.atInfo()
                    .addKeyValue("node", self)
                    .addKeyValue("epoch", epoch)
                    .addKeyValue("rule", decision.ruleId())
                    .addKeyValue("action", decision.action())
                    .log(decision.sentence());
            List<String> reasons = NodeFactsText.facts(facts, state.isFollowing());
            note(Note.ofRule(epoch, decision.ruleId(), decision.sentence(), reasons), decision);
        }
        lastRule = decision.action() == NodeAction.WAIT ? "" : ruleId;
    }

    /** Records the event only once if the same action is retried repeatedly. */
    private void note(Note note, NodeDecision decision) {
        boolean isNew = lastNote.filter(note::equals).isEmpty();
        if (isNew && belongsInEventLog(decision.action())) {
            lastNote = Optional.of(note);
            journal.note(note);
        }
    }

    /** Returns true if the action changes the role of this node, or whether clients can write on it. */
    private static boolean belongsInEventLog(NodeAction action) {
        return switch (action) {
            case FENCE_AND_EXIT,
                    KILL_SERVER,
                    RELEASE,
                    INITIALISE,
                    START_FENCED,
                    START_AS_PRIMARY,
                    RESTORE_FENCE,
                    PROMOTE,
                    HAND_OVER,
                    STOP,
                    SHUT_DOWN,
                    GIVE_BACK,
                    RESTART,
                    STOP_FOR_REPAIR,
                    ADMIT_CLIENTS,
                    REFUSE_CLIENTS,
                    CLOSE_PORT,
                    REOPEN_PORT,
                    FOLLOW,
                    REWIND,
                    CLONE,
                    RESTORE -> true;
            case WAIT,
                    ENSURE_GUARD,
                    GUARD_NO_LEASE,
                    DISMISS_GUARD,
                    GUARD_PAUSED,
                    RENEW,
                    RENEW_TO_RESUME,
                    CUT_RECEIVER,
                    KEEP_SYNC,
                    RELOAD,
                    KEEP_SLOTS,
                    ASK_UPSTREAM -> false;
        };
    }
}
