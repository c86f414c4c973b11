package io.quorate.agent.postgres.restore;

import io.quorate.agent.postgres.DumpPlan;
import io.quorate.agent.postgres.access.Deadline;
import io.quorate.agent.postgres.access.NotBegun;
import io.quorate.agent.postgres.access.OperationFailed;
import io.quorate.agent.postgres.access.ServerSession;
import io.quorate.agent.postgres.config.ServerContext;
import io.quorate.agent.process.FileTree;
import io.quorate.agent.process.ProgramRun;
import java.io.IOException;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDateTime;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.time.format.DateTimeParseException;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;

/**
 * Dumps of all databases: a directory for each time, with a file for each database and one for what they share. It has its name only when all files in
 * it are whole. Made on the primary: a standby cancels what reads for long.
 */
public final class Dumps {
    private static final Duration CONNECT = Duration.ofSeconds(5);
    /** By so much those of the nodes may differ. */
    private static final Duration CLOCKS = Duration.ofMinutes(5);

    private static final String PARTIAL = ".partial";
    private static final DateTimeFormatter NAME = DateTimeFormatter.ofPattern("yyyy-MM-dd'T'HHmm'Z'", Locale.ROOT);
    private static final String DATABASES =
            "SELECT datname FROM pg_database WHERE datallowconn AND NOT datistemplate ORDER BY datname";

    private final ServerContext on;
    private final DumpPlan plan;
    private final Path place;

    public Dumps(ServerContext on, DumpPlan plan) {
        this.on = on;
        this.plan = plan;
        this.place = Path.of(plan.directory()).resolve(on.settings().cluster());
    }

    /** When the newest one was begun; empty when there is none. What a wrong clock has named does not count. */
    public Optional<Instant> last(Instant now) throws IOException {
        return all().stream()
                .map(time -> time.toInstant(ZoneOffset.UTC))
                .filter(time -> !time.isAfter(now.plus(CLOCKS)))
                .max(Instant::compareTo);
    }

    /**
     * Makes one, and removes those that are surplus then.
     *
     * @return its directory
     */
    public Path make(Instant now, Deadline deadline)
            throws IOException, SQLException, OperationFailed, InterruptedException {
        if (!Files.isDirectory(Path.of(plan.directory()))) {
            throw new NotBegun(plan.directory() + " is no directory: mount it, or make it");
        }
        List<String> databases = databases(deadline);
        on.writer().makeDirectory(place);
        removeUnfinished();
        LocalDateTime time = LocalDateTime.ofInstant(now, ZoneOffset.UTC).truncatedTo(ChronoUnit.MINUTES);
        Path made = place.resolve(NAME.format(time));
        Path partial = place.resolve(NAME.format(time) + "." + on.settings().node() + PARTIAL);
        try {
            write(partial, databases, deadline);
            on.writer().rename(partial, made);
        } finally {
            if (Files.exists(partial)) {
                FileTree.remove(partial);
            }
        }
        for (LocalDateTime old :
                plan.surplus(all().stream().filter(each -> !each.isAfter(time)).toList())) {
            // Half of one never has the name of a whole one.
            Path going = place.resolve(NAME.format(old) + PARTIAL);
            on.writer().rename(place.resolve(NAME.format(old)), going);
            FileTree.remove(going);
        }
        return made;
    }

    /** Of an agent that was lost, or of the primary before. */
    private void removeUnfinished() throws IOException {
        try (DirectoryStream<Path> entries = Files.newDirectoryStream(place, "[0-9]*Z*" + PARTIAL)) {
            for (Path entry : entries) {
                FileTree.remove(entry);
            }
        }
    }

    private List<LocalDateTime> all() throws IOException {
        List<LocalDateTime> found = new ArrayList<>();
        if (Files.isDirectory(place)) {
            try (DirectoryStream<Path> entries = Files.newDirectoryStream(place)) {
                for (Path entry : entries) {
                    time(String.valueOf(entry.getFileName())).ifPresent(found::add);
                }
            }
        }
        return found;
    }

    /** Whatever has another name is somebody else's. */
    private static Optional<LocalDateTime> time(String name) {
        try {
            return Optional.of(LocalDateTime.parse(name, NAME));
        } catch (DateTimeParseException notOurs) {
            return Optional.empty();
        }
    }

    /** A primary that was cut off may not have heard yet that it is none any more. */
    private List<String> databases(Deadline deadline) throws SQLException, NotBegun {
        try (ServerSession session = on.sessions().open(deadline.atMost(CONNECT))) {
            if (session.isTrue("SELECT pg_is_in_recovery()")) {
                throw new NotBegun("this server is not the primary");
            }
            return session.rows(DATABASES).stream()
                    .map(row -> row.get(0).orElseThrow())
                    .toList();
        }
    }

    private void write(Path partial, List<String> databases, Deadline deadline)
            throws IOException, OperationFailed, InterruptedException {
        on.writer().makeDirectory(partial);
        run("pg_dumpall", List.of("--globals-only", "--file=" + partial.resolve("globals.sql")), deadline);
        for (String database : databases) {
            run(
                    "pg_dump",
                    List.of(
                            "--format=custom",
                            "--file=" + partial.resolve(encoded(database) + ".dump"),
                            "--dbname=postgresql:///" + encoded(database)),
                    deadline);
        }
    }

    private void run(String program, List<String> arguments, Deadline deadline)
            throws OperationFailed, InterruptedException {
        List<String> all = new ArrayList<>(List.of(
                "--host=" + on.files().socketDirectory(),
                "--port=" + on.settings().port(),
                "--username=" + on.settings().superuser(),
                "--no-password"));
        all.addAll(arguments);
        ProgramRun run = on.programs().run(program, all, deadline);
        if (!run.isSuccess()) {
            throw new OperationFailed(program + " " + run.summary());
        }
    }

    /** As in a URI. A database may have any name; a file may not, nor an argument in every locale. */
    private static String encoded(String database) {
        return URLEncoder.encode(database, StandardCharsets.UTF_8)
                .replace("+", "%20")
                .replace("*", "%2A")
                .replaceFirst("^\\.", "%2E");
    }
}
