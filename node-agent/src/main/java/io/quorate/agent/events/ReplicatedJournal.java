package io.quorate.agent.events;

import io.quorate.agent.os.DaemonThreads;
import io.quorate.consensus.command.ClusterCommand.RecordDecisions;
import io.quorate.consensus.command.DecisionBatch;
import io.quorate.consensus.log.ClusterLog;
import io.quorate.consensus.log.ProposalOutcome;
import io.quorate.consensus.log.Proposals;
import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.DecisionLog;
import io.quorate.consensus.model.LoggedDecision;
import io.quorate.consensus.model.NodeId;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.ExecutionException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Takes notes to the cluster's log of decisions, in their order, on the thread {@code journal}. While nobody can be reached they wait, at
 * most {@link #LONGEST_QUEUE} of them: the oldest ones give way.
 */
public final class ReplicatedJournal implements Journal, AutoCloseable {
    static final int LONGEST_QUEUE = 200;

    private static final Logger LOG = LoggerFactory.getLogger(ReplicatedJournal.class);
    private static final Duration PROPOSAL_DEADLINE = Duration.ofSeconds(5);
    private static final Duration PAUSE = Duration.ofMillis(500);
    private static final Duration GATHERING = Duration.ofMillis(100);
    private static final Duration LONGEST_GATHERING = Duration.ofSeconds(1);
    private static final Duration LONGEST_END = Duration.ofSeconds(1);

    private final NodeId self;
    private final ClusterLog log;
    private final Proposals proposals;
    private final InstantSource wallClock;
    private final Deque<LoggedDecision> waiting = new ArrayDeque<>();
    private final Thread thread = DaemonThreads.create("journal", this::run);
    private boolean isClosing;
    private long dropped;

    private ReplicatedJournal(NodeId self, ClusterLog log, Proposals proposals, InstantSource wallClock) {
        this.self = self;
        this.log = log;
        this.proposals = proposals;
        this.wallClock = wallClock;
    }

    /** @param wallClock for people: when something was decided */
    public static ReplicatedJournal start(NodeId self, ClusterLog log, Proposals proposals, InstantSource wallClock) {
        ReplicatedJournal journal = new ReplicatedJournal(self, log, proposals, wallClock);
        journal.thread.start();
        return journal;
    }

    @Override
    public synchronized void note(Note note) {
        if (waiting.size() == LONGEST_QUEUE) {
            waiting.removeFirst();
            dropped++;
        }
        waiting.addLast(new LoggedDecision(
                self,
                note.epoch(),
                shortened(note.rule()),
                shortened(note.what().isEmpty() ? "?" : note.what()),
                note.facts().stream()
                        .limit(LoggedDecision.MOST_FACTS)
                        .map(ReplicatedJournal::shortened)
                        .toList(),
                shortened(note.requestedBy()),
                wallClock.millis()));
        notifyAll();
    }

    private static String shortened(String text) {
        return text.length() <= LoggedDecision.LONGEST_TEXT
                ? text
                : text.substring(0, LoggedDecision.LONGEST_TEXT - 1) + "…";
    }

    private void run() {
        try {
            while (awaitNotes()) {
                giveWay();
                forgetRecorded();
                List<LoggedDecision> next = next();
                if (next.isEmpty() || record(next)) {
                    recorded(next);
                } else {
                    rest();
                }
            }
        } catch (InterruptedException closed) {
            Thread.currentThread().interrupt();
        }
    }

    /** False when there will be none. */
    private synchronized boolean awaitNotes() throws InterruptedException {
        while (waiting.isEmpty() && !isClosing) {
            wait();
        }
        return !waiting.isEmpty();
    }

    /** While the primary changes, clients wait for every command in the log: notes come after those, and together. */
    private synchronized void giveWay() throws InterruptedException {
        long begin = System.nanoTime();
        boolean waits = !isClosing;
        while (waits) {
            wait(GATHERING.toMillis());
            ClusterState state = log.applied().state();
            waits = !isClosing
                    && (state.lease().isEmpty()
                            || state.established().isEmpty()
                            || state.switchover().isPresent())
                    && System.nanoTime() - begin < LONGEST_GATHERING.toNanos();
        }
    }

    private synchronized List<LoggedDecision> next() {
        return DecisionBatch.fitting(waiting);
    }

    /** A proposal whose outcome got lost may have been applied. */
    private synchronized void forgetRecorded() {
        waiting.removeAll(log.applied().state().decisions().latest());
    }

    /** A command that was sent before, and comes late, names a number that has been taken by then, and is refused. */
    private boolean record(List<LoggedDecision> decisions) throws InterruptedException {
        DecisionLog known = log.applied().state().decisions();
        if (!log.applied().state().isFounded()) {
            return false;
        }
        try {
            ProposalOutcome outcome = proposals
                    .propose(new RecordDecisions(known.count(), decisions), PROPOSAL_DEADLINE)
                    .get();
            return outcome.isApplied();
        } catch (ExecutionException bug) {
            LOG.atError().setCause(bug).addKeyValue("node", self).log("what was decided could not be recorded");
            return false;
        }
    }

    private synchronized void recorded(List<LoggedDecision> decisions) {
        waiting.removeAll(decisions);
        if (dropped > 0) {
            LOG.atWarn()
                    .addKeyValue("node", self)
                    .addKeyValue("count", dropped)
                    .log("decisions were not recorded: too many had to wait; this log has them");
            dropped = 0;
        }
    }

    /** When it is closed meanwhile, one more attempt is made at once. */
    private synchronized void rest() throws InterruptedException {
        if (isClosing) {
            throw new InterruptedException("closed");
        }
        long begin = System.nanoTime();
        for (Duration left = PAUSE; left.toMillis() > 0 && !isClosing; ) {
            wait(left.toMillis());
            left = PAUSE.minusNanos(System.nanoTime() - begin);
        }
    }

    /** What waits is still recorded, if that goes through at once; waits at most 1 s. */
    @Override
    public void close() {
        synchronized (this) {
            isClosing = true;
            notifyAll();
        }
        try {
            thread.join(LONGEST_END.toMillis());
        } catch (InterruptedException hurried) {
            Thread.currentThread().interrupt();
        }
        thread.interrupt();
    }
}
