package io.quorate.agent.feature.backup.engine;

import io.quorate.agent.os.OutputLines;
import io.quorate.agent.os.ProgramRun;
import io.quorate.agent.postgres.config.ServerContext;
import io.quorate.agent.postgres.datadir.Deadline;
import io.quorate.agent.postgres.datadir.OperationFailed;
import io.quorate.agent.postgres.datadir.OperationNotStarted;
import io.quorate.agent.postgres.session.ServerSession;
import io.quorate.common.host.FailureText;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Writes the files that are missing in the directory of one dump. A file gets its name only when it is complete and flushed to disk. */
final class DumpWriter {
    /** The name of the file that has one line for each database that is missing from the dump. */
    static final String OMISSIONS = "NOT_DUMPED.txt";

    private static final Duration CONNECT = Duration.ofSeconds(5);
    /** The lock timeout. A table that is locked for longer must not delay the other databases. */
    private static final Duration LOCK_WAIT = Duration.ofSeconds(30);

    private static final String GLOBALS = "globals.sql";
    private static final String END_OF_GLOBALS = "-- PostgreSQL database cluster dump complete";
    private static final String DUMP = ".dump";
    private static final String UNFINISHED = ".part";
    private static final int LONGEST_CAUSE = 400;

    private final ServerContext context;
    private final Path directory;
    private final Deadline deadline;
    private final DumpSpace space;

    /**
     * The result of writing one dump.
     *
     * @param failures for each file that could not be written, its subject and the cause
     * @param closed the quoted names of the databases that do not accept connections, which pg_dumpall omits too
     */
    record Outcome(List<String> failures, List<String> closed) {}

    DumpWriter(ServerContext context, Path directory, Deadline deadline) throws IOException {
        this.space = new DumpSpace(context, directory);
        this.context = context;
        this.directory = directory;
        this.deadline = deadline;
    }

    Outcome write() throws IOException, SQLException, OperationFailed, InterruptedException {
        List<ListedDatabase> databases = databases();
        context.writer().makeDirectory(directory);
        for (String name : fileNames()) {
            if (name.endsWith(UNFINISHED)) {
                context.writer().delete(directory.resolve(name));
            }
        }
        List<String> failures = new ArrayList<>();
        List<String> closed = new ArrayList<>();
        writeGlobals().ifPresent(cause -> failures.add("roles and tablespaces: " + cause));
        for (ListedDatabase listed : databases) {
            Optional<ListedDatabase> database = Optional.of(listed);
            Optional<String> failure = write(listed);
            if (failure.isPresent()) {
                // The database may have been dropped, renamed or closed to connections since it was listed.
                database = databases().stream()
                        .filter(now -> now.oid() == listed.oid())
                        .findFirst();
                if (!database.equals(Optional.of(listed))) {
                    failure = database.isPresent() ? write(database.get()) : Optional.empty();
                }
            }
            String name = database.orElse(listed).quotedName();
            failure.ifPresent(cause -> failures.add("database " + name + ": " + cause));
            database.filter(now -> !now.acceptsConnections()).ifPresent(now -> closed.add(name));
        }
        recordOmissions(failures, closed);
        return new Outcome(failures, closed);
    }

    /**
     * Lists the databases, and fails if this server is not the primary. A primary behind a network partition may not
     * know yet that it has been replaced.
     */
    private List<ListedDatabase> databases() throws SQLException, OperationNotStarted {
        try (ServerSession session = context.sessions().open(Deadline.in(CONNECT))) {
            if (session.isTrue("SELECT pg_is_in_recovery()")) {
                throw new OperationNotStarted("this server is not the primary");
            }
            return ListedDatabase.parse(session.rows(ListedDatabase.QUERY).stream()
                    .map(row -> row.get(0).orElseThrow())
                    .toList());
        }
    }

    /** Dumps the roles and tablespaces. Returns the cause if that fails. */
    private Optional<String> writeGlobals() throws IOException, SQLException, OperationFailed, InterruptedException {
        if (fileNames().contains(GLOBALS)) {
            return Optional.empty();
        }
        List<Optional<String>> database;
        try (ServerSession session = context.sessions().open(Deadline.in(CONNECT))) {
            database = session.row("SELECT current_database(), getdatabaseencoding()");
        }
        Optional<String> failure = run(
                "pg_dumpall",
                List.of(
                        "--globals-only",
                        "--database=" + database.get(0).orElseThrow(),
                        "--encoding=" + database.get(1).orElseThrow()));
        // pg_dumpall does not check its writes, and exits with 0 on a full disk.
        if (failure.isEmpty()
                && OutputLines.last(unfinished(), line -> line.contains(END_OF_GLOBALS))
                        .isEmpty()) {
            failure = Optional.of("pg_dumpall wrote an incomplete file; check the free space in " + directory);
        }
        return finish(failure, GLOBALS);
    }

    /** Dumps one database. Returns the cause if that fails. */
    private Optional<String> write(ListedDatabase database) throws IOException, OperationFailed, InterruptedException {
        Set<String> present = fileNames();
        String usual = database.encodedName() + DUMP;
        String fallback = database.fullyEncodedName() + DUMP;
        if (!database.acceptsConnections() || present.contains(usual) || present.contains(fallback)) {
            return Optional.empty();
        }
        // On a file system that ignores case, the name can belong to the dump of another database.
        String name = Files.exists(directory.resolve(usual)) ? fallback : usual;
        long lockWait =
                Math.min(LOCK_WAIT.toMillis(), restartedDeadline().remaining().toMillis() / 2);
        List<String> arguments = List.of(
                "--format=custom",
                "--encoding=" + database.encoding(),
                "--lock-wait-timeout=" + lockWait,
                "--dbname=" + database.uri());
        Optional<String> failure = run("pg_dump", arguments);
        return finish(failure.isPresent() ? failure : readBack(), name);
    }

    /**
     * Reads the dump back with pg_restore, because pg_dump exits with 0 if only its last write fails. For a small
     * database that is the only write.
     */
    private Optional<String> readBack() throws OperationFailed, InterruptedException {
        ProgramRun run = context.programs()
                .run("pg_restore", List.of("--file=/dev/null", unfinished().toString()), restartedDeadline());
        return failure("pg_restore", run)
                .map(cause -> "could not read the dump file back; check the free space in " + directory + ": " + cause);
    }

    private Optional<String> run(String program, List<String> arguments) throws OperationFailed, InterruptedException {
        List<String> all = new ArrayList<>(List.of(
                "--host=" + context.files().socketDirectory(),
                "--port=" + context.settings().port(),
                "--username=" + context.sessions().loginRole(),
                "--no-password",
                "--no-sync",
                "--file=" + unfinished()));
        all.addAll(arguments);
        AtomicReference<Optional<String>> shortage = new AtomicReference<>(Optional.empty());
        // The first shortage is kept, because other processes may free space before the program has been killed.
        Supplier<Optional<String>> measure =
                () -> Objects.requireNonNull(shortage.updateAndGet(first -> first.or(space::shortage)));
        ProgramRun run = context.programs()
                .runWhile(program, all, restartedDeadline(), () -> measure.get().isEmpty());
        return measure.get().or(() -> failure(program, run));
    }

    private static Optional<String> failure(String program, ProgramRun run) {
        String cause = program + " " + run.summary().replaceAll("\\s+", " ");
        return run.isSuccess()
                ? Optional.empty()
                : Optional.of(cause.substring(0, Math.min(cause.length(), LONGEST_CAUSE)));
    }

    /** Returns a fresh deadline, so that a program that has stalled does not use up the time of the next one. */
    private Deadline restartedDeadline() {
        return deadline.extendedBy(Optional::empty);
    }

    /**
     * Flushes and renames the finished file, or deletes it after a failure. A network file system may report a full
     * disk only when the file is flushed.
     */
    private Optional<String> finish(Optional<String> failure, String name) throws IOException {
        if (failure.isPresent()) {
            context.writer().delete(unfinished());
            return failure;
        }
        try (FileChannel file = FileChannel.open(unfinished(), StandardOpenOption.WRITE)) {
            file.force(true);
        } catch (IOException e) {
            return finish(Optional.of("could not flush the file: " + FailureText.of(e)), name);
        }
        context.writer().rename(unfinished(), directory.resolve(name));
        return Optional.empty();
    }

    private Path unfinished() {
        return directory.resolve(context.settings().node() + UNFINISHED);
    }

    private Set<String> fileNames() throws IOException {
        try (Stream<Path> files = Files.list(directory)) {
            return files.map(file -> String.valueOf(file.getFileName())).collect(Collectors.toSet());
        }
    }

    private void recordOmissions(List<String> failures, List<String> closed) throws IOException {
        String text = Stream.concat(
                        failures.stream(),
                        closed.stream().map(name -> "database " + name + ": does not accept connections"))
                .map(line -> line + "\n")
                .collect(Collectors.joining());
        if (text.isEmpty()) {
            context.writer().delete(directory.resolve(OMISSIONS));
            return;
        }
        try {
            context.writer().write(directory.resolve(OMISSIONS), text);
        } catch (IOException e) {
            throw new IOException(
                    "could not write " + directory.resolve(OMISSIONS) + ": " + FailureText.of(e) + "; "
                            + text.strip().replace("\n", "; "),
                    e);
        }
    }
}
