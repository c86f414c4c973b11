package io.quorate.agent.postgres.rejoin;

import io.quorate.agent.core.server.ReservedSpace;
import io.quorate.agent.postgres.datadir.DataDirectoryProbe;
import io.quorate.agent.postgres.datadir.Deadline;
import io.quorate.agent.postgres.datadir.ServerFiles;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Estimates from this node's own data whether a clone would fit next to it. This class is thread-safe. */
public final class CloneSpace {
    /** How long a measurement is used. It reads the metadata of every file, and monitoring asks every minute. */
    private static final Duration VALIDITY = Duration.ofMinutes(5);

    /** A measurement that takes less than this is repeated for every request. */
    private static final Duration QUICK = Duration.ofMillis(200);

    /** The WAL that comes with every clone, with the default segment size. */
    private static final long WAL_BYTES = 32L << 20;

    private final Path data;
    private final ReservedSpace reserved;
    private final Map<Path, Long> sizes = new HashMap<>();
    private Deadline expiry = Deadline.in(Duration.ZERO);

    public CloneSpace(Path data, ReservedSpace reserved) {
        this.data = data;
        this.reserved = reserved;
    }

    /** Returns a message about a volume with too little space, or empty if a clone would fit. */
    public synchronized Optional<String> shortage() throws IOException {
        if (DataDirectoryProbe.isEmpty(data)) {
            return Optional.empty();
        }
        if (expiry.hasPassed()) {
            measure();
        }
        DiskSpaceCheck space = new DiskSpaceCheck();
        for (Map.Entry<Path, Long> size : sizes.entrySet()) {
            space.add(size.getKey(), size.getValue());
        }
        space.add(data.resolve(ServerFiles.WAL), WAL_BYTES);
        space.add(reserved);
        return space.shortage();
    }

    private void measure() throws IOException {
        Deadline start = Deadline.in(QUICK);
        sizes.clear();
        Path real = data.toRealPath();
        sizes.put(real, RetainedRejoinData.bytesBelow(real, List.of(real.resolve(ServerFiles.WAL))));
        for (Path link : LinkedDirectories.tablespaceLinks(data)) {
            for (Path directory : LinkedDirectories.inTablespace(data, link)) {
                if (!directory.toRealPath().startsWith(real)) {
                    sizes.put(directory, RetainedRejoinData.bytesBelow(directory));
                }
            }
        }
        expiry = Deadline.in(start.hasPassed() ? VALIDITY : Duration.ZERO);
    }
}
