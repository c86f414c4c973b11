package io.quorate.agent.node;

import io.quorate.agent.adoption.AdoptedServer;
import io.quorate.agent.api.WatchedServer;
import io.quorate.agent.backup.ServerBackups;
import io.quorate.agent.fencing.Guard;
import io.quorate.agent.fencing.GuardStopTime;
import io.quorate.agent.fencing.LeaseGuard;
import io.quorate.agent.fencing.LoadReport;
import io.quorate.agent.fencing.LoadWatch;
import io.quorate.agent.fencing.StopTimeWatch;
import io.quorate.agent.os.DaemonThreads;
import io.quorate.agent.os.ServerProcesses;
import io.quorate.agent.postgres.PostgresServer;
import io.quorate.agent.postgres.archive.ServerArchive;
import io.quorate.agent.reconcile.ServerUpkeep;
import io.quorate.agent.settings.NodeSettings;
import io.quorate.agent.upgrade.model.MajorUpgrade;
import java.time.Duration;
import java.util.Optional;
import java.util.function.BooleanSupplier;

/**
 * This node's PostgreSQL with what watches over it.
 *
 * @param guards the guard's processes; empty on a witness
 * @param fence ends the server at once and puts the standing fence back; depends on nothing else of the agent
 * @param trials tries how long the guard needs; empty on a witness
 * @param load checks the protection from the server's load; empty on a witness, and in commands that run no agent
 * @param watched what people watch of it; empty on a witness
 * @param settings brings the settings that are the same on all nodes to the server; empty on a witness
 * @param upkeep puts right what the cluster relies on in the server; empty on a witness
 * @param adopted tells what the server had before Quorate; empty on a witness
 * @param backups makes and verifies backups of the server; empty on a witness
 * @param upgrade replaces the data in a major upgrade or a restore; empty on a witness
 */
public record LocalServer(
        boolean isWitness,
        PostgresServer server,
        ServerProcesses processes,
        LeaseGuard guard,
        Optional<Guard> guards,
        BooleanSupplier fence,
        Optional<StopTimeWatch> trials,
        Optional<LoadWatch> load,
        Optional<WatchedServer> watched,
        Optional<NodeSettings> settings,
        Optional<ServerUpkeep> upkeep,
        Optional<AdoptedServer> adopted,
        Optional<ServerBackups> backups,
        Optional<MajorUpgrade> upgrade,
        Runnable closing)
        implements AutoCloseable {
    private static final GuardStopTime NO_GUARD = GuardStopTime.untried(Duration.ZERO);
    private static final Duration LONGEST_TRIAL = Duration.ofSeconds(3);
    private static final Duration AFTER_ADOPTION = Duration.ofSeconds(10);
    /**
     * Begins a look at the server on a thread of its own, while the log starts: the first one also loads the driver and makes the
     * sessions, and a restarted agent has to have looked before it may renew its lease. Begins to try the guard as well, but later
     * where a deadline is to be adopted: the processor is wanted for that.
     */
    public void lookAhead() throws InterruptedException {
        trials.ifPresent(trial -> trial.start(holdsDeadline() ? AFTER_ADOPTION : Duration.ZERO));
        Thread look = DaemonThreads.create("first-look", server::observe);
        look.start();
        if (load.isPresent()) {
            load.get().start();
        }
    }

    /** Why the data that this node brings must not found a cluster, as things stand. */
    public Optional<String> adoptionObstacle() {
        return adopted.flatMap(AdoptedServer::obstacle);
    }

    /** The WAL archive that the server feeds; empty on a witness. */
    public Optional<ServerArchive> archive() {
        return upkeep.map(ServerUpkeep::archive);
    }

    /** Whether other nodes get into the server by TLS; empty while that is not known, and on a witness. */
    Optional<Boolean> takesTls() {
        return upkeep.flatMap(ServerUpkeep::takesTls);
    }

    /** What is known of how long the guard needs. */
    public GuardStopTime stopTime() {
        GuardStopTime tried = trials.map(StopTimeWatch::current).orElse(NO_GUARD);
        return loadReport().map(LoadReport::stopTime).map(tried::withServer).orElse(tried);
    }

    /** Returns how the server's load can affect fencing, if that is known. */
    Optional<LoadReport> loadReport() {
        return load.flatMap(LoadWatch::report);
    }

    /**
     * Returns when that has been tried: a node takes part when it can say whether it may become primary. One whose guard holds a
     * deadline has a server to look after, and does not wait.
     */
    public void awaitTrial() throws InterruptedException {
        if (trials.isPresent() && !holdsDeadline()) {
            trials.get().awaitFirst(LONGEST_TRIAL);
        }
    }

    private boolean holdsDeadline() {
        return guard.armedUntil().isPresent();
    }

    @Override
    public void close() {
        trials.ifPresent(StopTimeWatch::close);
        load.ifPresent(LoadWatch::close);
        closing.run();
    }
}
