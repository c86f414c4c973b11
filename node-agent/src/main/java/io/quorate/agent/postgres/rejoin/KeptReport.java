package io.quorate.agent.postgres.rejoin;

import io.quorate.agent.postgres.config.ServerContext;
import io.quorate.agent.postgres.datadir.Problems;
import io.quorate.agent.postgres.datadir.ServerFiles;
import io.quorate.common.ProblemCode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.stream.Collectors;

/** Reports retained WAL and data directories for as long as they exist, including across agent restarts. */
public final class KeptReport {
    private static final String WAL = "divergent WAL";
    private static final String DIRECTORIES = "moved directories";
    private static final int NAMED = 3;

    private final ServerFiles files;
    private final KeptAside aside;
    private final Problems problems;

    KeptReport(ServerFiles files, KeptAside aside, Problems problems) {
        this.files = files;
        this.aside = aside;
        this.problems = problems;
    }

    public static KeptReport of(ServerContext on) {
        return new KeptReport(on.files(), KeptAside.of(on), on.problems());
    }

    /**
     * Updates the report. It reads a few small files, so it must not be called from a thread that cannot wait for the
     * disk.
     */
    public void refresh() {
        try {
            problems.note(WAL, ProblemCode.WAL_DISCARDED, wal());
            problems.note(DIRECTORIES, ProblemCode.DATA_DIRECTORY_RETAINED, directories());
            problems.report(DIRECTORIES, ProblemCode.TABLESPACE_SHARED, shared());
            problems.report(WAL, List.of());
        } catch (IOException e) {
            problems.report(
                    WAL,
                    ProblemCode.RETAINED_DATA_UNREADABLE,
                    List.of("could not list the data that rejoins have retained: " + e + "; see " + files.divergent()));
        }
    }

    private List<String> wal() throws IOException {
        List<KeptAside.Kept> there = new ArrayList<>();
        for (KeptAside.Kept kept : aside.copies()) {
            if (Files.exists(kept.wal())) {
                there.add(kept);
            }
        }
        int older = Math.max(0, there.size() - NAMED);
        List<String> sentences = there.subList(older, there.size()).stream()
                .map(KeptReport::sentence)
                .collect(Collectors.toCollection(ArrayList::new));
        if (older > 0) {
            sentences.add(older + " older copies of discarded WAL are also retained; see " + files.divergent().resolve("index.txt"));
        }
        return sentences;
    }

    private static String sentence(KeptAside.Kept kept) {
        String what = kept.summary()
                .map(summary ->
                        "a " + summary.cause() + " at " + summary.keptAt() + " discarded " + WalWords.of(summary))
                .orElse("WAL that only this node had was discarded (its summary could not be read)");
        return what + "; the WAL is retained in " + kept.wal() + " and described in " + kept.place().resolve(DivergenceSummary.FILE) + ". Recover any needed changes manually, then remove " + kept.wal();
    }

    private List<String> directories() throws IOException {
        List<KeptAside.Moved> moved = aside.movedDirectories();
        if (moved.isEmpty()) {
            return List.of();
        }
        long bytes = moved.stream()
                .mapToLong(directory -> directory.bytes().orElse(0L))
                .sum();
        boolean isCounted =
                moved.stream().allMatch(directory -> directory.bytes().isPresent());
        List<String> places = new ArrayList<>();
        for (KeptAside.Moved directory : moved.subList(0, Math.min(NAMED, moved.size()))) {
            places.add(place(directory.place()));
        }
        String count = moved.size() == 1
                ? "a previous data directory is retained"
                : moved.size() + " previous data directories are retained";
        return List.of(count + " (" + (isCounted ? "" : "at least ") + WalWords.size(bytes) + "): " + String.join(", ", places) + (moved.size() > NAMED ? " and others" : "") + "; the agent never deletes retained directories, so remove those that are no longer needed");
    }

    /**
     * Returns a problem for each tablespace that shares a directory with retained data. A standby replays CREATE
     * TABLESPACE into a directory that already exists, and the agent cannot prevent that.
     */
    private List<String> shared() throws IOException {
        return new RetainedDirectories(files)
                .sharedWith(files.data()).stream()
                        .map(
                                other -> "a tablespace shares " + other.path() + " with the retained data in "
                                        + other.owner()
                                        + ", so either may be damaged: rebuild this node as a standby with 'clusterctl reinit', then remove both")
                        .toList();
    }

    /** Formats the path with its external WAL and tablespace directories, which must be deleted with it. */
    private String place(Path directory) throws IOException {
        Collection<Path> used = new RetainedDirectories(files)
                .ownedByOthersThan(directory).stream()
                        .map(RetainedDirectories.Owned::path)
                        .toList();
        List<String> elsewhere = new ArrayList<>();
        for (Path each : LinkedDirectories.of(directory)) {
            if (!used.contains(each.toRealPath())) {
                elsewhere.add(without(each.toRealPath(), used));
            }
        }
        return directory + (elsewhere.isEmpty() ? "" : " (with " + String.join(", ", elsewhere) + ")");
    }

    /**
     * Formats an old directory, excluding the subdirectories that are in use. A new directory is created inside the old
     * one if it could not be created next to it.
     */
    static String without(Path old, Collection<Path> used) {
        String inside = used.stream()
                .filter(each -> each.startsWith(old))
                .map(Path::toString)
                .collect(Collectors.joining(" and "));
        return old + (inside.isEmpty() ? "" : " except " + inside + ", which is in use");
    }
}
