package io.quorate.agent.decision;

import io.quorate.agent.decision.NodeFacts.Guard;
import io.quorate.agent.decision.NodeFacts.Identity;
import io.quorate.agent.decision.NodeFacts.Receiver;
import io.quorate.agent.decision.NodeFacts.Renewal;
import io.quorate.agent.decision.NodeFacts.Server;
import io.quorate.agent.decision.NodeFacts.Standing;
import io.quorate.agent.decision.NodeFacts.Work;
import io.quorate.agent.decision.sync.SyncWork;
import io.quorate.agent.observation.DataDirectory;
import io.quorate.agent.observation.GuardView;
import io.quorate.agent.observation.NodeView;
import io.quorate.agent.observation.ServerObservation;
import io.quorate.agent.observation.ServerProcess;
import io.quorate.consensus.model.Promotion;
import java.time.Duration;
import java.util.Optional;

/** Reduces what a node sees to the facts that its rules depend on. */
public final class NodeFactsReader {
    /** A server that has not answered, or has not got a write onto its disk, for this long counts as hung. */
    public static final Duration LONGEST_SILENCE = Duration.ofSeconds(5);

    /**
     * Processes whose postmaster has gone end by themselves within this time, unless they are in the midst of a statement. Those would go on for as
     * long as that takes, and nobody can take over before they have ended.
     */
    static final Duration LONGEST_ORPHANS = Duration.ofMillis(50);

    /**
     * A holder's server that is still on its way up after this time, outside of an operation, counts as hung: while it holds the
     * lease nobody else can take over. Crash recovery from a checkpoint of a few minutes ago takes seconds, at worst some tens of
     * them; what needs longer is started once more, in an operation that has minutes, and if that fails the lease is given back. A
     * standby keeps nobody waiting, and has as long as it needs.
     */
    public static final Duration LONGEST_START = Duration.ofMinutes(1);

    /** When a standby has neither streamed from a primary that is up nor got on for this long, that one is asked why. */
    public static final Duration LONGEST_WITHOUT_STREAM = Duration.ofSeconds(10);

    /** The same for one that demands TLS of a primary that has none any more: to ask puts that right. */
    static final Duration LONGEST_WITHOUT_TLS = Duration.ofSeconds(1);

    private NodeFactsReader() {}

    /** @param sync what the node has to do about its standbys, as a primary */
    public static NodeFacts read(NodeView view, SyncWork sync) {
        Standing standing = standing(view);
        Optional<Promotion> primary = view.state().primary();
        return new NodeFacts(
                standing,
                server(view, standing),
                guard(view),
                renewal(view),
                work(view),
                identity(view),
                receiver(view, primary),
                LineageReading.read(view),
                view.memory().order(),
                Fact.read(view, sync));
    }

    private static Standing standing(NodeView view) {
        if (!view.isCaughtUp()) {
            // A guard rests only while this node's lease is paused, and is armed before a resume can end that.
            boolean isHeld = view.lease().isSafe() || view.guard() == GuardView.PAUSED;
            return isHeld ? Standing.NOT_TOLD_SAFE : Standing.NOT_TOLD;
        }
        if (!view.state().isFounded()) {
            return Standing.NOT_FOUNDED;
        }
        if (!view.state().members().containsKey(view.self())) {
            return Standing.NO_MEMBER;
        }
        if (view.state().lease().isEmpty()) {
            return Standing.VACANT;
        }
        if (!view.state().lease().get().holder().equals(view.self())) {
            return Standing.OTHERS;
        }
        return switch (view.state().pause().kind()) {
            case PAUSED -> Standing.MINE_PAUSED;
            case RESUMING -> resuming(view);
            case RUNNING -> ownStanding(view);
        };
    }

    /** With a deadline, the renewal that ends the resume may have been applied without this node's knowledge. */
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
        boolean isMissing = seen.dataDirectory() != DataDirectory.PRESENT;
        return switch (seen.process()) {
            case DOWN -> isMissing ? bare(seen.dataDirectory()) : Server.DOWN;
            case STARTING -> standing.isMine() && startsForTooLong(view) ? Server.HUNG : Server.STARTING;
            case IN_RECOVERY -> seen.position().isPresent() ? Server.STANDBY : silentAs(Server.SILENT, view);
            case PRIMARY -> seen.writesHang() ? silentAs(Server.STALLED, view) : Server.PRIMARY;
            case UNRESPONSIVE -> outlivesItsPostmaster(view) ? Server.HUNG : silentAs(Server.SILENT, view);
            case DISPLACED -> Server.DISPLACED;
            case FOREIGN -> Server.FOREIGN;
            // Clients wait for its promise or its promotion. A restart disconnects the readers that keep it busy.
            case SLOW_STANDBY ->
                standing == Standing.VACANT || standing.isMine()
                        ? silentAs(Server.SLOW_STANDBY, view)
                        : Server.SLOW_STANDBY;
            case SLOW_PRIMARY -> seen.writesHang() ? silentAs(Server.STALLED, view) : Server.SLOW_PRIMARY;
            case REFUSING -> Server.REFUSING;
            case REFUSING_PRIMARY -> seen.writesHang() ? silentAs(Server.STALLED, view) : Server.REFUSING_PRIMARY;
        };
    }

    /** An agent that was killed during a rewind may have left the server running. Only resuming the rewind supervises that recovery and ends it. */
    static boolean isRecoveringFromRewind(NodeView view) {
        ServerObservation seen = view.server();
        return view.memory().canResumeRewind()
                && seen.dataDirectory() == DataDirectory.UNFINISHED
                && seen.fenceStands()
                && (seen.process() == ServerProcess.STARTING || seen.process() == ServerProcess.IN_RECOVERY);
    }

    private static Server bare(DataDirectory directory) {
        return directory == DataDirectory.EMPTY ? Server.NO_DATA : Server.UNFINISHED;
    }

    private static boolean outlivesItsPostmaster(NodeView view) {
        return view.memory()
                .orphaned()
                .filter(time -> time.compareTo(LONGEST_ORPHANS) > 0)
                .isPresent();
    }

    private static boolean startsForTooLong(NodeView view) {
        return view.memory().starting().compareTo(LONGEST_START) > 0;
    }

    private static Server silentAs(Server forNow, NodeView view) {
        return view.memory().silence().compareTo(LONGEST_SILENCE) > 0 ? Server.HUNG : forNow;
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
            return view.memory().onlyTends() ? Work.TENDING : Work.BUSY;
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
        return view.state().formerSystems().contains(local.get()) ? Identity.FORMER : Identity.FOREIGN;
    }

    private static Receiver receiver(NodeView view, Optional<Promotion> primary) {
        if (view.server().receiver().isCut()) {
            return Receiver.CUT;
        }
        // By the name of an older epoch it would stream, and never count.
        boolean isAtPrimary = view.server().receiver().upstream().equals(primary.map(Promotion::holder))
                && primary.map(Promotion::epoch)
                        .equals(Optional.of(view.server().epoch()));
        return isAtPrimary ? Receiver.AT_PRIMARY : Receiver.ELSEWHERE;
    }
}
