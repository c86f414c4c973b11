package io.quorate.agent.core.loop;

import io.quorate.agent.core.observation.NodeView;
import io.quorate.agent.core.observation.SeenStatus;
import io.quorate.agent.core.observation.ServerObservation;
import io.quorate.agent.core.observation.ServerProcess;
import io.quorate.common.ProblemCode;
import io.quorate.common.Remark;
import io.quorate.consensus.model.Lease;
import io.quorate.consensus.model.Lsn;
import io.quorate.consensus.model.NodeId;
import io.quorate.consensus.model.WalPosition;
import java.time.Duration;
import java.util.Optional;
import java.util.function.LongSupplier;

/**
 * Detects a standby whose WAL receiver is connected but makes no progress, for example because the network drops large
 * packets. Confined to the loop thread.
 */
final class WalArrival {
    private static final Duration LIMIT = Duration.ofSeconds(10);

    private final Stopwatch stalled;
    private Optional<WalPosition> position = Optional.empty();

    WalArrival(LongSupplier nanoTime) {
        stalled = new Stopwatch(nanoTime);
    }

    /** Returns the problem, if there is one. A new connection does not restart the timer, because it may stall too. */
    Optional<Remark> update(NodeView view) {
        ServerObservation server = view.server();
        if (!server.position().equals(position)) {
            stalled.stop();
        }
        position = server.position();
        Optional<NodeId> ahead = server.receiver()
                .upstream()
                .filter(upstream -> server.process() == ServerProcess.IN_RECOVERY && hasMoreWal(view, upstream));
        stalled.track(ahead.isPresent());
        boolean seemsToStream = server.receiver().isStreaming() || view.memory().hasJustStreamed();
        return ahead.filter(upstream -> seemsToStream && stalled.elapsed().compareTo(LIMIT) > 0)
                .map(upstream -> ProblemCode.WAL_NOT_ARRIVING.remark("the standby is connected to " + upstream
                        + ", which has more WAL, but has stored none of it for more than " + LIMIT.toSeconds() + " s"));
    }

    /** Also reads the position of the last renewal, because the same fault may block the larger status reports. */
    private boolean hasMoreWal(NodeView view, NodeId upstream) {
        Optional<Lsn> reported = Optional.ofNullable(view.others().get(upstream))
                .filter(SeenStatus::isFresh)
                .flatMap(seen -> seen.status().lsn());
        return reported.or(() -> view.state()
                        .lease()
                        .filter(lease -> lease.holder().equals(upstream))
                        .flatMap(Lease::position)
                        .map(WalPosition::lsn))
                .flatMap(end -> position.filter(own -> end.isAfter(own.lsn())))
                .isPresent();
    }
}
