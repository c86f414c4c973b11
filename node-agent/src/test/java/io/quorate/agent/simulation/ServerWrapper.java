package io.quorate.agent.simulation;

import io.quorate.agent.core.observation.ServerObservation;
import io.quorate.agent.core.observation.UpstreamAnswer;
import io.quorate.agent.core.server.ActionResult;
import io.quorate.agent.core.server.FitnessSteps;
import io.quorate.agent.core.server.PortProber;
import io.quorate.agent.core.server.PostgresServer;
import io.quorate.agent.core.server.Promoted;
import io.quorate.agent.core.server.RestartSteps;
import io.quorate.agent.core.server.ServerStatistics.PendingRestart;
import io.quorate.agent.core.server.SuspicionSteps;
import io.quorate.agent.core.server.Upstream;
import io.quorate.agent.core.server.WalSteps;
import io.quorate.consensus.model.Epoch;
import io.quorate.consensus.model.Lsn;
import io.quorate.consensus.model.NodeId;
import io.quorate.consensus.model.SyncSet;
import io.quorate.consensus.model.Timeline;
import io.quorate.consensus.model.WalPosition;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.BooleanSupplier;

/** Delegates every call to another server. An injected bug overrides one of the methods. */
public class ServerWrapper implements PostgresServer {
    private final PostgresServer real;

    ServerWrapper(PostgresServer real) {
        this.real = real;
    }

    @Override
    public Optional<PortProber> portProber() {
        return real.portProber();
    }

    @Override
    public Optional<SuspicionSteps> suspicionSteps() {
        return real.suspicionSteps();
    }

    @Override
    public Optional<RestartSteps> restartSteps() {
        return real.restartSteps();
    }

    @Override
    public Optional<FitnessSteps> fitnessSteps() {
        return real.fitnessSteps();
    }

    @Override
    public Optional<WalSteps> walSteps() {
        return real.walSteps();
    }

    @Override
    public ServerObservation observe() {
        return real.observe();
    }

    @Override
    public ServerObservation poll() {
        return real.poll();
    }

    @Override
    public List<String> problems() {
        return real.problems();
    }

    @Override
    public ActionResult<Void> initialise(Duration deadline) {
        return real.initialise(deadline);
    }

    @Override
    public ActionResult<WalPosition> startFenced(Duration deadline) {
        return real.startFenced(deadline);
    }

    @Override
    public ActionResult<Void> restoreFence(Duration deadline) {
        return real.restoreFence(deadline);
    }

    @Override
    public ActionResult<WalPosition> stopReceiver(Epoch promised, Duration deadline) {
        return real.stopReceiver(promised, deadline);
    }

    @Override
    public ActionResult<Void> follow(Upstream upstream, Duration deadline) {
        return real.follow(upstream, deadline);
    }

    @Override
    public ActionResult<Promoted> promote(
            Timeline timeline, Epoch epoch, SyncSet set, BooleanSupplier isLeaseSafe, Duration deadline) {
        return real.promote(timeline, epoch, set, isLeaseSafe, deadline);
    }

    @Override
    public ActionResult<Lsn> applySync(Epoch epoch, SyncSet set, Duration deadline) {
        return real.applySync(epoch, set, deadline);
    }

    @Override
    public ActionResult<Void> prepareForClients(Duration deadline) {
        return real.prepareForClients(deadline);
    }

    @Override
    public ActionResult<Void> admitClients(Duration deadline) {
        return real.admitClients(deadline);
    }

    @Override
    public ActionResult<Void> reconcileSlots(Set<NodeId> standbys, Duration deadline) {
        return real.reconcileSlots(standbys, deadline);
    }

    @Override
    public ActionResult<List<PendingRestart>> reload(Duration deadline) {
        return real.reload(deadline);
    }

    @Override
    public ActionResult<Void> checkpoint(Duration deadline) {
        return real.checkpoint(deadline);
    }

    @Override
    public ActionResult<List<String>> uninterruptibleSessions(Duration deadline) {
        return real.uninterruptibleSessions(deadline);
    }

    @Override
    public ActionResult<WalPosition> shutDown(Duration deadline) {
        return real.shutDown(deadline);
    }

    @Override
    public ActionResult<WalPosition> stopFast(Duration deadline) {
        return real.stopFast(deadline);
    }

    @Override
    public ActionResult<UpstreamAnswer> queryUpstream(Upstream upstream, Duration deadline) {
        return real.queryUpstream(upstream, deadline);
    }

    @Override
    public ActionResult<Void> cloneFrom(Upstream upstream, Duration deadline, Runnable begins) {
        return real.cloneFrom(upstream, deadline, begins);
    }

    @Override
    public ActionResult<Void> rewindTo(Upstream upstream, Duration deadline) {
        return real.rewindTo(upstream, deadline);
    }

    @Override
    public boolean kill(Duration deadline) {
        return real.kill(deadline);
    }
}
