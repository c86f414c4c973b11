package io.quorate.agent.simulation;

import io.quorate.agent.core.server.ActionResult;
import io.quorate.agent.core.server.PortProber;
import io.quorate.agent.core.server.PostgresServer;
import io.quorate.agent.core.server.ReceiverPromise;
import io.quorate.agent.core.server.SuspicionSteps;
import io.quorate.agent.core.server.Upstream;
import io.quorate.consensus.model.Epoch;
import java.time.Duration;
import java.util.Optional;

/** Extends a {@link SimServerPort} with the additional operations that eager failover needs. */
public final class SimDoubtSteps extends ServerWrapper implements SuspicionSteps {
    private static final long STEP = 5 * Dice.MS;

    private final SimPostgres server;
    private final World world;
    private final SimThreads threads;

    SimDoubtSteps(PostgresServer port, SimPostgres server, World world, SimThreads threads) {
        super(port);
        this.server = server;
        this.world = world;
        this.threads = threads;
    }

    @Override
    public Optional<SuspicionSteps> suspicionSteps() {
        return Optional.of(this);
    }

    @Override
    public Optional<PortProber> portProber() {
        return world.parts().probesPorts(server.node) ? Optional.of(this::probe) : Optional.empty();
    }

    private PortProber.Result probe(Upstream other, Duration limit) {
        SimPostgres target = world.host(other.node()).postgres();
        if (!target.isRunning() || world.network().portFilter(server.node, target.node) == Network.PortFilter.REJECT) {
            threads.pause(STEP);
            return PortProber.Result.FAILED;
        }
        boolean connects = world.network().reachesPort(server.node, target.node, false);
        if (isResponding(other, limit)) {
            return PortProber.Result.REPLIED;
        }
        return connects ? PortProber.Result.UNKNOWN : PortProber.Result.FAILED;
    }

    @Override
    public boolean isResponding(Upstream primary, Duration limit) {
        SimPostgres target = world.host(primary.node()).postgres();
        boolean answers = target.isRunning()
                && target.simProcess().isRunning()
                && world.network().reachesPort(server.node, target.node, false);
        threads.pause(answers ? STEP : limit.toNanos());
        return answers;
    }

    @Override
    public ActionResult<Void> promise(Epoch suspected, long renewals) {
        threads.pause(STEP);
        server.disk.promise = server.disk.promise.raisedTo(ReceiverPromise.duringSuspicion(suspected, renewals));
        return ActionResult.done();
    }

    @Override
    public ActionResult<Void> refuseClients(Duration deadline) {
        threads.pause(STEP);
        if (!server.isRunning() || server.isHung()) {
            return ActionResult.failed("refuse connections: " + server);
        }
        server.refuseClients();
        server.endSessions();
        return ActionResult.done();
    }
}
