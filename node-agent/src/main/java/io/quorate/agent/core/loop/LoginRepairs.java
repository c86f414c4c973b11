package io.quorate.agent.core.loop;

import io.quorate.agent.core.observation.HealthCondition;
import io.quorate.agent.core.observation.HealthReport;
import io.quorate.agent.core.observation.LoginRepair;
import io.quorate.agent.core.observation.ServerObservation;
import io.quorate.agent.core.server.ActionResult;
import io.quorate.agent.core.server.PostgresServer;
import io.quorate.consensus.model.WalPosition;
import java.time.Duration;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/** Stops a server on which every login fails, and limits how often that happens. Confined to the loop thread. */
final class LoginRepairs {
    private static final Duration MIN_INTERVAL = Duration.ofMinutes(10);

    /** Logins fail for this long before the health report says so. A report about a younger server concerns its predecessor. */
    private static final Duration MIN_UPTIME = Duration.ofSeconds(10);

    /** How long the shutdown may go without progress, and how long it may take in all while a standby could take over. */
    private static final Duration SHUTDOWN = Duration.ofSeconds(5);

    private static final Duration KILL_TIMEOUT = Duration.ofSeconds(5);

    private final LongSupplier nanoTime;
    private final Stopwatch uptime;
    private final Stopwatch sinceRepair;
    private Optional<Long> postmaster = Optional.empty();
    private LoginRepair state = LoginRepair.NONE;

    LoginRepairs(LongSupplier nanoTime) {
        this.nanoTime = nanoTime;
        this.uptime = new Stopwatch(nanoTime);
        this.sinceRepair = new Stopwatch(nanoTime);
    }

    LoginRepair state() {
        return state;
    }

    /** Updates the state, and returns true if a repair has just become due. */
    boolean update(ServerObservation server, Optional<HealthReport> health) {
        if (server.postmaster().isEmpty() || !server.postmaster().equals(postmaster)) {
            postmaster = server.postmaster();
            uptime.restart();
        }
        if (state == LoginRepair.STOPPED && postmaster.isEmpty()) {
            return false;
        }
        boolean isTooRecent = sinceRepair.isRunning() && sinceRepair.elapsed().compareTo(MIN_INTERVAL) < 0;
        boolean isReportCurrent = uptime.elapsed().compareTo(MIN_UPTIME) >= 0;
        LoginRepair before = state;
        state = health.filter(any -> isReportCurrent && !isTooRecent)
                .map(LoginRepairs::repairFor)
                .orElse(LoginRepair.NONE);
        return before == LoginRepair.NONE && state != LoginRepair.NONE;
    }

    private static LoginRepair repairFor(HealthReport health) {
        if (health.has(HealthCondition.SHARED_MEMORY_LOST)) {
            return LoginRepair.DUE_FOR_SHARED_MEMORY;
        }
        return health.has(HealthCondition.CATALOG_UNREADABLE) ? LoginRepair.DUE_FOR_CATALOG : LoginRepair.NONE;
    }

    /**
     * Returns the operation that stops the server. A fast shutdown needs no session, sends the remaining WAL to the standbys, and keeps the
     * unlogged tables. The server is killed if the shutdown fails.
     *
     * @param hasSuccessor whether a standby can take over, which is sooner than a long shutdown checkpoint
     */
    Supplier<ActionResult<Void>> stopping(PostgresServer server, boolean hasSuccessor) {
        sinceRepair.restart();
        state = LoginRepair.NONE;
        long end = nanoTime.getAsLong() + SHUTDOWN.toNanos();
        BooleanSupplier mayContinue = () -> !hasSuccessor || nanoTime.getAsLong() - end < 0;
        return () -> {
            boolean isStopped = server.shutDown(SHUTDOWN, mayContinue) instanceof ActionResult.Done<WalPosition>
                    && server.stopFast(SHUTDOWN) instanceof ActionResult.Done<WalPosition>;
            return isStopped || server.kill(KILL_TIMEOUT)
                    ? ActionResult.done()
                    : ActionResult.failed("could not kill PostgreSQL within " + KILL_TIMEOUT.toSeconds() + " s");
        };
    }

    /** Records the result of the operation that {@link #stopping} returned. */
    void stopped(ActionResult<Void> result) {
        state = result instanceof ActionResult.Done<Void> ? LoginRepair.STOPPED : LoginRepair.NONE;
    }
}
