package io.quorate.agent.feature.backup.engine;

import io.quorate.agent.os.DataVolumes;
import io.quorate.agent.os.Volume;
import io.quorate.agent.postgres.config.ServerContext;
import io.quorate.common.host.FailureText;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Keeps a dump from filling a volume that also holds the Raft log, the agent's state or PostgreSQL's files. The size of a dump is not known in
 * advance, so the free space is measured while it is written.
 */
final class DumpSpace {
    /**
     * A margin for what pg_dump writes between two measurements, so that the free space stays above
     * {@code raft.min_free_space}.
     */
    private static final long MARGIN = 32L << 20;

    private final Path directory;
    private final boolean isShared;
    private final long minimum;

    DumpSpace(ServerContext context, Path directory) throws IOException {
        this.directory = directory;
        this.isShared = isShared(context, Volume.device(directory));
        this.minimum = context.settings().reserved().bytes() + MARGIN;
    }

    private static boolean isShared(ServerContext context, long device) throws IOException {
        List<Path> needed =
                new ArrayList<>(DataVolumes.of(context.files().data()).values());
        needed.add(context.files().state());
        needed.add(context.settings().reserved().directory());
        for (Path other : needed) {
            if (Volume.device(other) == device) {
                return true;
            }
        }
        return false;
    }

    /** Returns a message if the disk space is too low to continue writing. */
    Optional<String> shortage() {
        if (!isShared) {
            return Optional.empty();
        }
        try {
            return Optional.of(Volume.of(directory))
                    .filter(volume -> volume.freeBytes() < minimum)
                    .map(volume -> "not enough disk space: " + volume.describe() + ", and a dump must leave "
                            + Volume.megabytes(minimum) + " free for PostgreSQL and the agent;"
                            + " free disk space, or use a dump directory on another volume");
        } catch (IOException e) {
            return Optional.of("could not measure the free disk space: " + FailureText.of(e));
        }
    }
}
