package io.quorate.agent.feature.upgrade;

import io.quorate.agent.core.server.ActionResult;
import io.quorate.agent.feature.upgrade.check.UpgradeCheck;
import io.quorate.agent.feature.upgrade.model.Findings;
import io.quorate.agent.feature.upgrade.model.MajorUpgrade;
import io.quorate.agent.feature.upgrade.model.OfflineRestore;
import io.quorate.agent.feature.upgrade.model.Replacement;
import io.quorate.agent.os.DataDirectoryProcesses;
import io.quorate.agent.os.ProcessWork;
import io.quorate.agent.os.Progress;
import io.quorate.agent.os.ServerProcesses;
import io.quorate.agent.postgres.config.ServerContext;
import io.quorate.agent.postgres.datadir.Deadline;
import io.quorate.agent.postgres.datadir.OperationFailed;
import io.quorate.agent.postgres.datadir.Problems;
import io.quorate.agent.postgres.datadir.Staging;
import io.quorate.agent.postgres.lifecycle.Attempts;
import io.quorate.agent.postgres.rejoin.DataDirectorySwap;
import io.quorate.agent.postgres.staging.ReplacementDirectories;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.stream.Stream;

/** Implements {@link MajorUpgrade} for the PostgreSQL server on this machine. */
public final class LocalUpgrade implements MajorUpgrade {
    private static final Duration SHORT = Duration.ofSeconds(10);

    private final ServerContext context;
    private final AtomicBoolean isPreparing;

    /**
     * Creates the adapter.
     *
     * @param isPreparing is set from {@link #prepare} until {@link #execute} or {@link #discard}, and keeps a start of the
     *     server from deleting the directory that a program is writing to
     */
    public LocalUpgrade(ServerContext context, AtomicBoolean isPreparing) {
        this.isPreparing = isPreparing;
        this.context = context;
    }

    @Override
    public ActionResult<Findings> prepare(
            Replacement order, boolean isDryRun, Consumer<String> phases, Duration limit) {
        String shownAs = order.operation() + (isDryRun ? " check" : "");
        return whileWorking(
                (isDryRun ? "check the " : "prepare the ") + order.operation(), shownAs, limit, deadline -> {
                    new DataDirectorySwap(context).requireRenamable();
                    ReplacementRun run = ReplacementRun.of(context, order);
                    Findings findings = run.check(deadline);
                    if (!findings.obstacles().isEmpty() || new UpgradeCheck(context).isStandby(deadline)) {
                        return findings;
                    }
                    isPreparing.set(true);
                    return run.prepare(findings, isDryRun, phases, deadline);
                });
    }

    @Override
    public Optional<OfflineRestore> offlineRestore() {
        return Optional.of(new LocalOfflineRestore(context));
    }

    @Override
    public ActionResult<Void> discard() {
        if (!isPreparing.get()) {
            return ActionResult.done();
        }
        try {
            return Attempts.runAndCatch("remove the prepared data", SHORT, deadline -> {
                for (Staging staging : Staging.values()) {
                    if (!new DataDirectoryProcesses(staging.incoming(context.files())).killAll(SHORT)) {
                        throw new OperationFailed("could not kill the temporary server");
                    }
                    new ReplacementDirectories(context, staging).discardNew();
                }
                return ActionResult.done();
            });
        } finally {
            isPreparing.set(false);
        }
    }

    /**
     * Runs a step whose deadline is extended while it makes progress. pg_upgrade and a restore mostly wait for
     * temporary servers, which are not their descendants, so the work of those servers is measured too.
     */
    private <T> ActionResult<T> whileWorking(String operation, String shownAs, Duration stall, Attempts.Step<T> step) {
        List<ServerProcesses> servers = Stream.of(Staging.values())
                .flatMap(staging -> Stream.of(staging.incoming(context.files()), staging.outgoing(context.files())))
                .<ServerProcesses>map(DataDirectoryProcesses::new)
                .toList();
        ProcessWork work = new ProcessWork(
                () -> servers.stream().flatMap(each -> each.all().stream()).toList());
        try (Problems.ProgressNote note = context.problems().progressOf(shownAs)) {
            Progress shown = note.showing(work, () -> (work.bytesWritten() >> 20) + " MB written by temporary servers");
            return Attempts.runAndCatch(
                    operation,
                    stall,
                    fixed -> ActionResult.done(
                            step.run(Deadline.afterIdleProgram(stall).extendedBy(shown))));
        }
    }

    @Override
    public ActionResult<NewSystem> execute(Replacement order, Findings prepared, Duration limit) {
        isPreparing.set(false);
        return whileWorking(
                order.operation(),
                order.operation(),
                limit,
                deadline -> ReplacementRun.of(context, order).createNewData(prepared, deadline));
    }

    @Override
    public ActionResult<Void> analyze(int majorVersion, Duration limit) {
        return Attempts.runAndCatch("rebuild the planner statistics", limit, deadline -> {
            StagedAnalyze.run(context, majorVersion, deadline);
            return ActionResult.done();
        });
    }

    @Override
    public ActionResult<Void> abandon() {
        return Attempts.runAndCatch("abandon the new data", SHORT, deadline -> {
            ReplacementDirectories.abandonAll(context);
            return ActionResult.done();
        });
    }
}
