package io.quorate.agent.postgres.rejoin;

import io.quorate.agent.core.observation.RetainedCommits;
import io.quorate.agent.os.StateFile;
import io.quorate.agent.postgres.config.ServerContext;
import io.quorate.agent.postgres.datadir.Problems;
import io.quorate.agent.postgres.datadir.ServerFiles;
import io.quorate.common.ProblemCode;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Reports retained WAL and data directories for as long as they exist, including across agent restarts. */
public final class RetainedDataReport {
    private static final String WAL = "divergent WAL";
    private static final String DIRECTORIES = "moved directories";
    private static final String RELATIONS = "missing relation data";
    private static final String DELETIONS = "unfinished deletions";
    private static final String HINT =
            " with 'clusterctl retained delete' ('clusterctl retained list' shows the names)";
    private static final int MAX_LISTED = 3;

    private final ServerFiles files;
    private final RetainedRejoinData retained;
    private final Problems problems;

    RetainedDataReport(ServerFiles files, RetainedRejoinData retained, Problems problems) {
        this.files = files;
        this.retained = retained;
        this.problems = problems;
    }

    public static RetainedDataReport of(ServerContext context) {
        return new RetainedDataReport(context.files(), RetainedRejoinData.of(context), context.problems());
    }

    /**
     * Updates the report. It reads a few small files, so it must not be called from a thread that cannot wait for the
     * disk.
     */
    public void refresh() {
        try {
            problems.report(RELATIONS, ProblemCode.RELATION_DATA_MISSING, missingOnSource());
            List<RetainedRejoinData.RetainedCopy> copies = retained.copies().stream()
                    .filter(kept -> Files.exists(kept.wal()) && !kept.hasOnlyRelations())
                    .toList();
            problems.note(WAL, ProblemCode.WAL_DISCARDED, wal(copies));
            problems.setRetainedCommits(commits(copies));
            problems.note(DIRECTORIES, ProblemCode.DATA_DIRECTORY_RETAINED, directories());
            problems.note(DELETIONS, ProblemCode.DATA_DIRECTORY_RETAINED, unfinishedDeletions());
            problems.report(DIRECTORIES, ProblemCode.TABLESPACE_SHARED, shared());
            problems.report(WAL, List.of());
        } catch (IOException e) {
            problems.report(
                    WAL,
                    ProblemCode.RETAINED_DATA_UNREADABLE,
                    List.of("could not list the data that rejoins have retained: " + e + "; see " + files.divergent()));
        }
    }

    private List<String> missingOnSource() throws IOException {
        List<String> messages = new ArrayList<>();
        for (Path item : retained.missingOnSource()) {
            List<String> lost = StateFile.skipDamagedLines(
                    item.resolve(RetainedRelations.LIST), StandardCharsets.UTF_8, Optional::of);
            messages.add(ProblemCode.RELATION_DATA_MISSING.summary() + ": "
                    + lost.stream().limit(MAX_LISTED).collect(Collectors.joining(", "))
                    + (lost.size() > MAX_LISTED ? ", and " + (lost.size() - MAX_LISTED) + " more files" : "")
                    + "; the files are retained in " + item
                    + ", or in the previous data directory if they did not fit there");
        }
        return messages;
    }

    /** Returns only the latest copies with commits, because each of them has an entry in the limited event log. */
    private static List<RetainedCommits> commits(List<RetainedRejoinData.RetainedCopy> copies) {
        return copies.reversed().stream()
                .flatMap(kept -> kept.commits().stream())
                .limit(MAX_LISTED)
                .toList()
                .reversed();
    }

    private List<String> wal(List<RetainedRejoinData.RetainedCopy> existing) {
        int older = Math.max(0, existing.size() - MAX_LISTED);
        List<String> messages = existing.subList(older, existing.size()).stream()
                .map(RetainedDataReport::describe)
                .collect(Collectors.toCollection(ArrayList::new));
        if (older > 0) {
            messages.add(older + " older copies of discarded WAL are also retained; see "
                    + files.divergent().resolve("index.txt"));
        }
        return messages;
    }

    private static String describe(RetainedRejoinData.RetainedCopy kept) {
        String what = kept.summary()
                .map(summary -> "a " + summary.cause() + " at " + summary.keptAt() + " discarded "
                        + WalDescriptions.of(summary))
                .orElse("WAL that only this node had was discarded (its summary could not be read)");
        return what + "; the WAL is retained in " + kept.wal() + " and described in "
                + kept.path().resolve(DivergenceSummary.FILE) + ". Recover any needed changes manually, then delete it"
                + HINT;
    }

    private List<String> directories() throws IOException {
        List<RetainedRejoinData.RetainedDirectory> moved = retained.movedDirectories();
        if (moved.isEmpty()) {
            return List.of();
        }
        long bytes = moved.stream()
                .mapToLong(directory -> directory.bytes().orElse(0L))
                .sum();
        boolean isCounted =
                moved.stream().allMatch(directory -> directory.bytes().isPresent());
        List<String> paths = new ArrayList<>();
        for (RetainedRejoinData.RetainedDirectory directory : moved.subList(0, Math.min(MAX_LISTED, moved.size()))) {
            paths.add(describeDirectory(directory.path()));
        }
        String count = moved.size() == 1
                ? "a previous data directory is retained"
                : moved.size() + " previous data directories are retained";
        String size =
                isCounted || bytes > 0 ? " (" + (isCounted ? "" : "at least ") + WalDescriptions.size(bytes) + ")" : "";
        return List.of(count + size + ": "
                + String.join(", ", paths) + (moved.size() > MAX_LISTED ? " and others" : "")
                + "; delete those that are no longer needed" + HINT);
    }

    private List<String> unfinishedDeletions() throws IOException {
        return Stream.concat(new RetainedDirectories(files).beingDeleted().stream(), retained.beingDeleted().stream())
                .map(path -> "the deletion of " + path + " has not finished; if 'clusterctl operations' does not show"
                        + " it, repeat it" + HINT)
                .toList();
    }

    /**
     * Returns a problem for each tablespace that shares a directory with retained data. A standby replays CREATE
     * TABLESPACE into a directory that already exists, and the agent cannot prevent that.
     */
    private List<String> shared() throws IOException {
        return new RetainedDirectories(files)
                .sharedWith(files.data()).stream()
                        .map(other -> "a tablespace shares " + other.path() + " with the retained data in "
                                + other.owner()
                                + ", so either may be damaged: rebuild this node as a standby with 'clusterctl reinit', then delete both"
                                + HINT)
                        .toList();
    }

    /** Formats the path with its external WAL and tablespace directories, which must be deleted with it. */
    private String describeDirectory(Path directory) throws IOException {
        Collection<Path> used = new RetainedDirectories(files)
                .ownedByOthersThan(directory).stream()
                        .map(RetainedDirectories.Owned::path)
                        .toList();
        List<String> external = new ArrayList<>();
        for (Path each : LinkedDirectories.of(directory)) {
            if (!used.contains(each.toRealPath())) {
                external.add(describeExcluding(each.toRealPath(), used));
            }
        }
        boolean isLinked = Files.exists(directory.resolve("global/pg_control.old"));
        return directory
                + (external.isEmpty() ? "" : " (with " + String.join(", ", external) + ")")
                + (isLinked ? " (shares its files with the upgraded data, and must never be started)" : "");
    }

    /**
     * Formats an old directory, excluding the subdirectories that are in use. A new directory is created inside the old
     * one if it could not be created next to it.
     */
    static String describeExcluding(Path old, Collection<Path> used) {
        String inside = used.stream()
                .filter(each -> each.startsWith(old))
                .map(Path::toString)
                .collect(Collectors.joining(" and "));
        return old + (inside.isEmpty() ? "" : " except " + inside + ", which is in use");
    }
}
