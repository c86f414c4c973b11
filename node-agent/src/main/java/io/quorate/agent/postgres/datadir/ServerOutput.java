package io.quorate.agent.postgres.datadir;

import io.quorate.agent.core.server.ServerLogConfig;
import io.quorate.agent.os.FileOwner;
import io.quorate.agent.os.ProgramRun;
import io.quorate.agent.os.Programs;
import io.quorate.agent.os.Volume;
import io.quorate.common.ProblemCode;
import java.io.FileOutputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Chooses where a starting server writes its standard error, and maintains that destination. The server holds the file
 * or the journal's socket itself, so it keeps logging while the agent restarts.
 *
 * <p>No failure of the log prevents a start. If the configured destination cannot be opened, the server uses the
 * agent's own file in the state directory, and if that fails too, its messages are discarded.
 */
public final class ServerOutput {
    private static final Logger LOG = LoggerFactory.getLogger(ServerOutput.class);
    private static final String TOPIC = "log destination";
    private static final Path DISCARD = Path.of("/dev/null");
    private static final Duration JOURNAL_TIMEOUT = Duration.ofSeconds(2);

    /** The free space below which the messages of a failed start may not fit on the volume. */
    private static final long MIN_FREE_BYTES = 64 << 10;

    private final ServerFiles files;
    private final ServerLogConfig config;
    private final String journalProgram;

    public ServerOutput(ServerFiles files, ServerLogConfig config) {
        this(files, config, "systemd-cat");
    }

    ServerOutput(ServerFiles files, ServerLogConfig config, String journalProgram) {
        this.files = files;
        this.config = config;
        this.journalProgram = journalProgram;
    }

    /**
     * The destination for one start.
     *
     * @param prefix the command that precedes the server's and redirects its output to the journal, or nothing
     * @param file the file to which the remaining output is appended
     */
    record Destination(List<String> prefix, Path file) {}

    static String describe(ServerFiles files, ServerLogConfig config) {
        return config.usesJournal()
                ? "journalctl -t postgres"
                : config.file().orElse(files.log()).toString();
    }

    /** Returns true if the agent can read back what a server writes to the configured destination. */
    public boolean isReadable() {
        return !config.usesJournal()
                && config.file()
                        .filter(file -> isFull(file) || (Files.exists(file) && !Files.isReadable(file)))
                        .isEmpty();
    }

    /**
     * Prepares the destination for a start.
     *
     * @param mustBeReadable whether the agent needs the messages to find out why the previous attempt failed
     */
    Destination open(boolean mustBeReadable) {
        boolean isWanted = !mustBeReadable || isReadable();
        Optional<Path> configured = config.file().filter(file -> isWanted && tryOpen(file));
        Path file = configured.orElseGet(() -> tryOpen(files.log()) ? files.log() : DISCARD);
        List<String> journal = List.of(journalProgram, "--identifier=postgres", "--level-prefix=false");
        return new Destination(config.usesJournal() && isWanted && works(journal) ? journal : List.of(), file);
    }

    private boolean tryOpen(Path file) {
        try {
            if (Files.notExists(file)) {
                Files.createDirectories(Objects.requireNonNull(file.getParent(), "the file has no parent directory"));
                Files.createFile(
                        file, PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rw-r-----")));
                FileOwner.of(files.data()).assignTo(file);
            }
            Optional<String> obstacle = whyNotWritable(file);
            if (obstacle.isPresent()) {
                throw new IOException(obstacle.get());
            }
            new FileOutputStream(file.toFile(), true).close();
            return true;
        } catch (IOException e) {
            LOG.atWarn().addKeyValue("file", file).log("PostgreSQL starts without this server log: " + e);
            return false;
        }
    }

    private static boolean works(List<String> journal) {
        List<String> command = new ArrayList<>(journal);
        command.add("true");
        String failure;
        try {
            ProgramRun run = new Programs().run(command, Map.of(), JOURNAL_TIMEOUT);
            if (run.isSuccess()) {
                return true;
            }
            failure = run.summary();
        } catch (IOException e) {
            failure = e.toString();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            failure = "the check was interrupted";
        }
        LOG.atWarn().log("PostgreSQL starts without the journal, because {} failed: {}", journal.get(0), failure);
        return false;
    }

    /** Returns why the agent's user could not append to the file or create it. Changes nothing. */
    public static Optional<String> whyNotWritable(Path file) {
        if (Files.exists(file)) {
            if (!Files.isRegularFile(file)) {
                return Optional.of("it is not a regular file");
            }
            return Files.isWritable(file) ? Optional.empty() : Optional.of("the agent's user cannot write to it");
        }
        Path directory = Volume.existing(file);
        return Files.isDirectory(directory) && Files.isWritable(directory)
                ? Optional.empty()
                : Optional.of("the agent's user cannot create files in " + directory);
    }

    private static boolean isFull(Path file) {
        return Files.isRegularFile(file)
                && Volume.freeBytes(file).filter(free -> free < MIN_FREE_BYTES).isPresent();
    }

    /**
     * Rotates the files that the agent is responsible for, and reports the state of the log. A configured file is
     * truncated only if the operator has set a limit, because it otherwise belongs to logrotate. May block.
     */
    public void maintain(Problems problems) {
        List<String> found = new ArrayList<>();
        rotate(files.log(), config.maxSizeOfOwnFile()).ifPresent(found::add);
        config.file().ifPresent(file -> {
            config.maxSize().flatMap(limit -> rotate(file, limit)).ifPresent(found::add);
            whyNotWritable(file)
                    .map(reason -> "could not open the server log " + file + ": " + reason
                            + ". Until that is corrected, PostgreSQL is started with " + files.log())
                    .ifPresent(found::add);
            if (isFull(file)) {
                found.add("the volume of the server log " + file + " is full, so PostgreSQL's messages are lost");
            }
        });
        found.stream()
                .filter(text -> !problems.reported(TOPIC).contains(text))
                .forEach(text -> LOG.atWarn().log(text));
        problems.report(TOPIC, ProblemCode.SERVER_LOG_UNWRITABLE, found);
        problems.note(
                TOPIC,
                ProblemCode.SERVER_LOG_MOVE_PENDING,
                StandardError.ofServer(files.data()).filter(open -> found.isEmpty() && isElsewhere(open)).stream()
                        .map(open -> "PostgreSQL logs to " + (open.isJournal() ? "the journal" : open.target())
                                + " until it is restarted, although postgres.log is "
                                + config.file().map(Path::toString).orElse(ServerLogConfig.JOURNAL))
                        .toList());
    }

    private boolean isElsewhere(StandardError open) {
        if (open.isPipe()) {
            return false;
        }
        return config.usesJournal()
                ? !open.isJournal()
                : config.file()
                        .filter(file -> !StandardError.isSameFile(file, open.target()))
                        .isPresent();
    }

    /** Returns a message if the rotation fails. */
    private Optional<String> rotate(Path file, long limit) {
        try {
            LogRotation.rotateIfLarger(file, limit, FileOwner.of(files.data()));
            return Optional.empty();
        } catch (IOException e) {
            return Optional.of("could not rotate the server log " + file + ": " + e);
        }
    }
}
