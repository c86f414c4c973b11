package io.quorate.agent.core.loop;

import io.quorate.agent.core.decision.LastCopy;
import io.quorate.agent.core.decision.LostWal;
import io.quorate.agent.core.events.DiscardReporter;
import io.quorate.agent.core.events.LostWalEvents;
import io.quorate.agent.core.observation.NodeState;
import io.quorate.agent.core.observation.NodeStatus;
import io.quorate.agent.core.observation.NodeView;
import io.quorate.agent.core.server.PostgresServer;
import io.quorate.consensus.command.RecordKeptWal;
import io.quorate.consensus.log.Proposals;
import io.quorate.consensus.model.Acknowledgements;
import io.quorate.consensus.model.Promotion;
import io.quorate.consensus.model.Timeline;
import java.time.Duration;
import java.util.Optional;

/** Records in the Raft log whether this node keeps commits that the cluster has lost or discarded. Confined to the loop thread. */
final class KeptWalRecorder {
    private static final Duration RETRY = Duration.ofSeconds(2);

    private final Proposals proposals;
    private final LostWalEvents events;
    private final PostgresServer server;
    private final DiscardReporter discards;
    private final Stopwatch sinceProposed;

    KeptWalRecorder(NodeParts parts) {
        proposals = parts.proposals();
        events = new LostWalEvents(parts.journal());
        server = parts.server();
        discards = new DiscardReporter(parts.self(), parts.journal());
        sinceProposed = new Stopwatch(parts.nanoTime());
    }

    void update(NodeView view, NodeStatus status) {
        if (view.isCaughtUp()) {
            server.rejoinSteps().ifPresent(steps -> discards.update(view.state(), steps.retainedCommits()));
        }
        if (status.isRewindRefused()) {
            Optional<Timeline> incomplete = LastCopy.kept(view)
                    .flatMap(own -> own.incompleteTimeline(view.state()))
                    .or(() -> LostWal.lossyPromotion(view).map(Promotion::timeline));
            events.update(view.state(), incomplete);
            record(view, new RecordKeptWal(view.self(), true, incomplete));
        } else if (view.state().acknowledgements().keptBy().contains(view.self())
                && (status.state() == NodeState.STREAMING || status.acceptsWrites())) {
            record(view, new RecordKeptWal(view.self(), false, Optional.empty()));
        }
    }

    /** Proposes the command until the state shows it, so its outcome need not be awaited. */
    private void record(NodeView view, RecordKeptWal command) {
        Acknowledgements known = view.state().acknowledgements();
        if (view.isCaughtUp()
                && view.state().formatVersion() >= command.formatVersion()
                && !command.appliedTo(known).equals(known)
                && (!sinceProposed.isRunning() || sinceProposed.elapsed().compareTo(RETRY) > 0)) {
            sinceProposed.restart();
            var _ = proposals.propose(command, RETRY);
        }
    }
}
