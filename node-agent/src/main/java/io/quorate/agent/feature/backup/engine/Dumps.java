package io.quorate.agent.feature.backup.engine;

import io.quorate.agent.feature.backup.model.DumpPlan;
import io.quorate.agent.os.FileTree;
import io.quorate.agent.os.NameList;
import io.quorate.agent.os.RawText;
import io.quorate.agent.postgres.config.ServerContext;
import io.quorate.agent.postgres.datadir.Deadline;
import io.quorate.agent.postgres.datadir.OperationFailed;
import io.quorate.agent.postgres.datadir.OperationNotStarted;
import io.quorate.common.InheritedBackups;
import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDateTime;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.time.format.DateTimeParseException;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Maintains the dumps of all databases: a directory for each dump time, with a file for each database and one for the
 * global objects. Only a complete dump is named by its time alone, and only such a dump counts for the schedule and
 * makes older complete ones expire. Dumps are taken on the primary, because a standby cancels long queries.
 */
public final class Dumps {
    /** The tolerated difference between the clocks of the nodes. */
    private static final Duration MAX_CLOCK_SKEW = Duration.ofMinutes(5);

    private static final String COMPLETE = "";
    /** The suffix of a dump in which some databases are missing. The files of the others are usable. */
    private static final String INCOMPLETE = ".incomplete";
    /** The suffix of a directory that is being written or removed. */
    private static final String PARTIAL = ".partial";

    private static final DateTimeFormatter NAME = DateTimeFormatter.ofPattern("yyyy-MM-dd'T'HHmm'Z'", Locale.ROOT);
    private static final int MOST_CLOSED_REPORTED = 20;
    private static final int MOST_FAILURES_REPORTED = 5;

    private final ServerContext context;
    private final DumpPlan plan;
    private final Path clusterDirectory;

    /**
     * A completed dump.
     *
     * @param closed the quoted names of the databases that were omitted because they do not accept connections
     */
    public record CompletedDump(Path directory, List<String> closed) {
        @Override
        public String toString() {
            NameList names = new NameList(MOST_CLOSED_REPORTED);
            closed.forEach(names::add);
            return directory + (closed.isEmpty() ? "" : ", except those that do not accept connections: " + names);
        }
    }

    public Dumps(ServerContext context, DumpPlan plan) {
        this.context = context;
        this.plan = plan;
        this.clusterDirectory =
                Path.of(plan.directory()).resolve(context.settings().cluster());
    }

    /**
     * Returns the start time of the newest complete dump, or empty if there is none. Dumps that a wrong clock has dated
     * in the future are ignored.
     */
    public Optional<Instant> last(Instant now) throws IOException {
        return newest(COMPLETE, now).map(time -> time.toInstant(ZoneOffset.UTC));
    }

    /** Describes the first few databases that the newest complete dump omits. */
    public List<String> omissions(Instant now) throws IOException {
        Optional<Path> file = newest(COMPLETE, now)
                .map(time -> path(time, COMPLETE).resolve(DumpWriter.OMISSIONS))
                .filter(Files::exists);
        return file.isPresent()
                ? RawText.readable(RawText.read(file.get()))
                        .lines()
                        .limit(MOST_FAILURES_REPORTED)
                        .toList()
                : List.of();
    }

    private Optional<LocalDateTime> newest(String suffix, Instant now) throws IOException {
        return until(LocalDateTime.ofInstant(now.plus(MAX_CLOCK_SKEW), ZoneOffset.UTC), suffix).stream()
                .max(LocalDateTime::compareTo);
    }

    /**
     * Takes a dump and removes the expired ones. Until the next dump is due, an incomplete one is continued instead, so
     * that a retry does not read every database again.
     *
     * @throws OperationFailed if the dump is incomplete
     */
    public CompletedDump make(Instant now, Deadline deadline)
            throws IOException, SQLException, OperationFailed, InterruptedException {
        requireMounted();
        context.writer().makeDirectory(clusterDirectory);
        rememberDirectory();
        removeUnfinished();
        Optional<LocalDateTime> continued = newest(INCOMPLETE, now)
                .filter(begun ->
                        !plan.isDue(Optional.of(begun.toInstant(ZoneOffset.UTC)), now, ZoneId.systemDefault()));
        LocalDateTime time =
                continued.orElse(LocalDateTime.ofInstant(now, ZoneOffset.UTC).truncatedTo(ChronoUnit.MINUTES));
        Path partial = path(time, "." + context.settings().node() + PARTIAL);
        Path written = continued.isPresent() ? path(time, INCOMPLETE) : partial;
        DumpWriter.Outcome outcome;
        Path made;
        try {
            outcome = new DumpWriter(context, written, deadline).write();
            made = path(time, outcome.failures().isEmpty() ? COMPLETE : INCOMPLETE);
            context.writer().rename(written, made);
        } finally {
            if (Files.exists(partial)) {
                FileTree.remove(partial);
            }
        }
        if (!InheritedBackups.keepsDumps(context.shared().recorded().settings().parameters())) {
            expire(time, outcome.failures().isEmpty());
        }
        if (!outcome.failures().isEmpty()) {
            throw new OperationFailed(summary(outcome.failures()) + "; the other databases are in " + made);
        }
        return new CompletedDump(made, outcome.closed());
    }

    private static String summary(List<String> failures) {
        int shown = Math.min(failures.size(), MOST_FAILURES_REPORTED);
        return String.join("; ", failures.subList(0, shown))
                + (shown < failures.size() ? "; and " + (failures.size() - shown) + " more" : "");
    }

    /**
     * Fails if the dump volume is not mounted. An unused mount point is an ordinary directory, but it lacks the
     * cluster's subdirectory.
     */
    private void requireMounted() throws IOException, OperationNotStarted {
        if (!Files.isDirectory(Path.of(plan.directory()))) {
            throw new OperationNotStarted(plan.directory() + " is not a directory; mount or create it");
        }
        if (isDirectoryRemembered() && !Files.isDirectory(clusterDirectory)) {
            throw new OperationNotStarted(
                    clusterDirectory + " held the dumps of this cluster and is missing now. Mount " + plan.directory()
                            + ", or, if the dumps were removed on purpose, create " + clusterDirectory
                            + " as the PostgreSQL user");
        }
    }

    /** Records on this node that the cluster's subdirectory exists, if it does. May block on a network file system. */
    public void rememberDirectory() throws IOException {
        if (Files.isDirectory(clusterDirectory)) {
            var _ = context.writer().writeChanged(record(), clusterDirectory + "\n");
        }
    }

    /**
     * Returns true if this node has recorded that the cluster's subdirectory exists. Reads only the local state
     * directory.
     */
    public boolean isDirectoryRemembered() throws IOException {
        return Files.exists(record()) && RawText.read(record()).equals(RawText.of(clusterDirectory + "\n"));
    }

    /**
     * Deletes the record of the directory, so that dumps can start in an empty directory when they are enabled again.
     */
    public void forgetDirectory() throws IOException {
        if (isDirectoryRemembered()) {
            context.writer().delete(record());
        }
    }

    private Path record() {
        return context.files().state().resolve("dump_directory.txt");
    }

    /**
     * Removes the expired dumps. An incomplete dump expires as if it were complete, so that a lasting failure does not
     * fill the disk.
     */
    private void expire(LocalDateTime newest, boolean isComplete) throws IOException {
        List<LocalDateTime> complete = until(newest, COMPLETE);
        List<LocalDateTime> incomplete = until(newest, INCOMPLETE);
        for (LocalDateTime old : plan.surplus(
                Stream.concat(complete.stream(), incomplete.stream()).distinct().toList())) {
            if (incomplete.contains(old)) {
                remove(old, INCOMPLETE);
            }
        }
        if (isComplete) {
            for (LocalDateTime old : plan.surplus(complete)) {
                remove(old, COMPLETE);
            }
        }
    }

    /** Renames a dump and then deletes it, so that a half-removed dump does not keep the name of a usable one. */
    private void remove(LocalDateTime time, String suffix) throws IOException {
        context.writer().rename(path(time, suffix), path(time, PARTIAL));
        FileTree.remove(path(time, PARTIAL));
    }

    /** Removes the partial dumps that a crashed agent or the previous primary has left. */
    private void removeUnfinished() throws IOException {
        try (DirectoryStream<Path> entries = Files.newDirectoryStream(clusterDirectory, "[0-9]*Z*" + PARTIAL)) {
            for (Path entry : entries) {
                FileTree.remove(entry);
            }
        }
    }

    private Path path(LocalDateTime time, String suffix) {
        return clusterDirectory.resolve(NAME.format(time) + suffix);
    }

    private List<LocalDateTime> until(LocalDateTime latest, String suffix) throws IOException {
        List<LocalDateTime> found = new ArrayList<>();
        if (Files.isDirectory(clusterDirectory)) {
            try (DirectoryStream<Path> entries = Files.newDirectoryStream(clusterDirectory, "*Z" + suffix)) {
                for (Path entry : entries) {
                    String name = String.valueOf(entry.getFileName());
                    time(name.substring(0, name.length() - suffix.length()))
                            .filter(time -> !time.isAfter(latest))
                            .ifPresent(found::add);
                }
            }
        }
        return found;
    }

    /**
     * Parses the time in a dump's name. Returns empty for any other name, because that entry was not created by
     * Quorate.
     */
    private static Optional<LocalDateTime> time(String name) {
        try {
            return Optional.of(LocalDateTime.parse(name, NAME));
        } catch (DateTimeParseException notOurs) {
            return Optional.empty();
        }
    }
}
