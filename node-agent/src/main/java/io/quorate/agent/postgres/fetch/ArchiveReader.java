package io.quorate.agent.postgres.fetch;

import io.quorate.agent.core.server.ServerError;
import io.quorate.agent.os.FileTree;
import io.quorate.agent.os.NamedPool;
import io.quorate.agent.os.ProgramRun;
import io.quorate.agent.postgres.backup.ObjectStoreProbe;
import io.quorate.agent.postgres.config.RepositoryTimeout;
import io.quorate.agent.postgres.config.ServerContext;
import io.quorate.agent.postgres.datadir.Deadline;
import io.quorate.agent.postgres.datadir.OperationFailed;
import io.quorate.agent.postgres.wal.WalSegments;
import io.quorate.common.SecretMask;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.DirectoryStream;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.function.Consumer;

/**
 * Fetches WAL segments from the archive. The restore command writes to a temporary name that PostgreSQL ignores, so a
 * command that hangs or outlives the agent adds no WAL. Timeline history files are never fetched.
 */
public final class ArchiveReader {
    /** How much WAL is fetched ahead of replay. */
    public static final long READ_AHEAD_BYTES = 128 << 20;

    private static final String TEMPORARY_PREFIX = "quorate_fetch.";
    private static final Duration RETRY_INTERVAL = Duration.ofSeconds(2);

    /** How long a segment may be missing or invalid. After a failover, another node may still be archiving it. */
    private static final Duration MISSING_TIMEOUT = Duration.ofSeconds(15);

    /** How long the archive may be unreadable. It is shorter than the time for which a rewind may make no progress. */
    private static final Duration ERROR_TIMEOUT = Duration.ofMinutes(3);

    private final ServerContext context;
    private final long segmentBytes;
    private final Consumer<String> progress;

    /** Receives the verified segments in the order of the request. It must move a file that it wants to keep. */
    @FunctionalInterface
    public interface Receiver {
        void accept(String name, Path file) throws IOException, OperationFailed;
    }

    private record Failure(String reason, Duration timeout) {}

    /**
     * Creates a reader. Only one reader of a server may be in use at a time.
     *
     * @param progress receives descriptions for the operator, on any thread
     */
    public ArchiveReader(ServerContext context, long segmentBytes, Consumer<String> progress) {
        this.context = context;
        this.segmentBytes = segmentBytes;
        this.progress = progress;
    }

    /** Returns the command that is currently configured, or empty if there is no archive to read. */
    public static Optional<RestoreCommand> command(ServerContext context) {
        return context.cluster().get().flatMap(RestoreCommand::of);
    }

    /**
     * Fetches the segments and passes them to the receiver on the calling thread. An interrupt kills the commands.
     *
     * @throws SegmentUnavailable if a segment cannot be fetched; the receiver has then got all earlier ones
     */
    public void fetch(List<String> names, Receiver receiver) throws IOException, OperationFailed, InterruptedException {
        // The name is unique, because a command of an earlier agent may still be writing to its own file.
        String prefix = TEMPORARY_PREFIX + UUID.randomUUID() + ".";
        int threads = command(context).map(RestoreCommand::concurrency).orElse(1);
        removeFiles(TEMPORARY_PREFIX);
        String obstacle = repositoryFailure().map(why -> ", but " + why).orElse("");
        try (NamedPool pool = new NamedPool("wal-fetch", threads)) {
            List<Future<Path>> files = names.stream()
                    .map(name -> pool.executor().submit(() -> fetchWithRetries(name, prefix + name, obstacle)))
                    .toList();
            for (int i = 0; i < names.size(); i++) {
                receiver.accept(names.get(i), await(files.get(i)));
            }
        } finally {
            removeFiles(prefix);
        }
    }

    /** Gives a fetched file the name under which PostgreSQL reads it, and keeps the archiver from archiving it again. */
    public void install(String name, Path file) throws IOException {
        new WalSegments(context.files().wal()).markArchived(context.writer(), name);
        context.writer().rename(file, context.files().wal().resolve(name));
    }

    private static Path await(Future<Path> file) throws IOException, OperationFailed, InterruptedException {
        try {
            return file.get();
        } catch (ExecutionException e) {
            if (e.getCause() instanceof OperationFailed failure) {
                throw failure;
            }
            throw new IOException("could not fetch a WAL segment: " + e.getCause(), e);
        }
    }

    /** Returns the error of an object store, which pgBackRest reports only after minutes. The fetch still waits for the store. */
    private Optional<String> repositoryFailure() throws OperationFailed, InterruptedException {
        Optional<RestoreCommand> command = command(context);
        return command.isPresent() && command.get() instanceof RestoreCommand.Repository repository
                ? new ObjectStoreProbe(context, repository.plan())
                        .failure(RepositoryTimeout.forOneRequest(
                                repository.plan().timeout()))
                : Optional.empty();
    }

    private Path fetchWithRetries(String name, String temporary, String obstacle)
            throws IOException, OperationFailed, InterruptedException {
        Path file = context.files().wal().resolve(temporary);
        Map<Duration, Deadline> deadlines = new HashMap<>();
        progress.accept("fetching WAL segment " + name + " from the archive" + obstacle);
        for (Optional<Failure> failure = fetchOnce(name, file); failure.isPresent(); failure = fetchOnce(name, file)) {
            remove(file);
            if (deadlines.computeIfAbsent(failure.get().timeout(), Deadline::in).hasPassed()) {
                throw new SegmentUnavailable(name, failure.get().reason());
            }
            progress.accept(
                    "retrying WAL segment " + name + ": " + failure.get().reason());
            Thread.sleep(RETRY_INTERVAL.toMillis());
        }
        return file;
    }

    /** Reads the settings for each attempt, so that the operator can correct a failing command. */
    private Optional<Failure> fetchOnce(String name, Path file)
            throws IOException, OperationFailed, InterruptedException {
        RestoreCommand command =
                command(context).orElseThrow(() -> new SegmentUnavailable(name, "no archive is configured"));
        SegmentCheck check = new SegmentCheck(context.cluster().get().orElseThrow(), segmentBytes);
        if (check.state().followed().isEmpty()) {
            throw new OperationFailed("the cluster has no primary");
        }
        if (!check.isOnRecordedHistory(name)) {
            return Optional.of(new Failure("it is not in the timeline history of the Raft log", MISSING_TIMEOUT));
        }
        Path data = context.files().data();
        List<String> arguments = new ArrayList<>(List.of(
                "/bin/sh", "-c", "umask 077 && cd \"$0\" && export PGDATA=\"$0\" && exec \"$@\"", data.toString()));
        arguments.addAll(command.arguments(data, name, data.relativize(file).toString()));
        Duration stall = RepositoryTimeout.of(context);
        ProgramRun run = context.programs()
                .runExternal(
                        arguments,
                        Deadline.afterStall(
                                stall, () -> Optional.of(file.toFile().length())),
                        line -> {});
        if (run.isTimedOut()) {
            return Optional.of(new Failure("the command " + RepositoryTimeout.exceeded(stall), ERROR_TIMEOUT));
        }
        if (!run.isSuccess()) {
            boolean isMissing = command.meansMissing(run.exitCode());
            String summary = ServerError.brief("the command "
                    + (command instanceof RestoreCommand.Shell shell
                            ? SecretMask.output(shell.template(), run.summary())
                            : run.summary()));
            return Optional.of(
                    isMissing
                            ? new Failure("it was not found (" + summary + ")", MISSING_TIMEOUT)
                            : new Failure(summary, ERROR_TIMEOUT));
        }
        try {
            Optional<String> defect = check.defect(name, file);
            if (defect.isEmpty()) {
                makeRecyclable(file);
            }
            return defect.map(reason -> new Failure(reason, MISSING_TIMEOUT));
        } catch (FileSystemException e) {
            // A command that uses sudo or a container can leave a file of another user.
            return Optional.of(new Failure("could not use the fetched file: " + e, ERROR_TIMEOUT));
        }
    }

    /**
     * Flushes the file, and prepares it for being recycled and overwritten by PostgreSQL. A command such as {@code ln}
     * or {@code cp} may have left it linked to the archive's own file, or read-only.
     */
    private void makeRecyclable(Path file) throws IOException {
        if (!Files.getAttribute(file, "unix:nlink").equals(1)) {
            Path copy = file.resolveSibling(file.getFileName() + ".copy");
            context.writer().copy(file, copy);
            context.writer().rename(copy, file);
        }
        Files.setPosixFilePermissions(
                file, Files.getPosixFilePermissions(context.files().control()));
        try (FileChannel channel = FileChannel.open(file, StandardOpenOption.WRITE)) {
            channel.force(true);
        }
    }

    private void removeFiles(String prefix) throws IOException {
        try (DirectoryStream<Path> files =
                Files.newDirectoryStream(context.files().wal(), prefix + "*")) {
            for (Path file : files) {
                remove(file);
            }
        }
    }

    /** Removes what a command has created. A command that takes {@code %p} for a directory creates one. */
    private static void remove(Path file) throws IOException {
        if (Files.isDirectory(file, LinkOption.NOFOLLOW_LINKS)) {
            FileTree.remove(file);
        } else {
            Files.deleteIfExists(file);
        }
    }
}
