package io.quorate.agent.postgres.datadir;

import io.quorate.agent.os.MountTable;
import io.quorate.agent.postgres.datadir.NeededDirectory.Contents;
import java.io.IOException;
import java.nio.file.Files;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * One reading of the directories that the data needs, and of the mount table.
 *
 * @param isComplete whether the data directory is complete, so that its links name the directories. Otherwise they are those of the
 *     record, which must not change
 * @param directories the directories, beginning with the data directory
 * @param configured the mount points in {@code /etc/fstab}; read only if a directory is missing
 */
record VolumeSurvey(
        boolean isComplete, Map<NeededDirectory, Contents> directories, MountTable mounts, List<String> configured) {
    private static final int MAX_READINGS = 3;

    /**
     * Reads until two readings agree. A volume that is mounted in the middle of a reading would otherwise look like an empty disk.
     *
     * @param previous the last result, which saves the second reading if nothing has changed
     */
    static VolumeSurvey take(
            ServerFiles files, UnfinishedRejoin rejoin, List<VolumeRecord> records, Optional<VolumeSurvey> previous)
            throws IOException {
        Optional<VolumeSurvey> last = previous;
        for (int readings = 1; ; readings++) {
            VolumeSurvey survey = read(files, rejoin, records);
            if (last.equals(Optional.of(survey)) || readings == MAX_READINGS) {
                return survey;
            }
            last = Optional.of(survey);
        }
    }

    private static VolumeSurvey read(ServerFiles files, UnfinishedRejoin rejoin, List<VolumeRecord> records)
            throws IOException {
        boolean isComplete = !rejoin.isUnderWay()
                && Files.exists(files.data().resolve("PG_VERSION"))
                && Files.exists(files.control());
        List<NeededDirectory> needed = new ArrayList<>(List.of(NeededDirectory.ofData(files.data())));
        needed.addAll(
                isComplete
                        ? NeededDirectory.allOf(files.data())
                        : records.stream().map(VolumeRecord::directory).toList());
        Optional<Integer> version = DataDirectoryProbe.majorVersion(files.data());
        Map<NeededDirectory, Contents> directories = new LinkedHashMap<>();
        for (NeededDirectory directory : needed.stream().distinct().toList()) {
            directories.put(directory, directory.read(version));
        }
        boolean isAnyMissing =
                directories.values().stream().anyMatch(found -> found.identity().isEmpty());
        return new VolumeSurvey(
                isComplete, directories, MountTable.read(), isAnyMissing ? MountTable.readConfigured() : List.of());
    }

    /** Returns the record of each directory after this reading. */
    List<VolumeRecord> update(List<VolumeRecord> records, boolean hasRun) {
        List<VolumeRecord> updated = new ArrayList<>();
        directories.forEach((directory, found) -> updated.add(records.stream()
                .filter(record -> record.directory().equals(directory))
                .findFirst()
                .map(record -> isComplete ? record.after(found, mounts, hasRun) : record)
                .orElseGet(() -> VolumeRecord.first(directory, found, mounts, configured))));
        return updated;
    }

    /** Returns the faults, given the result of {@link #update}. Only a missing mount counts while the data is incomplete anyway. */
    List<MissingVolume> faults(List<VolumeRecord> updated) {
        String dataMountPoint =
                mounts.pointOf(directories.values().iterator().next().realPath());
        return updated.stream()
                .flatMap(record -> Optional.ofNullable(directories.get(record.directory()))
                        .flatMap(found -> record.fault(found, mounts, dataMountPoint))
                        .stream())
                .filter(fault -> isComplete || fault.cause() == MissingVolume.Cause.UNMOUNTED)
                .toList();
    }
}
