package io.quorate.agent.postgres.rewind;

import io.quorate.agent.core.server.Upstream;
import io.quorate.agent.os.ProgramRun;
import io.quorate.agent.postgres.archive.RescuedWal;
import io.quorate.agent.postgres.config.ManagedFiles;
import io.quorate.agent.postgres.config.ServerContext;
import io.quorate.agent.postgres.datadir.DataDirectoryProbe;
import io.quorate.agent.postgres.datadir.Deadline;
import io.quorate.agent.postgres.datadir.OperationFailed;
import io.quorate.agent.postgres.datadir.Problems.ProgressNote;
import io.quorate.agent.postgres.datadir.UnfinishedRejoin.Boundary;
import io.quorate.agent.postgres.session.StandbyName;
import io.quorate.agent.postgres.session.UpstreamConfig;
import io.quorate.agent.postgres.wal.WalSegments;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;

/** Runs pg_rewind once, and restores the files of Quorate that it removes or replaces. The data directory must be marked as unfinished. */
public final class RewindProgram {
    /** With {@code --progress}, pg_rewind prints this just before "the point of no return" ({@code pg_rewind.c}). */
    private static final String CHANGES_BEGIN = "need to copy";

    private final ServerContext context;
    private final ProgressNote note;

    public RewindProgram(ServerContext context, ProgressNote note) {
        this.context = context;
        this.note = note;
    }

    /**
     * The result of one run of pg_rewind.
     *
     * @param failure the cause, if pg_rewind failed
     * @param mayHaveChanged false only if it is certain that the data directory is unchanged
     */
    public record Outcome(Optional<String> failure, boolean mayHaveChanged) {
        public void requireSuccess() throws OperationFailed {
            if (failure.isPresent()) {
                throw new OperationFailed(failure.get());
            }
        }
    }

    /**
     * Runs pg_rewind with the given upstream server as its source.
     *
     * @param stallLimit how long pg_rewind may run without making progress
     */
    public Outcome run(Upstream upstream, long segmentBytes, Duration stallLimit)
            throws IOException, OperationFailed, InterruptedException {
        context.fence().restore();
        WalSegments wal = new WalSegments(context.files().wal());
        Set<String> unarchived = wal.unarchived();
        TransferProgress progress = new TransferProgress(note);
        AtomicBoolean hasBegunChanges = new AtomicBoolean();
        Deadline deadline = Deadline.afterIdleProgram(stallLimit).extendedBy(() -> {
            if (!hasBegunChanges.get()) {
                note.show("reading the WAL since the last common checkpoint");
            }
            return progress.measure();
        });
        ProgramRun run;
        CopiedWalFlush flush = CopiedWalFlush.start(context.files().wal(), segmentBytes, WalFiles::sync);
        try (flush) {
            run = context.programs().run("pg_rewind", arguments(upstream), deadline, line -> {
                hasBegunChanges.compareAndSet(false, line.contains(CHANGES_BEGIN));
                progress.read(line);
            });
        } catch (OperationFailed | InterruptedException e) {
            new RescuedWal(context).keepRemoved();
            throw e;
        }
        context.rejoin().reached(Boundary.PROGRAM_ENDED);
        context.fence().restore();
        new RescuedWal(context).keepRemoved();
        wal.correctStatusAfterRewind(context.writer(), unarchived);
        context.rejoin().reached(Boundary.FENCE_RESTORED);
        new ManagedFiles(context).cleanAutoConfig(context.files().data());
        if (hasBegunChanges.get()) {
            new ManagedFiles(context).removeOverridesOfSource(context.files().data());
        }
        if (run.isSuccess()) {
            flush.requireSuccess(stallLimit);
        }
        Optional<String> failure = run.isSuccess()
                ? Optional.empty()
                : Optional.of(TransferProgress.failure(
                        "pg_rewind", run, context.settings().node(), upstream.node()));
        return new Outcome(failure, hasBegunChanges.get() || !run.isReadToEnd());
    }

    private List<String> arguments(Upstream upstream) {
        String conninfo = UpstreamConfig.programConninfo(
                StandbyName.forClone(context.settings().node()),
                upstream,
                context.files().passwords(),
                DataDirectoryProbe.majorVersion(context.files().data()).orElse(0));
        return List.of(
                "-D",
                context.files().data().toString(),
                "--source-server=" + conninfo + " dbname=" + UpstreamConfig.DATABASE,
                "--progress",
                "--no-ensure-shutdown");
    }
}
