package io.quorate.agent.postgres.health;

import io.quorate.agent.core.observation.HealthCondition;
import io.quorate.agent.core.observation.HealthIssue;
import io.quorate.agent.os.DataVolumes;
import io.quorate.agent.os.Volume;
import io.quorate.agent.postgres.config.ServerContext;
import io.quorate.agent.postgres.datadir.NeededDirectory;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/** Checks the volumes of the data directory, the WAL and the tablespaces. Blocks while a disk hangs. */
final class VolumeCheck {
    /**
     * The free space below which a volume counts as full: one WAL segment of the default size. With less, a write can
     * fail at any moment.
     */
    private static final long FULL = 16L << 20;

    private static final long AMPLE = 4L << 30;

    /**
     * The name of the test file. pg_basebackup, pg_rewind, pg_checksums and pgBackRest skip names that start with
     * {@code pgsql_tmp}.
     */
    private static final String PROBE_FILE = "pgsql_tmp.quorate";

    private final ServerContext context;

    VolumeCheck(ServerContext context) {
        this.context = context;
    }

    /**
     * Returns an issue for each volume that is low on space. The server need not be running. The volumes of the Raft
     * and state directories are skipped, because the agent monitors them separately.
     */
    List<HealthIssue> lowSpace() throws IOException {
        Set<Long> seen = new HashSet<>();
        seen.add(Volume.device(context.settings().reserved().directory()));
        seen.add(Volume.device(context.files().state()));
        List<HealthIssue> issues = new ArrayList<>();
        for (Volume volume : volumes(seen)) {
            if (volume.freeBytes() < FULL) {
                issues.add(HealthCondition.DISK_CRITICAL.issue(volume.describe()));
            } else if (volume.isLow()) {
                issues.add(HealthCondition.DISK_LOW.issue(volume.describe()));
            }
        }
        return issues;
    }

    boolean hasAmpleSpace() throws IOException {
        return volumes(new HashSet<>()).stream().allMatch(volume -> volume.freeBytes() >= AMPLE);
    }

    List<HealthIssue> full() throws IOException {
        return volumes(new HashSet<>()).stream()
                .filter(volume -> volume.freeBytes() < FULL)
                .map(volume -> HealthCondition.VOLUME_FULL.issue(volume.describe()))
                .toList();
    }

    /**
     * Returns an issue for each volume on which a small test file cannot be written. Free space alone does not reveal a
     * quota, exhausted inodes or a read-only file system.
     */
    List<HealthIssue> unwritable() throws IOException {
        List<HealthIssue> issues = new ArrayList<>();
        for (Volume volume : volumes(new HashSet<>())) {
            if (volume.freeBytes() >= FULL) {
                tryWrite(volume).map(HealthCondition.VOLUME_FULL::issue).ifPresent(issues::add);
            }
        }
        return issues;
    }

    private Optional<String> tryWrite(Volume volume) {
        // Other programs expect only WAL in pg_wal. A failed WAL write crashes the server anyway.
        if (volume.directory().equals(context.files().wal())) {
            return Optional.empty();
        }
        boolean isData = volume.directory().equals(context.files().data());
        Path file = (isData ? volume.directory().resolve("base") : volume.directory()).resolve(PROBE_FILE);
        try {
            try {
                Files.write(file, new byte[1]);
            } finally {
                Files.deleteIfExists(file);
            }
            return Optional.empty();
        } catch (IOException e) {
            return Optional.of("could not write a file in " + volume.directory() + ": " + e);
        }
    }

    private List<Volume> volumes(Set<Long> seenDevices) throws IOException {
        List<Volume> volumes = new ArrayList<>();
        for (Map.Entry<String, Path> directory :
                DataVolumes.of(context.files().data()).entrySet()) {
            if (isMissing(directory.getKey(), directory.getValue())) {
                continue;
            }
            Volume volume = Volume.of(directory.getValue());
            if (seenDevices.add(volume.device())) {
                volumes.add(volume);
            }
        }
        return volumes;
    }

    /**
     * Returns true if the directory would be measured or written below the mount point of a missing volume. A tablespace is read again,
     * because the last check of the volumes may be a few seconds old, and does not report a dropped one.
     */
    private boolean isMissing(String purpose, Path path) {
        NeededDirectory directory = new NeededDirectory(purpose, path);
        return context.volumes().missing().stream()
                        .anyMatch(fault -> fault.directory().purpose().equals(purpose))
                || (directory.tablespaceOid().isPresent() && !directory.hasTablespaceFiles());
    }
}
