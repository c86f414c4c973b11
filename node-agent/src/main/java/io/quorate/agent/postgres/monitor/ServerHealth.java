package io.quorate.agent.postgres.monitor;

import io.quorate.agent.core.observation.Defect;
import io.quorate.agent.core.observation.Fitness;
import io.quorate.agent.core.observation.HealthCondition;
import io.quorate.agent.core.observation.HealthIssue;
import io.quorate.agent.core.observation.HealthReport;
import io.quorate.agent.core.observation.MissingData;
import io.quorate.agent.os.LockFile;
import io.quorate.agent.os.Task;
import io.quorate.agent.os.TaskRunner;
import io.quorate.agent.postgres.config.ServerContext;
import io.quorate.agent.postgres.datadir.Deadline;
import io.quorate.agent.postgres.datadir.ServerFiles;
import io.quorate.agent.postgres.fitness.FitnessCheck;
import io.quorate.agent.postgres.health.HealthProbe;
import io.quorate.agent.postgres.health.KnownDamage;
import io.quorate.agent.postgres.health.LoginCheck;
import io.quorate.agent.postgres.slots.ConsumerSlots;
import io.quorate.common.host.FailureText;
import java.io.IOException;
import java.nio.file.Files;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeoutException;
import java.util.function.LongSupplier;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps the latest result of the {@link HealthProbe}, and reports the state as unknown when that result is old. One thread polls; {@link
 * #report} may be called from any thread and never blocks.
 */
public final class ServerHealth implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(ServerHealth.class);

    /** The minimum time between two probes, so that a burst of events does not slow down a change of the primary. */
    private static final Duration INTERVAL = Duration.ofSeconds(1);

    /** The probe interval while each probe costs a new backend, or leaves a rejection in the server log. */
    private static final Duration INTERVAL_WITHOUT_SESSION = Duration.ofSeconds(4);

    private static final Duration STALE = Duration.ofSeconds(30);
    private static final String NO_ANSWER = "the server or one of its disks does not respond";

    private final ServerContext context;
    private final LongSupplier nanoTime;
    private final KnownDamage damage;
    private final VolumeMonitor volumes;
    private final LoginCheck logins;
    private final FitnessCheck fitness;
    private final TaskRunner fitnessTask = new TaskRunner(Task.FITNESS, this::checkFitness);
    private volatile List<Defect> reportedDefects = List.of();
    private volatile Optional<String> serverRun = Optional.empty();
    private HealthProbe probe;
    private long nextProbe;
    private volatile Result latest;
    private volatile List<HealthIssue> lowSpace = List.of();
    private volatile List<HealthIssue> damaged = List.of();

    private record Result(HealthReport report, long at, String failure) {}

    public ServerHealth(ServerContext context, LongSupplier nanoTime) {
        this.context = context;
        this.nanoTime = nanoTime;
        this.damage = new KnownDamage(context);
        this.volumes = new VolumeMonitor(context, nanoTime);
        this.logins = new LoginCheck(context, nanoTime);
        this.fitness = new FitnessCheck(context, nanoTime, logins);
        this.probe = new HealthProbe(context, damage, nanoTime);
        long now = nanoTime.getAsLong();
        this.nextProbe = now;
        this.latest = new Result(HealthReport.UNCHECKED, now, NO_ANSWER);
    }

    /**
     * Runs the checks that are due. A server that has just started is checked immediately.
     *
     * @param mayConnect false while the agent must leave the server to the operator
     */
    public void poll(boolean mayConnect) {
        volumes.poll();
        try {
            Optional<String> running = mayConnect ? runningServer() : Optional.empty();
            if (running.isEmpty() || !running.equals(serverRun)) {
                forgetServer();
                serverRun = running;
            }
            if (running.isPresent() && nanoTime.getAsLong() - nextProbe >= 0) {
                runProbe();
            }
        } catch (IOException | SQLException | RuntimeException e) {
            LOG.atDebug().setCause(e).log("could not check the state of PostgreSQL");
            latest = new Result(latest.report(), latest.at(), FailureText.of(e));
        }
        if (serverRun.isPresent()) {
            logins.poll();
        }
        checkSpace();
    }

    /** Updates the known damage, given the findings in the reports of all nodes. Must be called by the polling thread. */
    public void checkDamage(List<MissingData> reported) {
        try {
            for (MissingData found : reported) {
                if (found.node().equals(context.settings().node())) {
                    damage.learn(found);
                }
            }
            damaged = damage.issues();
        } catch (IOException e) {
            damaged = Stream.concat(
                            damaged.stream().filter(issue -> issue.condition() == HealthCondition.DATA_DAMAGED),
                            Stream.of(HealthCondition.CHECK_FAILED.issue("could not check the known damage: " + e)))
                    .toList();
        }
    }

    /** Returns the task that checks this node's {@link Fitness}. It has its own thread, so that a slow visit delays no other check. */
    public TaskRunner fitnessTask() {
        return fitnessTask;
    }

    /** Sets the defects that the other nodes report, each of which this node then confirms or refutes. */
    public void compareFitness(List<Defect> reported) {
        reportedDefects = List.copyOf(reported);
    }

    private boolean checkFitness() throws IOException, InterruptedException {
        // The server may have been restarted and judged since the last poll.
        Optional<String> server = serverRun.isPresent() || isInMaintenance() ? runningServer() : Optional.empty();
        if (server.isEmpty()) {
            return true;
        }
        if (isInMaintenance()) {
            // An operator may start the server after a system upgrade, and /replica must then fail.
            fitness.judge(server.get(), () -> true);
            fitness.endJudging(server.get());
            return true;
        }
        boolean isIdle = fitness.run(server.get(), reportedDefects);
        // A failed visit must not wait for the next poll, which can be 10 s away.
        logins.poll();
        return isIdle && logins.isIdle();
    }

    private Optional<String> serverToVisit() {
        return isInMaintenance() ? Optional.empty() : serverRun;
    }

    private boolean isInMaintenance() {
        return context.cluster()
                .get()
                .filter(state -> state.isInMaintenance(context.settings().node()))
                .isPresent();
    }

    /**
     * Visits the databases now, those with the oldest results first, and returns the node's fitness when all have been visited or the
     * limit has passed. May be called from any thread except the control loop.
     */
    public Fitness recheckFitness(Duration limit) throws InterruptedException {
        Deadline deadline = Deadline.in(limit);
        awaitVisits(deadline, () -> {
            Optional<String> server = serverToVisit();
            if (server.isPresent()) {
                fitness.runRound(
                        server.get(),
                        () -> !deadline.hasPassed() && serverToVisit().equals(server));
            }
        });
        return report().fitness();
    }

    /** Determines the platform of the running server, once after each start. May be called from any thread except the control loop. */
    void judgeFitness(Duration limit) throws IOException, InterruptedException {
        Optional<String> server = runningServer().filter(run -> !fitness.isJudged(run));
        if (server.isPresent()) {
            Deadline deadline = Deadline.in(limit);
            awaitVisits(deadline, () -> fitness.judge(server.get(), () -> !deadline.hasPassed()));
            fitness.endJudging(server.get());
        }
    }

    void visitFirst(Set<String> databases) {
        fitness.visitFirst(databases);
    }

    /** Returns the findings about the data and the volumes. Never blocks. */
    Fitness fitnessOfData() {
        return fitness.latest(reportedDefects).and(volumes.defects()).and(volumes.usedTablespaces());
    }

    private void awaitVisits(Deadline deadline, TaskRunner.Action visits) throws InterruptedException {
        FutureTask<Boolean> round = new FutureTask<>(() -> {
            visits.run();
            return true;
        });
        try {
            var _ = fitnessTask.execute(round) && deadline.await(round);
        } catch (TimeoutException incomplete) {
            LOG.atDebug().log("could not visit all databases {}", deadline.describe());
        } catch (ExecutionException e) {
            LOG.atWarn().log("could not check whether this node can serve its data: {}", String.valueOf(e.getCause()));
        }
    }

    /** Returns true if nothing needs to be followed closely. Must be called by the polling thread. */
    public boolean isIdle() {
        return probe.isIdle()
                && logins.isIdle()
                && report().issues().stream().allMatch(issue -> issue.condition() == HealthCondition.SERVER_OUTDATED);
    }

    /**
     * Identifies the postmaster by the PID and the start time in its lock file. Returns empty unless it accepts
     * connections.
     */
    private Optional<String> runningServer() throws IOException {
        return LockFile.read(context.files().data())
                .filter(file -> file.status()
                        .filter(status -> !status.equals("starting") && !status.equals("stopping"))
                        .isPresent())
                .filter(file -> file.pid().flatMap(ProcessHandle::of).isPresent())
                .map(file -> file.lines().get(0) + " " + file.lines().get(2));
    }

    /** Returns false only if the server is known to have no slots other than those of the nodes. */
    public boolean mayHaveSlots() {
        try {
            return ConsumerSlots.hasSlots(context);
        } catch (IOException e) {
            LOG.atDebug().setCause(e).log("could not list the replication slots");
            return true;
        }
    }

    public LossProbe losses() {
        return new LossProbe(context);
    }

    public ServerFiles files() {
        return context.files();
    }

    /** Returns true if the server that the agent manages is running. May be called from any thread. */
    public boolean isRunning() {
        return serverRun.isPresent() && Files.exists(files().data().resolve("postmaster.pid"));
    }

    private void forgetServer() {
        logins.forgetServer();
        probe.close();
        probe = new HealthProbe(context, damage, nanoTime);
        nextProbe = nanoTime.getAsLong();
        latest = new Result(HealthReport.UNCHECKED, nextProbe, NO_ANSWER);
    }

    private void runProbe() throws IOException, SQLException {
        try {
            latest = new Result(probe.run(), nanoTime.getAsLong(), NO_ANSWER);
        } finally {
            nextProbe = nanoTime.getAsLong() + (probe.hasSession() ? INTERVAL : INTERVAL_WITHOUT_SESSION).toNanos();
        }
    }

    private void checkSpace() {
        try {
            lowSpace = HealthProbe.lowSpace(context);
        } catch (IOException | RuntimeException e) {
            lowSpace =
                    List.of(HealthCondition.CHECK_FAILED.issue("could not measure disk space: " + FailureText.of(e)));
        }
    }

    /**
     * Returns the latest health report. The issues of an old result are kept, because nothing has shown that they are
     * resolved.
     */
    public HealthReport report() {
        Result result = latest;
        HealthReport report = withInaccessibleDatabases(result.report()
                        .withFitness(fitnessOfData().and(logins.defects()))
                        .and(logins.issues()))
                .and(lowSpace)
                .and(damaged)
                .withMissingData(Stream.concat(context.problems().missingData().stream(), damage.examples().stream())
                        .distinct()
                        .toList())
                .and(context.problems().reported(ProgramCheck.TOPIC).stream()
                        .map(HealthCondition.PROGRAMS_UNAVAILABLE::issue)
                        .toList())
                .and(context.problems().reported(ConfigFileCheck.TOPIC).stream()
                        .map(HealthCondition.CONFIGURATION_INVALID::issue)
                        .toList());
        return nanoTime.getAsLong() - result.at() < STALE.toNanos()
                ? report
                : report.and(List.of(HealthCondition.CHECK_FAILED.issue(
                        "no check has succeeded for " + STALE.toSeconds() + " s: " + result.failure())));
    }

    /** Reports a server on which every database rejects logins for a defect of its own, which the open sessions do not show. */
    private HealthReport withInaccessibleDatabases(HealthReport report) {
        if (!fitness.areAllDatabasesInaccessible() || serverRun.isEmpty() || !logins.isIdle()) {
            return report;
        }
        String cause = "no database accepts a new session";
        HealthReport unfit = report.withFitness(report.fitness()
                .and(List.of(new Defect(
                        Defect.Kind.SESSIONS, LoginCheck.SUBJECT, "", cause, "repair the node's other defects"))));
        return report.has(HealthCondition.CONNECTIONS_REFUSED)
                ? unfit
                : unfit.and(List.of(HealthCondition.CONNECTIONS_REFUSED.issue(cause)));
    }

    /** Closes the probe's session. Must be called by the polling thread. */
    @Override
    public void close() {
        fitnessTask.close();
        probe.close();
    }
}
