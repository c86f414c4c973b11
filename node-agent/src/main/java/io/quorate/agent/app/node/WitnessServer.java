package io.quorate.agent.app.node;

import io.quorate.agent.core.fencing.LeaseGuard;
import io.quorate.agent.core.observation.DataDirectory;
import io.quorate.agent.core.observation.GuardView;
import io.quorate.agent.core.observation.ReceiverState;
import io.quorate.agent.core.observation.Replication;
import io.quorate.agent.core.observation.ServerObservation;
import io.quorate.agent.core.observation.ServerProcess;
import io.quorate.agent.core.observation.UpstreamAnswer;
import io.quorate.agent.core.server.ActionResult;
import io.quorate.agent.core.server.PortProber;
import io.quorate.agent.core.server.PostgresServer;
import io.quorate.agent.core.server.Promoted;
import io.quorate.agent.core.server.ServerStatistics.PendingRestart;
import io.quorate.agent.core.server.Upstream;
import io.quorate.agent.os.ServerProcesses;
import io.quorate.agent.postgres.session.RemoteProbe;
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

/**
 * Stands in for the PostgreSQL server and the guard on a witness. It reports an empty data directory and rejects every
 * operation.
 */
public final class WitnessServer implements PostgresServer, ServerProcesses, LeaseGuard {
    private static final ServerObservation NOTHING = new ServerObservation(
            DataDirectory.EMPTY,
            ServerProcess.DOWN,
            Optional.empty(),
            Optional.empty(),
            Optional.empty(),
            Optional.empty(),
            Optional.empty(),
            ReceiverState.STOPPED,
            false,
            Epoch.NONE,
            Replication.NONE,
            false,
            false,
            Optional.empty(),
            false,
            false,
            "");

    static LocalServer local() {
        WitnessServer nothing = new WitnessServer();
        return new LocalServer(
                true,
                nothing,
                nothing,
                nothing,
                Optional.empty(),
                () -> true,
                Optional.empty(),
                Optional.empty(),
                Optional.empty(),
                Optional.empty(),
                Optional.empty(),
                Optional.empty(),
                Optional.empty(),
                Optional.empty(),
                Optional.empty(),
                () -> {});
    }

    private static <T> ActionResult<T> refuse() {
        return ActionResult.failed("a witness does not run PostgreSQL");
    }

    @Override
    public ServerObservation observe() {
        return NOTHING;
    }

    @Override
    public Optional<PortProber> portProber() {
        return Optional.of(RemoteProbe::probe);
    }

    @Override
    public List<String> problems() {
        return List.of();
    }

    @Override
    public ActionResult<Void> initialise(Duration deadline) {
        return refuse();
    }

    @Override
    public ActionResult<WalPosition> startFenced(Duration deadline) {
        return refuse();
    }

    @Override
    public ActionResult<Void> restoreFence(Duration deadline) {
        return refuse();
    }

    @Override
    public ActionResult<WalPosition> stopReceiver(Epoch promised, Duration deadline) {
        return refuse();
    }

    @Override
    public ActionResult<Void> follow(Upstream upstream, Duration deadline) {
        return refuse();
    }

    @Override
    public ActionResult<Promoted> promote(
            Timeline timeline, Epoch epoch, SyncSet set, BooleanSupplier isLeaseSafe, Duration deadline) {
        return refuse();
    }

    @Override
    public ActionResult<Lsn> applySync(Epoch epoch, SyncSet set, Duration deadline) {
        return refuse();
    }

    @Override
    public ActionResult<Void> prepareForClients(Duration deadline) {
        return refuse();
    }

    @Override
    public ActionResult<Void> admitClients(Duration deadline) {
        return refuse();
    }

    @Override
    public ActionResult<Void> reconcileSlots(Set<NodeId> standbys, Duration deadline) {
        return refuse();
    }

    @Override
    public ActionResult<List<PendingRestart>> reload(Duration deadline) {
        return refuse();
    }

    @Override
    public ActionResult<Void> checkpoint(Duration deadline) {
        return refuse();
    }

    @Override
    public ActionResult<List<String>> uninterruptibleSessions(Duration deadline) {
        return refuse();
    }

    @Override
    public ActionResult<WalPosition> shutDown(Duration deadline) {
        return refuse();
    }

    @Override
    public ActionResult<WalPosition> stopFast(Duration deadline) {
        return refuse();
    }

    @Override
    public ActionResult<UpstreamAnswer> queryUpstream(Upstream upstream, Duration deadline) {
        return refuse();
    }

    @Override
    public ActionResult<Void> cloneFrom(Upstream upstream, Duration deadline, Runnable begins) {
        return refuse();
    }

    @Override
    public ActionResult<Void> rewindTo(Upstream upstream, Duration deadline) {
        return refuse();
    }

    @Override
    public boolean kill(Duration deadline) {
        return true;
    }

    @Override
    public Optional<Long> postmaster() {
        return Optional.empty();
    }

    @Override
    public boolean isKnownToGuards() {
        return true;
    }

    @Override
    public Optional<String> displacedTo() {
        return Optional.empty();
    }

    @Override
    public boolean isAlive(long pid) {
        return false;
    }

    @Override
    public List<Long> all() {
        return List.of();
    }

    @Override
    public boolean killAll(Duration deadline) {
        return true;
    }

    @Override
    public GuardView view() {
        return GuardView.DEAD;
    }

    @Override
    public boolean ensureRunning(boolean isReadOnly) {
        return false;
    }

    @Override
    public GuardView restartMissing() {
        return view();
    }

    @Override
    public boolean arm(Duration deadline) {
        return false;
    }

    @Override
    public boolean markNoLease() {
        return false;
    }

    @Override
    public void dismiss() {
        // A witness has no guard to dismiss.
    }

    @Override
    public boolean markPaused() {
        return false;
    }

    @Override
    public Optional<Duration> armedUntil() {
        return Optional.empty();
    }
}
