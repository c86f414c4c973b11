package io.quorate.agent.core.server;

import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/**
 * The choices for new data directories. Only the first initdb of a cluster uses the locale, the encoding and the
 * segment size, because every later data directory takes them from the existing data.
 *
 * @param walDirectory the directory in which each new data directory gets a subdirectory for its WAL
 */
public record InitdbConfig(String locale, String encoding, long walSegmentBytes, Optional<Path> walDirectory) {
    public static final InitdbConfig DEFAULT = new InitdbConfig("C.UTF-8", "UTF8", 16L << 20, Optional.empty());

    /** Returns the initdb arguments for everything except the WAL directory. */
    public List<String> arguments() {
        return List.of("--encoding=" + encoding, "--locale=" + locale, "--wal-segsize=" + (walSegmentBytes >> 20));
    }

    /**
     * Returns the parameters that initdb chooses for segments above the default size. PostgreSQL's built-in defaults
     * do not grow with the segment size, and the server does not start if one of them is less than two segments.
     */
    public static Map<String, String> walSizesFor(long segmentBytes) {
        long megabytes = segmentBytes >> 20;
        return segmentBytes <= DEFAULT.walSegmentBytes
                ? Map.of()
                : new TreeMap<>(Map.of("min_wal_size", 5 * megabytes + "MB", "max_wal_size", 64 * megabytes + "MB"));
    }
}
