package io.quorate.agent.postgres.health;

import io.quorate.agent.core.observation.Defect;
import io.quorate.agent.core.observation.HealthCondition;
import io.quorate.agent.core.observation.HealthIssue;
import io.quorate.agent.postgres.config.ServerContext;
import io.quorate.agent.postgres.datadir.Deadline;
import io.quorate.agent.postgres.session.HostFault;
import io.quorate.agent.postgres.session.RefusedByServer;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.LongSupplier;

/**
 * Finds out whether every login fails for a {@linkplain HostFault cause of the host}, which existing sessions do not show. Other checks
 * report their logins, so this one opens a session only after a failure, or when they have opened none for a while.
 *
 * <p>Its sessions override the preloaded session libraries and the login event triggers, so a cause that every node shares through the
 * configuration or the catalog is never found here. This class is thread-safe.
 */
public final class LoginCheck {
    /** How long every login must have failed before the fault is reported. */
    private static final Duration CONFIRMATION = Duration.ofSeconds(10);

    private static final Duration AFTER_SUCCESS = Duration.ofSeconds(11);
    private static final Duration WHILE_CONFIRMING = Duration.ofSeconds(1);

    /** The interval once the fault is reported. Each failed login adds a line to the server log. */
    private static final Duration WHILE_REPORTED = Duration.ofSeconds(4);

    private static final Duration LOGIN_LIMIT = Duration.ofSeconds(6);

    /** A shortage may be a connection storm, so it is a defect later than it is reported. */
    private static final Duration SHORTAGE_IS_DEFECT = Duration.ofSeconds(20);

    /** How long a shortage is no defect after it has been one, so that storms do not keep changing the synchronous standbys. */
    private static final Duration BETWEEN_SHORTAGE_DEFECTS = Duration.ofMinutes(10);

    public static final String SUBJECT = "new sessions";

    private final List<String> databases;
    private final Login login;
    private final LongSupplier nanoTime;
    private Optional<Outage> outage = Optional.empty();

    /** Counts the events after which the failures of an attempt that is still running no longer count. */
    private long resets;

    private long nextAttempt;
    private long nextShortageDefect;

    /** Opens a new session in a database, and closes it. */
    @FunctionalInterface
    interface Login {
        void attempt(String database) throws SQLException;
    }

    /** A series of attempts in which no database accepted a session, with the times of the first and the latest one. */
    private record Outage(HostFault fault, String message, long since, long latest) {
        boolean hasLasted(Duration time) {
            return latest - since >= time.toNanos();
        }
    }

    public LoginCheck(ServerContext context, LongSupplier nanoTime) {
        this(
                context.sessions().loginDatabases(),
                database -> context.sessions()
                        .open(database, Deadline.in(LOGIN_LIMIT))
                        .close(),
                nanoTime);
    }

    LoginCheck(List<String> databases, Login login, LongSupplier nanoTime) {
        this.databases = databases;
        this.login = login;
        this.nanoTime = nanoTime;
        this.nextAttempt = nanoTime.getAsLong();
        this.nextShortageDefect = nextAttempt;
    }

    /** Records that the server has accepted a new session. */
    public synchronized void succeeded() {
        resets++;
        endOutage(AFTER_SUCCESS);
    }

    /** Records that a new session failed. Unless that database is the cause, the next {@link #poll} tries the other databases. */
    public synchronized void failed(SQLException failure) {
        if (outage.isEmpty() && !isClosedOrMissing(failure)) {
            nextAttempt = nanoTime.getAsLong();
        }
    }

    /** Forgets the failures, because the server has stopped or is left to the operator. */
    public synchronized void forgetServer() {
        resets++;
        endOutage(Duration.ZERO);
    }

    /** Tries to log in if that is due. */
    public void poll() {
        long resetsBefore;
        synchronized (this) {
            if (nanoTime.getAsLong() - nextAttempt < 0) {
                return;
            }
            nextAttempt = nanoTime.getAsLong() + LOGIN_LIMIT.toNanos();
            resetsBefore = resets;
        }
        List<SQLException> faults = new ArrayList<>();
        for (String database : databases) {
            try {
                login.attempt(database);
                succeeded();
                return;
            } catch (SQLException failure) {
                if (HostFault.of(failure).isPresent()) {
                    faults.add(failure);
                } else if (!isClosedOrMissing(failure)) {
                    // A timeout, a rule or a full server hides whether a login would work.
                    record(List.of(), resetsBefore);
                    return;
                }
            }
        }
        record(faults, resetsBefore);
    }

    private static boolean isClosedOrMissing(SQLException failure) {
        return RefusedByServer.in(failure)
                .filter(RefusedByServer::isForDatabase)
                .isPresent();
    }

    private synchronized void record(List<SQLException> faults, long resetsBefore) {
        Optional<HostFault> fault = faults.stream().findFirst().flatMap(HostFault::of);
        // A damaged file of the only database that could be tried says nothing about the other databases.
        boolean isOneDatabase = fault.equals(Optional.of(HostFault.CATALOG)) && faults.size() == 1;
        if (fault.isEmpty() || isOneDatabase || resets != resetsBefore) {
            endOutage(AFTER_SUCCESS);
            return;
        }
        long now = nanoTime.getAsLong();
        long since = outage.filter(before -> before.fault() == fault.get())
                .map(Outage::since)
                .orElse(now);
        Outage current = new Outage(fault.get(), String.valueOf(faults.get(0).getMessage()), since, now);
        outage = Optional.of(current);
        nextAttempt = now + (current.hasLasted(CONFIRMATION) ? WHILE_REPORTED : WHILE_CONFIRMING).toNanos();
    }

    private void endOutage(Duration untilNextAttempt) {
        long now = nanoTime.getAsLong();
        if (outage.filter(ended -> ended.fault() == HostFault.RESOURCES && isDefect(ended))
                .isPresent()) {
            nextShortageDefect = now + BETWEEN_SHORTAGE_DEFECTS.toNanos();
        }
        outage = Optional.empty();
        nextAttempt = now + untilNextAttempt.toNanos();
    }

    /** Returns true unless logins are failing, which must be followed closely. */
    public synchronized boolean isIdle() {
        return outage.isEmpty();
    }

    /** Returns the condition of a server on which every login has failed for 10 s. */
    public synchronized List<HealthIssue> issues() {
        return outage.filter(current -> current.hasLasted(CONFIRMATION)).stream()
                .map(current -> condition(current.fault()).issue(current.message()))
                .toList();
    }

    /** Returns the defect of a server that accepts no new session. */
    public synchronized List<Defect> defects() {
        return outage.filter(this::isDefect).stream()
                .map(current -> new Defect(
                        Defect.Kind.SESSIONS,
                        SUBJECT,
                        "",
                        "every login fails with " + current.message(),
                        repair(current.fault())))
                .toList();
    }

    private boolean isDefect(Outage current) {
        return current.fault() == HostFault.RESOURCES
                ? current.hasLasted(SHORTAGE_IS_DEFECT) && current.latest() - nextShortageDefect >= 0
                : current.hasLasted(CONFIRMATION);
    }

    private static HealthCondition condition(HostFault fault) {
        return switch (fault) {
            case SHARED_MEMORY -> HealthCondition.SHARED_MEMORY_LOST;
            case CATALOG -> HealthCondition.CATALOG_UNREADABLE;
            case RESOURCES -> HealthCondition.RESOURCES_EXHAUSTED;
        };
    }

    private static String repair(HostFault fault) {
        return switch (fault) {
            case SHARED_MEMORY -> "restart PostgreSQL, and set RemoveIPC=no in /etc/systemd/logind.conf";
            case CATALOG -> "restore the file or its permissions, or rebuild the node with 'clusterctl reinit'";
            case RESOURCES -> "raise the limit on processes (TasksMax, LimitNPROC) or open files, or free memory";
        };
    }
}
