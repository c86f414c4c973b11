package io.quorate.agent.core.loop;

import io.quorate.agent.core.decision.sync.StandbySelection;
import io.quorate.agent.core.observation.NodeView;
import io.quorate.consensus.model.Lsn;
import io.quorate.consensus.model.NodeId;
import io.quorate.consensus.model.Promotion;
import io.quorate.consensus.model.WalPosition;
import java.time.Duration;
import java.util.Optional;
import java.util.function.LongSupplier;

/**
 * Keeps a standby with the primary for a while after its configured upstream has failed it. An upstream whose disk hangs
 * still reports that it streams, so only the missing WAL shows that failure. Confined to the loop thread.
 */
final class UpstreamTrial {
    private static final Duration RETRY_INTERVAL = Duration.ofSeconds(30);

    private final Stopwatch sinceFailure;
    private final Stopwatch stalled;
    private Optional<Lsn> received = Optional.empty();

    UpstreamTrial(LongSupplier nanoTime) {
        sinceFailure = new Stopwatch(nanoTime);
        stalled = new Stopwatch(nanoTime);
    }

    void update(NodeView view) {
        Optional<NodeId> primary = view.state().followed().map(Promotion::holder);
        Optional<NodeId> upstream = view.server().receiver().upstream();
        boolean isCascading = upstream.isPresent() && !upstream.equals(primary);
        Optional<Lsn> before = received;
        received = view.server().position().map(WalPosition::lsn);
        stalled.track(isCascading
                && received.equals(before)
                && primary.map(view.others()::get)
                        .flatMap(seen -> seen.status().lsn())
                        .or(() -> view.state()
                                .sourceServer()
                                .map(server -> server.position().lsn()))
                        .flatMap(end -> received.filter(end::isAfter))
                        .isPresent());
        if (stalled.elapsed().compareTo(StandbySelection.MAX_STALL_TIME) > 0) {
            failed();
        }
    }

    void failed() {
        sinceFailure.restart();
    }

    boolean mayCascade() {
        return !sinceFailure.isRunning() || sinceFailure.elapsed().compareTo(RETRY_INTERVAL) > 0;
    }
}
