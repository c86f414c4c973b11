package io.quorate.agent.postgres.fitness;

import java.util.List;
import java.util.Optional;
import java.util.Set;

/** Holds what the visits to one database have found, and whether it needs a visit out of turn. This class is not thread-safe. */
final class DatabaseState {

    /** A fault counts only after this many visits in a row have failed, with no change of the database in between. */
    private static final int FAILURES_TO_CONFIRM = 2;

    /** The visits out of turn that may end without a result. The database then waits for its turn. */
    private static final int MAX_ATTEMPTS = 3;

    /** Why a database needs a visit out of turn, most urgent first. */
    enum Urgency {
        /** Something indicates a defect or its repair. */
        INDICATED,
        /** All databases are being visited. */
        ROUND,
        NONE
    }

    private Database database;
    private Needs needs = Needs.NONE;
    private Set<NeededFile> faultyAtVisit = Set.of();
    private Optional<SessionFailure> fault = Optional.empty();
    private Optional<SessionFailure> suspected = Optional.empty();
    private int failures;
    private int inconclusive;
    private boolean wasRejected;
    private boolean isBusy;
    private Urgency urgency = Urgency.ROUND;
    private List<String> stamps = List.of();
    private long attemptedAt;
    private long readAt;

    /** The number of the pass that last read the catalogs or confirmed a fault, or 0. */
    private long concludedIn;

    DatabaseState(Database database, long now) {
        this.database = database;
        this.attemptedAt = now;
        this.readAt = now;
    }

    /**
     * Applies a new listing. A suspected fault is confirmed only here, after the failures, because a command that drops, renames or
     * moves the database causes the same errors.
     *
     * @param current the stamps of the files whose change calls for a visit
     */
    void listed(Database row, boolean isBusyNow, List<String> current, long pass) {
        boolean isAltered = !row.equals(database);
        boolean hasOtherFiles = !stamps.isEmpty() && !current.equals(stamps);
        if (isAltered || hasOtherFiles) {
            fault = fault.filter(known -> !known.isPanic());
            inconclusive = 0;
            request(Urgency.INDICATED);
        }
        if (isAltered || isBusyNow) {
            suspected = Optional.empty();
            failures = 0;
        } else if (failures >= FAILURES_TO_CONFIRM) {
            confirm(pass);
        }
        database = row;
        isBusy = isBusyNow;
        stamps = current;
    }

    private void confirm(long pass) {
        fault = suspected;
        suspected = Optional.empty();
        failures = 0;
        urgency = Urgency.NONE;
        concludedIn = pass;
    }

    void request(Urgency wanted) {
        urgency = wanted.compareTo(urgency) < 0 ? wanted : urgency;
    }

    void loggedIn(long now) {
        attemptedAt = now;
        wasRejected = false;
    }

    /** Records a complete visit, and the needed files that had a fault during it. */
    void read(Needs found, Set<NeededFile> faulty, long now, long pass) {
        needs = found;
        faultyAtVisit = faulty;
        fault = Optional.empty();
        suspected = Optional.empty();
        failures = 0;
        inconclusive = 0;
        urgency = Urgency.NONE;
        readAt = now;
        concludedIn = pass;
    }

    /** Records a failure that shows a fault. A login that has crashed the server is not repeated for a confirmation. */
    void failed(SessionFailure failure, long now, long pass) {
        attemptedAt = now;
        wasRejected = true;
        inconclusive = 0;
        suspected = Optional.of(failure);
        failures++;
        request(Urgency.INDICATED);
        if (failure.isPanic() || fault.equals(suspected)) {
            confirm(pass);
        }
    }

    /** Records a failure that shows nothing about the database, such as a timeout. */
    void endedWithoutResult(boolean isLogged, long now) {
        attemptedAt = now;
        wasRejected = isLogged;
        suspected = Optional.empty();
        failures = 0;
        inconclusive++;
        urgency = inconclusive < MAX_ATTEMPTS ? urgency : Urgency.NONE;
    }

    /** Returns true if a file has a fault that no visit has confirmed. What needed the file may have been dropped since. */
    boolean isUnconfirmed(NeededFile faulty) {
        return needs.files().contains(faulty) && !faultyAtVisit.contains(faulty);
    }

    /** Returns true unless a fault is known or suspected. */
    boolean isAccessible() {
        return fault.isEmpty() && suspected.isEmpty();
    }

    boolean mayBeVisited() {
        return !isBusy && fault.filter(SessionFailure::isPanic).isEmpty() && !awaitsConfirmation();
    }

    boolean awaitsConfirmation() {
        return failures >= FAILURES_TO_CONFIRM;
    }

    /** Returns true if a login adds to the server log. PostgreSQL warns about a collation version before it applies any option. */
    boolean isNoisy(HostLocales locales) {
        return wasRejected || locales.isStale(database.locale(), database.version());
    }

    /** Returns true if a visit has had a result in the given pass or later. */
    boolean isConcludedSince(long pass) {
        return concludedIn >= pass;
    }

    boolean wasInconclusive() {
        return inconclusive > 0;
    }

    Database database() {
        return database;
    }

    Needs needs() {
        return needs;
    }

    Optional<SessionFailure> fault() {
        return fault;
    }

    Urgency urgency() {
        return urgency;
    }

    long attemptedAt() {
        return attemptedAt;
    }

    long readAt() {
        return readAt;
    }
}
