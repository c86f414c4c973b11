package io.quorate.agent.peer;

import io.quorate.agent.decision.FormatPlan;
import io.quorate.agent.events.Journal;
import io.quorate.agent.events.Note;
import io.quorate.agent.os.PeriodicTask;
import io.quorate.common.EventCode;
import io.quorate.consensus.command.ClusterCommand.UseFormat;
import io.quorate.consensus.log.ClusterLog;
import io.quorate.consensus.log.LogStorage;
import io.quorate.consensus.log.ProposalOutcome;
import io.quorate.consensus.model.ClusterState;
import java.time.Duration;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Does what {@link FormatPlan} says, on the thread {@code format}: for this node's own log, and as the coordinator for the cluster. */
public final class FormatKeeper implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(FormatKeeper.class);
    private static final Duration INTERVAL = Duration.ofSeconds(2);
    private static final Duration PROPOSAL_DEADLINE = Duration.ofSeconds(2);

    private final ClusterLog log;
    private final LogStorage storage;
    private final StatusBoard board;
    private final Journal journal;
    private final PeriodicTask task = PeriodicTask.of("format", this::look, FormatKeeper::logFailure);

    FormatKeeper(ClusterLog log, LogStorage storage, StatusBoard board, Journal journal) {
        this.log = log;
        this.storage = storage;
        this.board = board;
        this.journal = journal;
    }

    public static FormatKeeper start(ClusterLog log, LogStorage storage, StatusBoard board, Journal journal) {
        FormatKeeper keeper = new FormatKeeper(log, storage, board, journal);
        keeper.task.start(INTERVAL, INTERVAL);
        return keeper;
    }

    private static void logFailure(Exception e) {
        LOG.atError().setCause(e).log("the log's format could not be looked after; the next attempt follows");
    }

    void look() {
        ClusterState state = log.applied().state();
        if (!state.isFounded()) {
            return;
        }
        FormatPlan plan = FormatPlan.of(state, board.all());
        if (plan.storable() > storage.format()) {
            storage.storeInFormat(plan.storable());
        }
        if (plan.usable() > state.formatVersion() && log.leadership().isSelfReady() && !doesAStrangerVote(state)) {
            UseFormat next = new UseFormat(plan.usable());
            var unused = log.propose(next, PROPOSAL_DEADLINE).thenAccept(outcome -> tell(state, next, outcome));
        }
    }

    /** Who was taken out of the cluster votes until the others have let it go, may lead, and nobody asks what its agent knows. */
    private boolean doesAStrangerVote(ClusterState state) {
        return state.departed().stream()
                .filter(left -> state.members().values().stream()
                        .noneMatch(member ->
                                member.id().equals(left.id()) && member.raftIncarnation() == left.raftIncarnation()))
                .anyMatch(log::isVoter);
    }

    /** What was not applied is proposed again. */
    private void tell(ClusterState state, UseFormat next, ProposalOutcome outcome) {
        if (outcome instanceof ProposalOutcome.Applied) {
            journal.note(Note.of(
                    state.lastEpoch(),
                    EventCode.LOG_FORMAT_UPGRADED,
                    "every member knows format " + next.version()
                            + " of the log: the cluster uses it, and older agents cannot take part any more"));
        } else {
            LOG.atInfo().addKeyValue("command", next).log("the log's next format is not used yet: {}", outcome);
        }
    }

    @Override
    public void close() {
        task.close();
    }
}
