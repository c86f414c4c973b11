package io.quorate.agent.postgres.wal;

import io.quorate.agent.os.DurableFiles;
import io.quorate.agent.os.FileOwner;
import io.quorate.agent.os.SmallFiles;
import io.quorate.agent.postgres.datadir.OperationFailed;
import io.quorate.consensus.model.Timeline;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Manages the timeline history files in {@code pg_wal}. At a promotion, PostgreSQL chooses the number after the newest
 * timeline whose history file exists, and checks only the file names. A placeholder for every missing number therefore
 * makes it choose exactly the reserved one.
 *
 * <p>A placeholder contains one dummy entry, which is the same on all nodes. It is archived too, because a recovery to
 * the latest timeline probes the archive for consecutive numbers. Earlier versions created empty placeholders.
 */
public final class HistoryFiles {
    private static final Pattern NAME = Pattern.compile("([0-9A-F]{8})\\.history");

    private static final String DUMMY_ENTRY = "1\t0/0\t";

    private static final String PLACEHOLDER = DUMMY_ENTRY + "never used, or given up before it was archived\n";

    private final Path wal;
    private final FileOwner owner;

    public HistoryFiles(Path data) {
        this.wal = data.resolve("pg_wal");
        this.owner = FileOwner.of(data);
    }

    /**
     * Reads the history of a timeline. Restore point names in the file use the database encoding, but are irrelevant
     * here.
     */
    public TimelineHistory read(Timeline timeline) throws IOException {
        return TimelineHistory.parse(timeline, SmallFiles.readString(file(timeline), StandardCharsets.ISO_8859_1));
    }

    /**
     * Ensures that PostgreSQL's next promotion chooses exactly this timeline number. Returns the placeholders that were
     * created, which are durable.
     *
     * @throws OperationFailed if a history file with this or a higher number already exists
     */
    public List<Timeline> reserve(Timeline timeline) throws IOException, OperationFailed {
        NavigableMap<Long, Boolean> present = present();
        if (!present.tailMap(timeline.number(), true).isEmpty()) {
            throw new OperationFailed("cannot use timeline " + timeline + ": a history file for timeline "
                    + present.lastKey() + " already exists, so a higher number must be reserved");
        }
        List<Timeline> created = new ArrayList<>();
        for (long number = 2; number < timeline.number(); number++) {
            if (!present.containsKey(number)) {
                Timeline missing = new Timeline(number);
                writePlaceholder(missing);
                created.add(missing);
            }
        }
        DurableFiles.syncDirectory(wal);
        return created;
    }

    /** Returns the content of a timeline's history file, or empty if the file is missing or is a placeholder. */
    public Optional<String> text(Timeline timeline) throws IOException {
        Path file = file(timeline);
        return Files.exists(file) && !isPlaceholder(file)
                ? Optional.of(SmallFiles.readString(file, StandardCharsets.ISO_8859_1))
                : Optional.empty();
    }

    /** Writes a history file, in the same encoding that {@link #text} uses. */
    public void write(Timeline timeline, String text) throws IOException {
        DurableFiles.ownedBy(owner).write(file(timeline), text.getBytes(StandardCharsets.ISO_8859_1));
    }

    /** Writes a placeholder, replacing an empty one if it exists. */
    public void writePlaceholder(Timeline timeline) throws IOException {
        DurableFiles.ownedBy(owner).write(file(timeline), PLACEHOLDER);
    }

    private static boolean isPlaceholder(Path file) throws IOException {
        try (InputStream content = Files.newInputStream(file)) {
            String begin = new String(content.readNBytes(DUMMY_ENTRY.length()), StandardCharsets.ISO_8859_1);
            return begin.isEmpty() || begin.equals(DUMMY_ENTRY);
        }
    }

    /**
     * Repairs the history file that a recovery has just written. PostgreSQL starts it with a copy of the parent's file,
     * and if that is a placeholder, the new file would be mistaken for one too.
     */
    public void removeInheritedPlaceholder() throws IOException {
        Map.Entry<Long, Boolean> newest = present().lastEntry();
        if (newest != null && newest.getValue()) {
            Timeline timeline = new Timeline(newest.getKey());
            String text = SmallFiles.readString(file(timeline), StandardCharsets.ISO_8859_1);
            String ownEntries = text.substring(text.indexOf('\n') + 1).stripLeading();
            if (!ownEntries.isEmpty()) {
                write(timeline, ownEntries);
            }
        }
    }

    /** Deletes the given placeholders. */
    public void remove(List<Timeline> placeholders) throws IOException {
        for (Timeline placeholder : placeholders) {
            Files.deleteIfExists(file(placeholder));
        }
        DurableFiles.syncDirectory(wal);
    }

    /**
     * Deletes the placeholders of a failed promotion. An empty placeholder that is the newest history file would be
     * treated as the latest timeline and make the start fail.
     *
     * @param known a timeline that the server has reached; placeholders up to this number are not orphans
     */
    public List<Timeline> removeOrphans(Timeline known) throws IOException {
        NavigableMap<Long, Boolean> present = present();
        long newest = known.number();
        for (var entry : present.entrySet()) {
            boolean isPlaceholder = entry.getValue();
            newest = isPlaceholder ? newest : Math.max(newest, entry.getKey());
        }
        List<Timeline> orphans = present.tailMap(newest, false).keySet().stream()
                .map(Timeline::new)
                .toList();
        remove(orphans);
        return orphans;
    }

    /**
     * Returns the history of the newest timeline that is not a placeholder, which is the one that recovery follows.
     * Returns empty on the first timeline.
     */
    public Optional<TimelineHistory> newest() throws IOException {
        for (var entry : present().descendingMap().entrySet()) {
            boolean isPlaceholder = entry.getValue();
            if (!isPlaceholder) {
                return Optional.of(read(new Timeline(entry.getKey())));
            }
        }
        return Optional.empty();
    }

    /** Returns the existing history files by timeline number, with the value true for a placeholder. */
    private NavigableMap<Long, Boolean> present() throws IOException {
        NavigableMap<Long, Boolean> present = new TreeMap<>();
        try (DirectoryStream<Path> files = Files.newDirectoryStream(wal, "*.history")) {
            for (Path file : files) {
                Matcher matcher = NAME.matcher(String.valueOf(file.getFileName()));
                if (matcher.matches()) {
                    present.put(Long.parseLong(matcher.group(1), 16), isPlaceholder(file));
                }
            }
        }
        return present;
    }

    private Path file(Timeline timeline) {
        return wal.resolve(TimelineHistory.fileName(timeline));
    }
}
