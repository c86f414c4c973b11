package io.quorate.agent.postgres.rejoin;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.quorate.agent.os.DurableFiles;
import io.quorate.agent.os.SmallFiles;
import io.quorate.agent.os.StateFile;
import io.quorate.agent.postgres.datadir.ServerFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;

/**
 * Records what was retained, moved and removed, and when. The file has one line per event, and remains after the data
 * that it names is gone.
 */
public final class RetainedDataIndex {
    private static final int MOST_LINES = 1000;
    private static final String MOVED = "moved";

    private final Path directory;
    private final Path file;
    private final DurableFiles writer;

    RetainedDataIndex(ServerFiles files, DurableFiles writer) {
        this.directory = files.divergent();
        this.file = directory.resolve("index.txt");
        this.writer = writer;
    }

    void recordRetained(String name, long fileBytes, DivergenceSummary summary) throws IOException {
        add("kept", name, fileBytes, summary.cause() + ", " + WalDescriptions.of(summary));
    }

    void removed(String name, long fileBytes, String why) throws IOException {
        add("removed", name, fileBytes, why);
    }

    /** Records that a whole data directory was retained under this path. */
    public void moved(Path path, long fileBytes) throws IOException {
        add(MOVED, String.valueOf(path.getFileName()), fileBytes, "a whole data directory, in " + path);
    }

    /** Returns the sizes of the retained data directories, by name. */
    Map<String, Long> movedBytes() throws IOException {
        Map<String, Long> sizes = new HashMap<>();
        StateFile.skipDamagedLines(file, UTF_8, RetainedDataIndex::parseMoved)
                .forEach(size -> sizes.put(size.getKey(), size.getValue()));
        return sizes;
    }

    private static Optional<Map.Entry<String, Long>> parseMoved(String line) {
        String[] fields = line.split(" ", 5);
        return fields.length == 5 && fields[1].equals(MOVED) && fields[3].matches("[0-9]{1,18}")
                ? Optional.of(Map.entry(fields[2], Long.parseLong(fields[3])))
                : Optional.empty();
    }

    private void add(String action, String name, long fileBytes, String description) throws IOException {
        List<String> lines = new ArrayList<>(lines());
        lines.add(String.format(Locale.ROOT, "%s %s %s %d %s", Instant.now(), action, name, fileBytes, description));
        List<String> latest = lines.subList(Math.max(0, lines.size() - MOST_LINES), lines.size());
        writer.makeDirectory(directory);
        writer.write(file, String.join("\n", latest) + "\n");
    }

    private List<String> lines() throws IOException {
        return Files.exists(file) ? SmallFiles.readAllLines(file) : List.of();
    }
}
