package io.quorate.agent.feature.backup.engine;

import io.quorate.agent.os.ProgramRun;
import io.quorate.agent.postgres.backup.StoredBackup;
import io.quorate.agent.postgres.datadir.Deadline;
import io.quorate.agent.postgres.datadir.OperationFailed;
import io.quorate.agent.postgres.datadir.PostgresPrograms;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Iterator;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Verifies the checksum of every page of a restored backup. Reading the tables does not cover the indexes, and
 * pgBackRest does not report every damaged page: it skips pages with a recent LSN, and {@code checksum-page=n} turns
 * its check off.
 */
final class PageChecksums {
    private static final int MAX_FILES = 1_000;

    /** Matches the directories that pg_checksums reads, relative to the data directory or to the directory of the tablespaces. */
    private static final Pattern RELATION_DIRECTORY = Pattern.compile("global|base(/.*)?|[^/]+/PG_[0-9_]+(/.*)?");

    private static final Pattern POSTGRES_FILE =
            Pattern.compile("[0-9]+(_fsm|_vm|_init)?(\\.[1-9][0-9]*)?|PG_VERSION|pg_control|pg_filenode\\.map");

    private final ScratchServer server;
    private final Path data;
    private final Path tablespaces;
    private final PgBackRest tool;

    PageChecksums(ScratchServer server, Path data, Path tablespaces, PgBackRest tool) {
        this.server = server;
        this.data = data;
        this.tablespaces = tablespaces;
        this.tool = tool;
    }

    /** Runs the checks that need the running server. */
    @FunctionalInterface
    interface Reading {
        String run() throws IOException, OperationFailed, InterruptedException;
    }

    /**
     * Runs the other checks, stops the server and verifies the checksums. The checksums are also verified after a failed check, because only
     * they identify the damaged files. The backups that contain those files are marked as damaged in the repository.
     *
     * @return a description of all checks
     */
    String verifyAfter(Reading reading, StoredBackup backup, Deadline deadline)
            throws IOException, OperationFailed, InterruptedException {
        String read;
        try {
            read = reading.run();
        } catch (OperationFailed failure) {
            try {
                var _ = verify(backup, deadline);
            } catch (OperationFailed also) {
                throw new OperationFailed(failure.getMessage() + "; " + also.getMessage());
            }
            throw failure;
        }
        return read + "; " + verify(backup, deadline);
    }

    private String verify(StoredBackup backup, Deadline deadline)
            throws IOException, OperationFailed, InterruptedException {
        PostgresPrograms programs = server.programs(deadline);
        if (!programs.controlData(data, deadline).hasChecksums()) {
            return "pages were not checked for damage, because the cluster has no data checksums";
        }
        server.stop(deadline);
        removeForeignFiles(data);
        removeForeignFiles(tablespaces);
        Pattern relation =
                Pattern.compile(Pattern.quote(data + "/") + "((?:base|global|pg_tblspc)/[A-Za-z0-9_./]*[0-9a-z])");
        Set<String> files = new ConcurrentSkipListSet<>();
        ProgramRun run = programs.run("pg_checksums", List.of("--check", "--pgdata=" + data), deadline, line -> {
            Matcher file = relation.matcher(line);
            if (file.find() && files.size() < MAX_FILES) {
                files.add(file.group(1));
            }
        });
        if (run.isSuccess()) {
            return "all page checksums are valid";
        }
        if (files.isEmpty() || run.isTimedOut()) {
            throw new OperationFailed("could not verify the page checksums: pg_checksums " + run.summary());
        }
        String finding = "backup " + backup.label() + " has invalid page checksums in "
                + RepositoryInspection.abbreviate(List.copyOf(files));
        try {
            tool.markDamaged(backup, files, deadline);
        } catch (IOException | OperationFailed e) {
            throw new OperationFailed(finding + "; could not mark it as damaged in the repository", e);
        }
        throw new OperationFailed(finding);
    }

    /**
     * Removes the files that PostgreSQL ignores but pg_checksums fails on, such as {@code base/5/16390.bak}. Symbolic links are not followed,
     * so only the restored copy is changed.
     */
    private static void removeForeignFiles(Path root) throws IOException {
        try (Stream<Path> files =
                Files.find(root, Integer.MAX_VALUE, (file, attributes) -> attributes.isRegularFile())) {
            Iterator<Path> foreign = files.filter(file -> !POSTGRES_FILE
                            .matcher(String.valueOf(file.getFileName()))
                            .matches())
                    .filter(file -> RELATION_DIRECTORY
                            .matcher(String.valueOf(root.relativize(file).getParent()))
                            .matches())
                    .iterator();
            while (foreign.hasNext()) {
                Files.delete(foreign.next());
            }
        }
    }
}
