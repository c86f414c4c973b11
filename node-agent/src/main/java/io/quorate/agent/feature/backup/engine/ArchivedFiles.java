package io.quorate.agent.feature.backup.engine;

import io.quorate.agent.os.FileTree;
import io.quorate.agent.os.ProgramRun;
import io.quorate.agent.os.SmallFiles;
import io.quorate.agent.postgres.backup.BackupPlan;
import io.quorate.agent.postgres.config.ServerContext;
import io.quorate.agent.postgres.datadir.Deadline;
import io.quorate.agent.postgres.datadir.OperationFailed;
import io.quorate.agent.postgres.datadir.ServerFiles;
import io.quorate.agent.postgres.format.MajorVersions;
import io.quorate.agent.postgres.format.WalPage;
import io.quorate.agent.postgres.wal.WalSegments;
import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Provides the WAL segments and history files of one database system, from its {@code pg_wal} on this host and from the archive. */
final class ArchivedFiles implements AutoCloseable {
    private static final String HISTORY = "[0-9A-F]{8}\\.history";

    /**
     * Matches an archived file. The directory of an archive is named after the major version and the position of the
     * system in the stanza's history.
     */
    private static final Pattern ARCHIVED = Pattern.compile("([0-9]{1,3})-([0-9]{1,9})/(?:(" + HISTORY
            + ")|[0-9A-F]{16}/(" + WalSegments.NAME + ")-[0-9a-f]{40}(?:\\.[a-z0-9]+)?)");

    private static final int CACHED_FILES = 3;

    private final ServerContext context;
    private final BackupPlan plan;
    private final long system;
    private final Optional<Path> local;
    private final Deadline deadline;
    private final Path work;
    private final WalFileNames names = new WalFileNames();
    private final Deque<Path> cached = new ArrayDeque<>();
    private int version;

    /** Reports that pgBackRest could not return one file, which says nothing about the others. */
    static final class Unreadable extends OperationFailed {
        private static final long serialVersionUID = 1L;

        Unreadable(String name, String cause) {
            super("could not read " + name + " from the archive: "
                    + cause.strip().replaceAll("\\s+", " "));
        }
    }

    private ArchivedFiles(
            ServerContext context, BackupPlan plan, long system, Optional<Path> local, Path work, Deadline deadline) {
        this.context = context;
        this.plan = plan;
        this.system = system;
        this.local = local;
        this.deadline = deadline;
        this.work = work;
    }

    /**
     * Lists the available files.
     *
     * @param systems the system identifiers of the stanza, in the order of its history
     * @param local the {@code pg_wal} of this system, if this host has its data
     * @param work the directory for the copies, which this instance replaces and finally removes
     */
    static ArchivedFiles open(
            ServerContext context,
            BackupPlan plan,
            List<Long> systems,
            long system,
            Optional<Path> local,
            Path work,
            Deadline deadline)
            throws IOException, OperationFailed, InterruptedException {
        ArchivedFiles files = new ArchivedFiles(context, plan, system, local, work, deadline);
        files.close();
        context.writer().makeDirectory(files.work);
        boolean isListed = false;
        try {
            // In this order, a segment that is archived and recycled meanwhile is in one of the lists.
            files.listLocal();
            files.listArchive(systems);
            isListed = true;
            return files;
        } finally {
            if (!isListed) {
                files.close();
            }
        }
    }

    private void listLocal() throws IOException {
        if (local.isEmpty()) {
            return;
        }
        try (DirectoryStream<Path> all = Files.newDirectoryStream(local.get())) {
            for (Path file : all) {
                String name = String.valueOf(file.getFileName());
                if (name.matches(HISTORY)
                        || (name.matches(WalSegments.NAME)
                                && segmentBytes(file, name).isPresent())) {
                    names.add(name);
                }
            }
        }
    }

    /**
     * Returns the segment size from the header. Returns empty for a file that is gone, or was recycled and not yet
     * written.
     */
    static Optional<Long> segmentBytes(Path file, String name) throws IOException {
        try {
            return WalPage.first(file)
                    .filter(page -> page.segmentBytes() > 0
                            && WalSegments.start(name, page.segmentBytes()).value() == page.address())
                    .map(WalPage::segmentBytes);
        } catch (NoSuchFileException recycled) {
            return Optional.empty();
        }
    }

    private void listArchive(List<Long> systems) throws IOException, OperationFailed, InterruptedException {
        RepositoryListing.Visitor visitor = (path, bytes, modified) -> {
            Matcher file = ARCHIVED.matcher(path);
            int index = file.matches() ? Integer.parseInt(file.group(2)) - 1 : -1;
            if (index >= 0 && index < systems.size() && systems.get(index) == system) {
                version = Integer.parseInt(file.group(1));
                names.add(file.group(3) == null ? file.group(4) : file.group(3));
            }
        };
        new PgBackRest(context, plan).list("archive/" + plan.stanza(), visitor, deadline);
        if (version > MajorVersions.NEWEST) {
            throw new OperationFailed("could not search the archived WAL: "
                    + MajorVersions.refusal(String.valueOf(version)).orElseThrow());
        }
    }

    WalFileNames names() {
        return names;
    }

    /** Returns a readable copy of one of {@link #names}. It remains valid until the next call. */
    Path get(String name) throws IOException, OperationFailed, InterruptedException {
        Optional<Path> own = local.map(directory -> directory.resolve(name));
        if (own.isPresent()
                && (name.matches(HISTORY)
                        ? Files.exists(own.get())
                        : segmentBytes(own.get(), name).isPresent())) {
            return own.get();
        }
        Path copy = work.resolve(name);
        if (!cached.contains(copy)) {
            if (cached.size() == CACHED_FILES) {
                Files.deleteIfExists(cached.removeFirst());
            }
            List<String> command = new ArrayList<>(List.of(PgBackRest.PROGRAM, "archive-get"));
            command.addAll(plan.locationOptions());
            command.addAll(List.of(
                    plan.repoOption(), "--log-level-console=off", "--log-level-stderr=warn", "--no-archive-async"));
            command.addAll(List.of("--pg1-path=" + identity(), name, copy.toString()));
            ProgramRun run = context.programs().runExternal(command, deadline, line -> {});
            if (!run.isSuccess()) {
                Files.deleteIfExists(copy);
                throw new Unreadable(name, "pgbackrest " + run.summary());
            }
            cached.addLast(copy);
        }
        return copy;
    }

    /** Creates a data directory that has only a control file: pgBackRest selects the archive by its version and system identifier. */
    private Path identity() throws IOException, OperationFailed, InterruptedException {
        ServerFiles empty =
                new ServerFiles(work.resolve("data"), context.files().state());
        if (Files.notExists(empty.data())) {
            for (String directory : List.of("", "global", "pg_wal", "pg_wal/archive_status", "pg_wal/summaries")) {
                context.writer().makeDirectory(empty.data().resolve(directory));
            }
            context.writer().writeForThisRun(empty.data().resolve("PG_VERSION"), version + "\n");
            context.writer().writeForThisRun(empty.control(), "");
            var _ = context.programs()
                    .forMajorVersion(version, deadline)
                    .output(
                            "pg_resetwal",
                            List.of("-f", "--wal-segsize=1", "-D", empty.data().toString()),
                            deadline);
            context.writer()
                    .writeForThisRun(
                            empty.control(),
                            NewIdentity.withSystemIdentifier(SmallFiles.readAllBytes(empty.control()), system));
        }
        return empty.data();
    }

    @Override
    public void close() throws IOException {
        if (Files.exists(work)) {
            FileTree.remove(work);
        }
    }
}
