package io.quorate.agent.postgres.archive;

import io.quorate.agent.os.DaemonThreads;
import io.quorate.agent.os.ProgramRun;
import io.quorate.agent.postgres.config.RepositoryTimeout;
import io.quorate.agent.postgres.config.ServerContext;
import io.quorate.agent.postgres.datadir.Deadline;
import io.quorate.agent.postgres.datadir.OperationFailed;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeoutException;

/** One run of archive_command on its own thread, so that the caller can do other work while a slow archive receives the file. */
record ArchiveRun(Path file, Duration limit, FutureTask<ProgramRun> task) {

    static ArchiveRun start(ServerContext context, String command, Path file) {
        Duration limit = RepositoryTimeout.of(context);
        String expanded = ArchiveCommand.expand(command, file.toString(), String.valueOf(file.getFileName()));
        FutureTask<ProgramRun> task = new FutureTask<>(() -> context.programs().archive(expanded, Deadline.in(limit)));
        DaemonThreads.create("late-archiving", task).start();
        return new ArchiveRun(file, limit, task);
    }

    /** Returns the result, or empty if the command is still running at the deadline. An interrupt kills the command. */
    Optional<ProgramRun> await(Deadline deadline) throws OperationFailed, InterruptedException {
        try {
            return Optional.of(deadline.await(task));
        } catch (TimeoutException stillRunning) {
            return Optional.empty();
        } catch (ExecutionException e) {
            throw new OperationFailed("could not run archive_command", e);
        } catch (InterruptedException e) {
            kill();
            throw e;
        }
    }

    void kill() {
        task.cancel(true);
    }
}
