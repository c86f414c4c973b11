package io.quorate.chaos.scenario;

import io.quorate.chaos.check.NodeReport;
import io.quorate.chaos.check.TimeInterval;
import io.quorate.chaos.history.Fault;
import io.quorate.chaos.history.History;
import io.quorate.chaos.history.HistoryFile;
import io.quorate.chaos.history.HistoryFile.Format;
import io.quorate.chaos.history.Recorder;
import io.quorate.chaos.lab.Host;
import io.quorate.chaos.lab.InfrastructureException;
import io.quorate.chaos.lab.Lab;
import io.quorate.chaos.nemesis.Injection;
import io.quorate.chaos.nemesis.Scene;
import io.quorate.chaos.report.HostLane;
import io.quorate.chaos.workload.Route;
import io.quorate.chaos.workload.Schema;
import io.quorate.chaos.workload.SustainedWrites;
import io.quorate.chaos.workload.Workload;
import io.quorate.proto.v1.ClusterStatus;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.concurrent.locks.LockSupport;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs one plan on a healthy lab. The clients start, each fault is injected and healed in turn, the clients stop, and
 * all data is read once more and compared. The lab is healthy again afterwards, unless the verdict says otherwise. Not
 * thread-safe.
 */
public final class ScenarioRun {
    static final Duration HEALTHY_TIMEOUT = Duration.ofMinutes(4);
    /** How long clients write before the first fault, so that there is data to lose. */
    private static final Duration FIRST_WRITES = Duration.ofSeconds(2);
    /** The fault-free period after the faults, for the checkers that test a healthy cluster. */
    private static final Duration CALM = Duration.ofSeconds(6);
    /**
     * The lease renewal interval. Each fault is delayed randomly by up to this time, so that faults hit every point
     * between two renewals.
     */
    private static final Duration RENEWAL = Duration.ofSeconds(1);

    /**
     * The time to wait for a timed checkpoint to start and finish, with the parameters of a plan with sustained writes.
     */
    private static final Duration SPREAD_CHECKPOINT = Duration.ofSeconds(60);

    /** The size of four WAL segments. */
    private static final long MIN_MEGABYTES = 64;

    private static final Logger LOG = LoggerFactory.getLogger(ScenarioRun.class);

    private final Lab lab;
    private final Plan plan;
    private final Path directory;
    private final SplittableRandom random;
    private final StatusWatch watch;
    private final List<String> objections = new ArrayList<>();

    /**
     * The data that a run produces for the checkers.
     *
     * @param objections the problems that the faults themselves reported through their {@link Injection}
     * @param calm the periods in which the cluster was healthy and no fault was active
     * @param lanes the roles that each host reported
     */
    public record RunData(
            Plan plan,
            History history,
            List<String> objections,
            List<NodeReport> reports,
            List<TimeInterval> calm,
            List<HostLane> lanes) {}

    /**
     * Prepares a run.
     *
     * @param parent the directory in which the run's own directory is created
     */
    public ScenarioRun(Lab lab, Plan plan, Path parent) {
        this.lab = lab;
        this.plan = plan;
        this.directory = parent.resolve(plan.directory());
        // Mix in the name, so that the plans of a tier, which share one seed, do not all inject faults at the same
        // moments.
        this.random = new SplittableRandom(plan.seed() + plan.name().hashCode());
        this.watch = new StatusWatch(lab);
        try {
            Files.createDirectories(directory);
        } catch (IOException e) {
            throw new UncheckedIOException("could not create " + directory, e);
        }
    }

    /**
     * Runs the plan.
     *
     * @throws InfrastructureException if no verdict is possible; all faults are healed in that case too
     */
    public RunData run() {
        try {
            return runScenario();
        } catch (RuntimeException | Error e) {
            lab.healAll();
            throw e;
        }
    }

    private RunData runScenario() {
        LOG.atInfo().addKeyValue("seed", plan.seed()).addKeyValue("plan", plan).log("starting a run");
        ClusterStatus before = watch.require("a healthy cluster", HEALTHY_TIMEOUT, StatusWatch::isHealthy);
        Route toPrimary = Route.toPrimary(lab.clients().get(0));
        String password = lab.applicationPassword();
        Schema.create(toPrimary, password);
        List<String> hosts =
                lab.hosts().stream().filter(Host::hasData).map(Host::name).toList();
        int concurrency = Workload.concurrency(lab.clients().size(), hosts.size());
        try (Recorder recorder = new Recorder(concurrency, System::nanoTime, files())) {
            List<TimeInterval> calm = new ArrayList<>();
            try (LaneWatch lanes = LaneWatch.start(lab, recorder);
                    Workload workload = Workload.start(
                            recorder, password, lab.clients(), hosts, before.getPrimary(), random.split())) {
                pause(FIRST_WRITES);
                if (plan.hasSustainedWrites()) {
                    injectUnderWrites(recorder, lanes, SustainedWrites.start(toPrimary, password));
                } else {
                    injectAll(recorder, lanes, () -> {});
                }
                if (watch.await(HEALTHY_TIMEOUT, StatusWatch::isHealthy).isPresent()) {
                    calm.add(calm(recorder));
                }
                workload.stop();
                workload.runFinalReads(toPrimary);
                List<NodeReport> reports = new FinalReports(lab).reports();
                return new RunData(plan, recorder.history(), objections, reports, calm, lanes.end());
            }
        }
    }

    private void injectAll(Recorder recorder, LaneWatch lanes, Runnable beforeEach) {
        for (int id = 0; id < plan.strikes().size(); id++) {
            beforeEach.run();
            strike(id, plan.strikes().get(id), recorder);
            lanes.collectFenceEvents();
        }
    }

    /** Keeps writing until the last old primary has rejoined, because its rewind depends on WAL that the writes push out. */
    private void injectUnderWrites(Recorder recorder, LaneWatch lanes, SustainedWrites writes) {
        long clones = lab.clones();
        try (writes) {
            injectAll(recorder, lanes, () -> awaitSpreadCheckpoint(writes));
            if (watch.await(HEALTHY_TIMEOUT, StatusWatch::isHealthy).isEmpty()) {
                objections.add("the cluster did not become healthy under sustained writes within " + HEALTHY_TIMEOUT);
            }
        }
        LOG.atInfo().addKeyValue("megabytes", writes.megabytes()).log("the sustained writes have ended");
        if (lab.clones() > clones) {
            objections.add("a node was cloned, although a rewind should have been enough");
        }
    }

    private static void awaitSpreadCheckpoint(SustainedWrites writes) {
        long before = writes.megabytes();
        long begin = System.nanoTime();
        pause(SPREAD_CHECKPOINT);
        while (writes.megabytes() - before < MIN_MEGABYTES) {
            if (System.nanoTime() - begin > HEALTHY_TIMEOUT.toNanos()) {
                throw new InfrastructureException("only " + (writes.megabytes() - before) + " MB were written in "
                        + HEALTHY_TIMEOUT + ": the scenario needs " + MIN_MEGABYTES + " MB before each fault");
            }
            pause(RENEWAL);
        }
    }

    /** Waits a few seconds without a fault, in which writes must be acknowledged, and returns that interval. */
    private static TimeInterval calm(Recorder recorder) {
        long from = recorder.now();
        pause(CALM);
        return new TimeInterval(from, recorder.now());
    }

    private List<HistoryFile> files() {
        return List.of(
                new HistoryFile(directory.resolve("history.edn"), Format.EDN),
                new HistoryFile(directory.resolve("history.jsonl"), Format.JSON_LINES));
    }

    private void strike(int id, PlannedFault strike, Recorder recorder) {
        ClusterStatus now = watch.require("a healthy cluster", HEALTHY_TIMEOUT, StatusWatch::isHealthy);
        pause(Duration.ofMillis(random.nextLong(RENEWAL.toMillis())));
        Scene scene = new Scene(
                lab, now.getPrimary(), now.getLease().getEpoch(), now.getCoordinator(), random.split(), recorder);
        Fault planned = new Fault(
                id,
                strike.nemesis().name(),
                Fault.Stage.INJECT,
                strike.nemesis().keepsMajority(),
                List.of(),
                Optional.empty());
        recorder.nemesis(planned);
        Injection injection = strike.nemesis().inject(scene);
        Fault fault = new Fault(
                id, planned.name(), Fault.Stage.INJECT, planned.keepsMajority(), injection.targets(), Optional.empty());
        recorder.nemesis(fault);
        LOG.atInfo().addKeyValue("targets", injection.targets()).log("injected {}", strike);
        try {
            pause(strike.hold());
        } finally {
            Fault healing = fault.healed();
            healing = injection.evidence().get().map(healing::withEvidence).orElse(healing);
            recorder.nemesis(healing);
            injection.heal().run();
            recorder.nemesis(healing);
            List<String> found = injection.violations().get();
            found.forEach(objection -> LOG.atWarn().log("{}: {}", strike, objection));
            objections.addAll(found);
        }
    }

    private static void pause(Duration duration) {
        long end = System.nanoTime() + duration.toNanos();
        while (System.nanoTime() - end < 0) {
            LockSupport.parkNanos(end - System.nanoTime());
        }
    }
}
