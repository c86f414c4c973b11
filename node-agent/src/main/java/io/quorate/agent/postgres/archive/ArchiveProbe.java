package io.quorate.agent.postgres.archive;

import io.quorate.agent.os.ProgramRun;
import io.quorate.agent.postgres.config.RepositoryTimeout;
import io.quorate.agent.postgres.config.ServerContext;
import io.quorate.agent.postgres.datadir.Deadline;
import io.quorate.agent.postgres.datadir.OperationFailed;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;

/**
 * Checks whether the archive has a file, if the form of {@code archive_command} shows how to. The exit code of a command that refuses an existing
 * file does not distinguish that from an outage. The checks change nothing in the archive, and run as PostgreSQL's user.
 */
final class ArchiveProbe {
    /** The time limit for reading one file in an archive directory. */
    private static final Duration LIMIT = Duration.ofSeconds(20);

    private static final int ABSENT = 10;
    private static final int DIFFERENT = 11;

    /** The exit code of {@code pgbackrest archive-get} for a file that the repository does not have. */
    private static final int NOT_IN_REPOSITORY = 1;

    enum Result {
        PRESENT,
        ABSENT,
        /** The archive has a file of that name with other content, such as an interrupted copy. */
        DIFFERENT,
        UNKNOWN
    }

    private final ServerContext context;
    private final String command;

    /**
     * Creates a probe for the archive that the command writes to.
     *
     * @param command the archive_command, or empty if an archive library is in use
     */
    ArchiveProbe(ServerContext context, String command) {
        this.context = context;
        this.command = command;
    }

    /** Compares a local file with the archive directory's. An identical file counts only once it is flushed: the command may have failed at that. */
    Result compare(Path file) throws IOException, InterruptedException {
        Optional<String> destination = ArchiveCommand.destination(command, String.valueOf(file.getFileName()));
        if (destination.isEmpty()) {
            return Result.UNKNOWN;
        }
        ProgramRun run = run("ours=" + quoted(file) + "; theirs=" + destination.get() + "\n"
                + "test -e \"$theirs\" || exit " + ABSENT + "\n"
                + "flush() { sync \"$theirs\" \"${theirs%/*}/\" && exit 0; exit 1; }\n"
                + "cmp -s \"$ours\" \"$theirs\" && flush\n"
                + "test $? = 1 || exit 1\n"
                + "gzip -t <\"$theirs\" && gzip -dc <\"$theirs\" | cmp -s \"$ours\" - && flush\n"
                + "exit " + DIFFERENT);
        return result(run, ABSENT);
    }

    /** Searches the archive for a segment that this node does not have. */
    Result find(String name, long segmentBytes) throws IOException, InterruptedException {
        Optional<String> destination = ArchiveCommand.destination(command, name);
        if (destination.isPresent()) {
            ProgramRun run = run("theirs=" + destination.get() + "\n"
                    + "test -e \"$theirs\" || exit " + ABSENT + "\n"
                    + "size=$(wc -c <\"$theirs\") || exit 1\n"
                    + "test \"$size\" -eq " + segmentBytes + " || gzip -t <\"$theirs\" || exit " + DIFFERENT);
            return result(run, ABSENT);
        }
        Path copy = context.files().state().resolve("archive_probe");
        Optional<String> fetch = ArchiveCommand.fetch(command, name, quoted(copy));
        if (fetch.isEmpty()) {
            return Result.UNKNOWN;
        }
        try {
            return result(run(fetch.get(), RepositoryTimeout.of(context)), NOT_IN_REPOSITORY);
        } finally {
            Files.deleteIfExists(copy);
        }
    }

    private static Result result(ProgramRun run, int codeIfAbsent) {
        if (run.isSuccess()) {
            return Result.PRESENT;
        }
        if (!run.isTimedOut() && run.exitCode() == codeIfAbsent) {
            return Result.ABSENT;
        }
        return !run.isTimedOut() && run.exitCode() == DIFFERENT ? Result.DIFFERENT : Result.UNKNOWN;
    }

    private ProgramRun run(String script) throws IOException, InterruptedException {
        return run(script, LIMIT);
    }

    private ProgramRun run(String script, Duration limit) throws IOException, InterruptedException {
        try {
            return context.programs().archive(script, Deadline.in(limit));
        } catch (OperationFailed e) {
            throw new IOException(e.getMessage(), e);
        }
    }

    private static String quoted(Path path) {
        return "'" + path.toString().replace("'", "'\\''") + "'";
    }
}
