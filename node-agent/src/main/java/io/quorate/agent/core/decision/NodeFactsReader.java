package io.quorate.agent.core.decision;

import io.quorate.agent.core.decision.NodeFacts.Guard;
import io.quorate.agent.core.decision.NodeFacts.Identity;
import io.quorate.agent.core.decision.NodeFacts.Receiver;
import io.quorate.agent.core.decision.NodeFacts.Renewal;
import io.quorate.agent.core.decision.NodeFacts.Server;
import io.quorate.agent.core.decision.NodeFacts.Standing;
import io.quorate.agent.core.decision.NodeFacts.Work;
import io.quorate.agent.core.decision.sync.SyncWork;
import io.quorate.agent.core.observation.DataDirectory;
import io.quorate.agent.core.observation.GuardView;
import io.quorate.agent.core.observation.NodeView;
import io.quorate.agent.core.observation.ServerObservation;
import io.quorate.agent.core.observation.ServerProcess;
import io.quorate.agent.core.observation.ServerRequest;
import io.quorate.consensus.model.NodeId;
import io.quorate.consensus.model.Promotion;
import java.time.Duration;
import java.util.Optional;

/** Reduces a node's view to the facts that its rules depend on. */
public final class NodeFactsReader {
    /** A server that has not responded, or has not completed a write to its disk, for this long is considered hung. */
    public static final Duration MAX_SILENCE = Duration.ofSeconds(5);

    /**
     * Backends whose postmaster has died exit by themselves within this time, unless they are executing a statement.
     * Those would run until the statement finishes, and no other node can take over before they have exited.
     */
    static final Duration MAX_ORPHAN_LIFETIME = Duration.ofMillis(50);

    /**
     * The lease holder's server is considered hung if it is still starting after this time outside of an operation,
     * because no other node can take over while it holds the lease. Crash recovery from a recent checkpoint takes
     * seconds, or at worst tens of seconds. A server that needs longer is started once more in an operation with a
     * deadline of several minutes, and if that fails, the lease is released. A standby has no such limit, because
     * nothing waits for it.
     */
    public static final Duration MAX_START_TIME = Duration.ofMinutes(1);

    /**
     * If a standby has neither streamed from a running primary nor made progress for this long, it queries the primary
     * for the reason.
     */
    public static final Duration MAX_TIME_WITHOUT_STREAMING = Duration.ofSeconds(10);

    /**
     * The shorter delay for a standby that requires TLS from a primary that no longer offers it. The query corrects the
     * standby's configuration.
     */
    static final Duration MAX_TIME_WITHOUT_TLS = Duration.ofSeconds(1);

    private NodeFactsReader() {}

    /**
     * Returns the facts for the given view.
     *
     * @param sync the pending changes to the synchronous standbys, if this node is primary
     */
    public static NodeFacts read(NodeView view, SyncWork sync) {
        Standing standing = standing(view);
        Optional<Promotion> primary = view.state().followed();
        return new NodeFacts(
                standing,
                server(view, standing),
                guard(view),
                renewal(view),
                work(view),
                identity(view),
                receiver(view, primary),
                LineageEvaluation.read(view),
                SpareStandbys.holdBackRestart(view)
                        ? ServerRequest.NONE
                        : view.memory().request(),
                Fact.read(view, sync));
    }

    private static Standing standing(NodeView view) {
        if (!view.isCaughtUp()) {
            // A guard is suspended only while this node holds the lease in a paused cluster, and it is armed again
            // before a resume can complete.
            boolean isHeld = view.lease().isSafe() || view.guard() == GuardView.PAUSED;
            return isHeld ? Standing.NOT_TOLD_SAFE : Standing.NOT_TOLD;
        }
        if (!view.state().isBootstrapped()) {
            return Standing.NOT_FOUNDED;
        }
        if (!view.state().members().containsKey(view.self())) {
            return Standing.NO_MEMBER;
        }
        if (view.state().lease().isEmpty()) {
            // The source takes the place of the lease holder, but a stop of the cluster does not wait for it.
            return view.state().isFollowing() && !view.state().pause().isStopped() ? Standing.OTHERS : Standing.VACANT;
        }
        if (!view.state().lease().get().holder().equals(view.self())) {
            return Standing.OTHERS;
        }
        return switch (view.state().leasePause()) {
            case PAUSED -> Standing.MINE_PAUSED;
            case RESUMING -> resuming(view);
            case RUNNING -> ownStanding(view);
        };
    }

    /**
     * Returns the lease state while the cluster is resuming. If this node has a deadline, that deadline applies,
     * because the renewal that completes the resume may have been applied without this node's knowledge.
     */
    private static Standing resuming(NodeView view) {
        boolean hasPassed = view.lease().hasDeadline() && !view.lease().isSafe();
        return hasPassed ? Standing.MINE_PASSED : Standing.MINE_RESUMING;
    }

    private static Standing ownStanding(NodeView view) {
        if (view.lease().isSafe()) {
            return Standing.MINE_SAFE;
        }
        return view.lease().hasDeadline() ? Standing.MINE_PASSED : Standing.MINE_NEW;
    }

    private static Server server(NodeView view, Standing standing) {
        ServerObservation seen = view.server();
        if (!standing.isMine() && isRecoveringFromRewind(view)) {
            return Server.UNFINISHED;
        }
        if (seen.awaitsVolume()) {
            return Server.NO_VOLUME;
        }
        boolean isMissing = seen.dataDirectory() != DataDirectory.PRESENT;
        return switch (seen.process()) {
            case DOWN -> isMissing ? withoutData(seen.dataDirectory()) : Server.DOWN;
            case STARTING -> standing.isMine() && startsForTooLong(view) ? Server.HUNG : Server.STARTING;
            case IN_RECOVERY -> seen.position().isPresent() ? Server.STANDBY : hungOr(Server.SILENT, view);
            case PRIMARY -> seen.writesHang() ? hungOr(Server.STALLED, view) : Server.PRIMARY;
            case UNRESPONSIVE -> outlivesItsPostmaster(view) ? Server.HUNG : hungOr(Server.SILENT, view);
            case DISPLACED -> Server.DISPLACED;
            case FOREIGN -> Server.FOREIGN;
            // Clients are waiting for this standby's promise or promotion. A restart disconnects the readers that keep
            // it busy.
            case SLOW_STANDBY ->
                standing == Standing.VACANT || standing.isMine()
                        ? hungOr(Server.SLOW_STANDBY, view)
                        : Server.SLOW_STANDBY;
            case SLOW_PRIMARY -> seen.writesHang() ? hungOr(Server.STALLED, view) : Server.SLOW_PRIMARY;
            case REFUSING -> Server.REFUSING;
            case REFUSING_PRIMARY -> seen.writesHang() ? hungOr(Server.STALLED, view) : Server.REFUSING_PRIMARY;
        };
    }

    /**
     * Returns true if the server is still running the recovery of an interrupted rewind, which a killed agent may have
     * left behind. Only resuming the rewind supervises and finishes that recovery.
     */
    static boolean isRecoveringFromRewind(NodeView view) {
        ServerObservation seen = view.server();
        boolean isRecovering = seen.process() == ServerProcess.STARTING || seen.process() == ServerProcess.IN_RECOVERY;
        return view.memory().canResumeRewind()
                && seen.dataDirectory() == DataDirectory.UNFINISHED
                && seen.isFenceRaised()
                && isRecovering;
    }

    private static Server withoutData(DataDirectory directory) {
        return directory == DataDirectory.EMPTY ? Server.NO_DATA : Server.UNFINISHED;
    }

    private static boolean outlivesItsPostmaster(NodeView view) {
        return view.memory()
                .orphaned()
                .filter(time -> time.compareTo(MAX_ORPHAN_LIFETIME) > 0)
                .isPresent();
    }

    private static boolean startsForTooLong(NodeView view) {
        return view.memory().starting().compareTo(MAX_START_TIME) > 0;
    }

    private static Server hungOr(Server forNow, NodeView view) {
        return view.memory().silence().compareTo(MAX_SILENCE) > 0 ? Server.HUNG : forNow;
    }

    private static Guard guard(NodeView view) {
        return switch (view.guard()) {
            case DEAD -> Guard.DEAD;
            case IDLE -> Guard.IDLE;
            case ARMED -> Guard.ARMED;
            case PAUSED -> Guard.PAUSED;
        };
    }

    private static Renewal renewal(NodeView view) {
        return switch (view.renewal()) {
            case NOT_DUE -> Renewal.NOT_DUE;
            case DUE -> Renewal.DUE;
            case IN_FLIGHT -> Renewal.IN_FLIGHT;
        };
    }

    private static Work work(NodeView view) {
        if (view.memory().operation().isPresent()) {
            return view.memory().isNonDisruptive() ? Work.TENDING : Work.BUSY;
        }
        return view.memory().isBackingOff() ? Work.BACKING_OFF : Work.IDLE;
    }

    private static Identity identity(NodeView view) {
        Optional<Long> recorded = view.state().systemIdentifier();
        if (recorded.isEmpty()) {
            return Identity.NONE_RECORDED;
        }
        Optional<Long> local = view.server().systemIdentifier();
        if (local.isEmpty() || local.equals(recorded)) {
            return Identity.SAME;
        }
        return view.state().previousSystemIdentifiers().contains(local.get()) ? Identity.FORMER : Identity.FOREIGN;
    }

    private static Receiver receiver(NodeView view, Optional<Promotion> primary) {
        if (view.server().receiver().isStopped()) {
            return Receiver.CUT;
        }
        // The epoch must match too. With the application name of an older epoch, the standby would stream but never
        // count as synchronous.
        Optional<NodeId> current = view.server().receiver().upstream();
        Optional<NodeId> holder = primary.map(Promotion::holder);
        boolean isPermittedUpstream = current.equals(holder) || current.equals(configuredUpstream(view));
        boolean isCurrentEpoch =
                primary.map(Promotion::epoch).equals(Optional.of(view.server().epoch()));
        if (current.isEmpty() || !isPermittedUpstream || !isCurrentEpoch) {
            return Receiver.ELSEWHERE;
        }
        return current.equals(Cascade.receiverTarget(view).or(() -> holder)) ? Receiver.AT_PRIMARY : Receiver.MUST_MOVE;
    }

    private static Optional<NodeId> configuredUpstream(NodeView view) {
        return view.state().layout().placementOf(view.self()).upstream();
    }
}
