package io.quorate.agent.postgres.fitness;

import io.quorate.agent.core.observation.Defect;
import io.quorate.agent.core.observation.Fitness;
import io.quorate.agent.postgres.config.ServerContext;
import io.quorate.agent.postgres.datadir.Deadline;
import io.quorate.agent.postgres.fitness.DatabaseState.Urgency;
import io.quorate.agent.postgres.health.LoginCheck;
import io.quorate.agent.postgres.session.ServerSession;
import io.quorate.agent.postgres.session.UpstreamConfig;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Checks whether this host can serve the data of its server. Each pass lists the databases, checks the files that they are known to
 * need, and visits a few of them. The results outlive the server, until a later pass replaces them. One thread runs the check, and
 * {@link #latest} may be called from any thread.
 */
public final class FitnessCheck {

    private static final Logger LOG = LoggerFactory.getLogger(FitnessCheck.class);

    /** The age at which the needs are read again. With 20 databases, a new extension is then found within 5 minutes. */
    private static final Duration MAX_AGE = Duration.ofMinutes(2);

    private static final int JUDGING_PASSES = 3;

    private static final Duration LISTING_LIMIT = Duration.ofSeconds(2);
    private static final List<Path> LOCALE_FILES =
            List.of(Path.of("/usr/lib/locale"), Path.of("/usr/lib/locale/locale-archive"));

    private final ServerContext context;
    private final LongSupplier nanoTime;
    private final HostLocales locales = new HostLocales();
    private final HostFiles files;
    private final DatabaseVisitor visitor;
    private final OtherNodesDefects others = new OtherNodesDefects();

    /** The databases by OID, in the order of their names. */
    private Map<String, DatabaseState> states = new LinkedHashMap<>();

    private Optional<Installation> installation = Optional.empty();
    private Optional<SortLocale> localeOfUsualLogin = Optional.empty();
    private ServerNeeds serverNeeds = ServerNeeds.NONE;
    private TimeZones timeZones = TimeZones.NONE;
    private Map<NeededFile, String> fileFaults = new HashMap<>();
    private List<Defect> missingLinks = List.of();
    private Set<String> defective = Set.of();
    private String serverRun = "";
    private String configuration = "";
    private List<String> localeStamps = List.of();
    private VisitPlan plan;
    private long serverNeedsReadAt;
    private long pass;
    private long firstPassOfServer;
    private boolean isListed;

    private volatile Fitness latest = Fitness.UNKNOWN;
    private volatile boolean areAllDatabasesInaccessible;
    private volatile Set<String> databasesWithCollations = Set.of();
    private volatile String judgedRun = "";

    /** Creates the check, which reports the outcome of each of its logins to the given {@link LoginCheck}. */
    public FitnessCheck(ServerContext context, LongSupplier nanoTime, LoginCheck logins) {
        this.context = context;
        this.nanoTime = nanoTime;
        this.files = new HostFiles(context.account().commandPrefix());
        this.visitor = new DatabaseVisitor(context, locales, logins);
        this.plan = new VisitPlan(nanoTime.getAsLong());
    }

    /** Returns the latest result, without the refutations of defects that are no longer among the reported ones. */
    public Fitness latest(List<Defect> reported) {
        Fitness found = latest;
        Set<Defect.Key> refuted = new HashSet<>(found.refuted());
        refuted.retainAll(reported.stream().map(Defect::key).toList());
        return new Fitness(found.isChecked(), found.defects(), refuted, found.platform(), found.usedIn());
    }

    /** Names the databases that a started server visits first, because they show its version of each collation. May be called from any thread. */
    public void visitFirst(Set<String> databases) {
        databasesWithCollations = databases;
    }

    /** Returns true if {@link #judge} has nothing left to do for this run of the server. May be called from any thread. */
    public boolean isJudged(String server) {
        return server.equals(judgedRun);
    }

    /** Determines the platform of the server with as few visits as possible, because clients or an election are waiting. */
    public void judge(String server, BooleanSupplier mayContinue) throws IOException, InterruptedException {
        observe(server);
        for (int i = 0; i < JUDGING_PASSES && !isJudged(server) && mayContinue.getAsBoolean(); i++) {
            if (beginPass()) {
                visit(neededForPlatform(), mayContinue);
            }
            publish();
        }
    }

    /** Records that no operation is to wait for this run of the server again, even if it could not be judged. May be called from any thread. */
    public void endJudging(String server) {
        judgedRun = server;
    }

    /**
     * Returns the unvisited databases that are known to use a collation, and one more for each default collation that is left. A failed
     * visit shows no version, so another database with the same default collation is preferred after it.
     */
    private List<DatabaseState> neededForPlatform() {
        Set<String> named = databasesWithCollations;
        Predicate<DatabaseState> isVisited = state -> state.isConcludedSince(firstPassOfServer);
        Predicate<DatabaseState> isNamed =
                state -> named.contains(state.database().name());
        Predicate<DatabaseState> hasFailed = state -> !state.isAccessible() || state.wasInconclusive();
        Set<SortLocale> covered = states.values().stream()
                .filter(hasFailed.negate())
                .filter(isVisited.or(isNamed.and(DatabaseState::mayBeVisited)))
                .map(state -> state.database().locale())
                .collect(Collectors.toCollection(HashSet::new));
        return states.values().stream()
                .filter(isVisited.negate().and(DatabaseState::mayBeVisited))
                .sorted(Comparator.comparing(hasFailed::test))
                .filter(isNamed.or(state -> !state.database().locale().isC()
                        && covered.add(state.database().locale())))
                .toList();
    }

    /** Returns true if every database has a defect that makes its logins fail. */
    public boolean areAllDatabasesInaccessible() {
        return areAllDatabasesInaccessible;
    }

    /**
     * Runs a pass if one is due, and returns true if nothing is left to do before the next turn.
     *
     * @param server identifies the current run of the server
     * @param reported the defects that the other nodes report
     */
    public boolean run(String server, List<Defect> reported) throws IOException, InterruptedException {
        observe(server);
        boolean hasNewReports = others.update(reported, pass + 1);
        if (hasNewReports) {
            // The other node may be the first to notice a change that this host has too.
            configuration = "";
        }
        long now = nanoTime.getAsLong();
        boolean isTurn = plan.beginTurn(now);
        if (isTurn || hasNewReports || (isListed && plan.hasUrgentWork(states.values()))) {
            if (beginPass()) {
                visit(plan.choose(states.values(), isTurn, defective, locales, now), () -> true);
            }
            publish();
        }
        return !isListed || !plan.hasUrgentWork(states.values());
    }

    /** Visits all databases without a pause, those with the oldest results first, for as long as the condition holds. */
    public void runRound(String server, BooleanSupplier mayContinue) throws IOException, InterruptedException {
        observe(server);
        configuration = "";
        files.forgetFaults();
        states.values().forEach(state -> state.request(Urgency.ROUND));
        for (boolean isFirst = true; mayContinue.getAsBoolean() && beginPass(); isFirst = false) {
            List<DatabaseState> next = VisitPlan.urgent(states.values(), isFirst);
            visit(next, mayContinue);
            publish();
            if (next.isEmpty()) {
                return;
            }
        }
    }

    /** Starts a round when another server has started, because a restart is when a system upgrade takes effect. */
    private void observe(String server) {
        if (!server.equals(serverRun)) {
            serverRun = server;
            firstPassOfServer = pass + 1;
            isListed = false;
            configuration = "";
            plan = new VisitPlan(nanoTime.getAsLong());
            states.values().forEach(this::requestVisit);
            latest = latest.unchecked();
        }
    }

    private void requestVisit(DatabaseState state) {
        state.request(defective.contains(state.database().name()) ? Urgency.INDICATED : Urgency.ROUND);
    }

    /** Lists the databases and checks the files. Returns false if the server gave no list, in which case no database is visited. */
    private boolean beginPass() throws IOException, InterruptedException {
        pass++;
        checkFiles();
        try (ServerSession session = context.sessions().openQuickly(Deadline.in(LISTING_LIMIT))) {
            if (!isListed) {
                installation =
                        Optional.of(Installation.read(session, context.files().data()));
            }
            DatabaseList list = DatabaseList.read(session);
            readServerNeeds(session, list.configuration());
            missingLinks = TablespaceLinks.missing(session, context.files().data());
            isListed = true;
            localeOfUsualLogin = Optional.empty();
            apply(list);
        } catch (SQLException e) {
            LOG.atDebug().log("could not list the databases: {}", e.getMessage());
            isListed = false;
            localeOfUsualLogin = visitor.missingLocale(e).or(() -> localeOfUsualLogin);
            localeOfUsualLogin.ifPresent(locales::recordMissing);
            return false;
        }
        checkNewFiles(serverNeeds.users().keySet());
        List<DatabaseState> first = neededForPlatform();
        for (DatabaseState state : states.values()) {
            boolean hasUnconfirmedFault = fileFaults.keySet().stream().anyMatch(state::isUnconfirmed);
            boolean isReported = others.awaitsVisitTo(state);
            if ((hasUnconfirmedFault || isReported || first.contains(state)) && !state.wasInconclusive()) {
                state.request(Urgency.INDICATED);
            }
        }
        return true;
    }

    private void readServerNeeds(ServerSession session, String loaded) throws SQLException {
        long now = nanoTime.getAsLong();
        boolean hasFault = serverNeeds.users().keySet().stream().anyMatch(fileFaults::containsKey);
        boolean isOld = now - serverNeedsReadAt >= MAX_AGE.toNanos();
        if (hasFault || !timeZones.missing().isEmpty() || isOld || !loaded.equals(configuration)) {
            ServerNeeds found = ServerNeeds.read(context, session, installation.orElseThrow());
            if (!found.path().equals(serverNeeds.path())) {
                states.values().forEach(this::requestVisit);
            }
            serverNeeds = found;
            timeZones = TimeZones.read(session);
            serverNeedsReadAt = now;
            configuration = loaded;
        }
        if (isOld) {
            files.forgetFaults();
        }
    }

    private void apply(DatabaseList list) {
        Map<String, DatabaseState> listed = new LinkedHashMap<>();
        for (Database database : list.databases().stream()
                .sorted(Comparator.comparing(Database::name))
                .toList()) {
            DatabaseState state =
                    states.computeIfAbsent(database.oid(), oid -> new DatabaseState(database, nanoTime.getAsLong()));
            boolean awaitedConfirmation = state.awaitsConfirmation();
            state.listed(
                    database,
                    list.busy().contains(database.oid()),
                    HostFiles.stampsOf(database.firstFiles(context.files().data())),
                    pass);
            if (awaitedConfirmation) {
                recordMissingLocale(state);
            }
            listed.put(database.oid(), state);
        }
        states = listed;
    }

    private void recordMissingLocale(DatabaseState state) {
        state.fault()
                .filter(SessionFailure::isForLocale)
                .ifPresent(fault -> locales.recordMissing(fault.missingLocale(state.database())));
    }

    /** Checks the files that are known to be needed, and starts a round if the locales of the host have changed. */
    private void checkFiles() throws IOException, InterruptedException {
        Set<NeededFile> needed = new HashSet<>(serverNeeds.users().keySet());
        states.values().forEach(state -> needed.addAll(state.needs().files()));
        fileFaults = faultsOf(needed);

        List<String> stamps = HostFiles.stampsOf(LOCALE_FILES);
        if (!stamps.equals(localeStamps)) {
            localeStamps = stamps;
            states.values().forEach(this::requestVisit);
        }
    }

    /** Checks the files again, and returns those with a fault. */
    private Set<NeededFile> checkNewFiles(Collection<NeededFile> needed) throws IOException, InterruptedException {
        Map<NeededFile, String> faults = faultsOf(needed);
        needed.forEach(fileFaults::remove);
        fileFaults.putAll(faults);
        return faults.keySet();
    }

    private Map<NeededFile, String> faultsOf(Collection<NeededFile> needed) throws IOException, InterruptedException {
        Map<NeededFile, String> faults = new HashMap<>();
        Path programs = context.programs().directory();
        for (NeededFile file : needed) {
            files.faultOf(file, programs).ifPresent(fault -> faults.put(file, fault));
        }
        return faults;
    }

    private void visit(List<DatabaseState> chosen, BooleanSupplier mayContinue)
            throws IOException, InterruptedException {
        for (DatabaseState state : chosen) {
            if (mayContinue.getAsBoolean()) {
                visit(state);
            }
        }
    }

    private void visit(DatabaseState state) throws IOException, InterruptedException {
        long now = nanoTime.getAsLong();
        boolean readsCatalogs = state.urgency() != Urgency.NONE
                || state.wasInconclusive()
                || state.fault().isPresent()
                || defective.contains(state.database().name())
                || now - state.readAt() >= MAX_AGE.toNanos();
        DatabaseVisitor.Result result =
                visitor.visit(state.database(), readsCatalogs, installation.orElseThrow(), serverNeeds);
        if (result.isFault()) {
            state.failed(result.failure().orElseThrow(), now, pass);
            if (state.isConcludedSince(pass)) {
                recordMissingLocale(state);
            }
        } else if (result.failure().isPresent()) {
            state.endedWithoutResult(result.failure().get().isFromServer(), now);
        } else {
            state.loggedIn(now);
        }
        if (result.needs().isPresent()) {
            Needs needs = result.needs().get();
            state.read(needs, checkNewFiles(needs.files()), now, pass);
        }
    }

    private void publish() throws IOException, InterruptedException {
        Findings findings = new Findings(locales, fileFaults);
        findings.add(serverNeeds);
        findings.add(timeZones);
        states.values().forEach(findings::add);
        localeOfUsualLogin.ifPresent(locale -> findings.addLocale(locale, UpstreamConfig.DATABASE));

        // An operator who has repaired one database has probably repaired the others too.
        Set<String> before = defective;
        defective = findings.affectedDatabases();
        if (!defective.containsAll(before)) {
            long now = nanoTime.getAsLong();
            states.values().stream()
                    .filter(state -> defective.contains(state.database().name()))
                    .filter(state -> now - state.attemptedAt() >= VisitPlan.TURN.toNanos())
                    .forEach(state -> state.request(Urgency.ROUND));
        }

        Set<Defect.Key> refuted = new HashSet<>();
        for (Defect.Key key : others.checkedIn(states.values(), firstPassOfServer, latest.refuted())) {
            if (findings.refutes(key) || (!findings.mayHave(key) && isInstalledLibrary(key))) {
                refuted.add(key);
            }
        }
        boolean isChecked =
                isListed && states.values().stream().allMatch(state -> state.isConcludedSince(firstPassOfServer));
        latest = findings.toFitness(isChecked, refuted, installation.flatMap(Installation::architecture))
                .and(missingLinks);
        if (isListed && neededForPlatform().isEmpty()) {
            judgedRun = serverRun;
        }
        areAllDatabasesInaccessible = localeOfUsualLogin.isPresent()
                || (!states.isEmpty() && states.values().stream().allMatch(this::rejectsLogins));
    }

    private boolean rejectsLogins(DatabaseState state) {
        return state.fault().isPresent() || state.database().locales().stream().anyMatch(locales::isMissing);
    }

    /** Returns true if this host has the library, which only the other node's own configuration may need. */
    private boolean isInstalledLibrary(Defect.Key defect) throws IOException, InterruptedException {
        return defect.kind() == Defect.Kind.LIBRARY
                && installation.isPresent()
                && faultsOf(List.of(installation.get().loadedLibrary("", defect.subject(), serverNeeds.path())))
                        .isEmpty();
    }
}
