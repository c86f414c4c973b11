package io.quorate.chaos.scenario;

import io.quorate.chaos.check.CheckResult;
import io.quorate.chaos.check.Verdict;
import io.quorate.chaos.lab.Host;
import io.quorate.chaos.lab.Lab;
import io.quorate.chaos.lab.Shape;
import io.quorate.chaos.report.ReportFiles;
import io.quorate.chaos.report.ResultsTable;
import io.quorate.chaos.report.Run;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Runs the plans of one test class, and reuses the lab as long as they need the same topology. Each plan writes its
 * report to {@code target/chaos}. With {@code -Dchaos.resume}, a plan that has results from an aborted run keeps its
 * verdict and is not run again.
 */
final class Tier implements AutoCloseable {
    private static final Path LABS = Path.of("target/lab");
    private static final Path REPORTS = Path.of(Shape.isEagerRequested() ? "target/chaos-eager" : "target/chaos");

    private final List<Path> results = new ArrayList<>();
    private @Nullable Lab lab;

    /**
     * The outcome of a plan.
     *
     * @param text the description for logs and failure messages
     */
    record PlanOutcome(Verdict verdict, String text) {}

    /** Runs the plan and writes its report, or returns the stored outcome when resuming. */
    PlanOutcome runOrResume(Plan plan) {
        Path file = REPORTS.resolve(plan.directory()).resolve(ReportFiles.RESULTS);
        if (Boolean.getBoolean("chaos.resume") && Files.exists(file)) {
            results.add(file);
            PlanOutcome before = new PlanOutcome(ResultsTable.verdict(file), "run before: " + file);
            System.out.println(before.verdict() + " " + before.text());
            return before;
        }
        Run run = run(plan);
        return new PlanOutcome(run.verdict(), text(run));
    }

    /** Runs the plan and writes its report, regardless of the verdict. */
    Run run(Plan plan) {
        Lab lab = lab(plan);
        ScenarioRun.RunData remains = new ScenarioRun(lab, plan, REPORTS).run();
        Set<String> hosts = lab.hosts().stream().map(Host::name).collect(Collectors.toSet());
        List<CheckResult> verdicts = RunChecks.of(remains, hosts);
        Run run = new Run(plan.name(), plan.seed(), remains.history(), verdicts, remains.lanes());
        ReportFiles.write(REPORTS.resolve(plan.directory()), run);
        results.add(REPORTS.resolve(plan.directory()).resolve(ReportFiles.RESULTS));
        System.out.println(text(run));
        return run;
    }

    /** Waits until a fault on the coordinator does not also hit the primary, as it can in a new cluster. */
    void awaitCoordinatorApartFromPrimary(Plan plan) {
        new StatusWatch(lab(plan))
                .require(
                        "a coordinator on another host than the primary",
                        ScenarioRun.HEALTHY_TIMEOUT,
                        status -> StatusWatch.isHealthy(status)
                                && !status.getCoordinator().equals(status.getPrimary()));
    }

    private Lab lab(Plan plan) {
        Shape shape = Shape.isEagerRequested() ? plan.shape().eager() : plan.shape();
        Optional<Lab> standing = Optional.ofNullable(lab);
        if (standing.isPresent() && standing.get().shape().equals(shape)) {
            return standing.get();
        }
        close();
        Lab started = Lab.start(shape, LABS);
        lab = started;
        return started;
    }

    /** Writes a human-readable table of all plans run so far. */
    void writeTable(String name) {
        ResultsTable.write(REPORTS.resolve(name), results);
    }

    /** Formats each checker's verdict and findings for logs and failure messages. */
    static String text(Run run) {
        return run.verdict() + " " + run.scenario() + ", seed " + run.seed() + "\n"
                + run.results().stream()
                        .map(result -> "    " + result.verdict() + " " + result.checker() + ": " + result.reason() + " "
                                + result.figures()
                                + result.offences().stream()
                                        .map(offence -> "\n        " + offence)
                                        .collect(Collectors.joining()))
                        .collect(Collectors.joining("\n"));
    }

    @Override
    public void close() {
        Lab ended = lab;
        lab = null;
        if (ended != null) {
            ended.close();
        }
    }
}
