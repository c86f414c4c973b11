package io.quorate.agent.postgres.datadir;

import io.quorate.agent.os.MountTable;
import io.quorate.agent.postgres.datadir.MissingVolume.Cause;
import io.quorate.agent.postgres.datadir.NeededDirectory.Contents;
import java.net.URLDecoder;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/**
 * What the agent remembers about the volume of one directory. This class has no side effects.
 *
 * @param mountPoint the mount point on which the directory was last seen
 * @param identity see {@link Contents#identity}; {@link #NO_IDENTITY} if no directory can be recognized as the original
 */
record VolumeRecord(NeededDirectory directory, String mountPoint, State state, long identity) {
    private static final long NO_IDENTITY = 0;

    /** What the directory contained when it was last seen on its volume. */
    enum State {
        DATA,
        /** An unused tablespace. */
        EMPTY,
        /** The data was missing, although the volume was mounted. */
        MISSING,
        /** The data has been missing since the first check. */
        NEVER_SEEN,
        /**
         * Replay has created the missing directory of a tablespace again (TablespaceCreateDbspace). It has only the pages that have
         * changed since, and the original lacks those changes, so only a clone ends this state.
         */
        PARTIAL
    }

    /**
     * Returns the first record of a directory.
     *
     * @param configured the mount points in {@code /etc/fstab}, which stand in for the record that an earlier version did not write
     */
    static VolumeRecord first(NeededDirectory directory, Contents found, MountTable mounts, List<String> configured) {
        String current = mounts.pointOf(found.realPath());
        if (found.identity().isPresent()) {
            return new VolumeRecord(
                    directory,
                    current,
                    found.isEmpty() ? State.EMPTY : State.DATA,
                    found.identity().get());
        }
        String expected = unmountedAbove(found.realPath(), mounts, configured).orElse(current);
        return new VolumeRecord(directory, expected, State.NEVER_SEEN, NO_IDENTITY);
    }

    /** Returns the first of the mount points that belongs to the path and is not mounted. A volume below it replaces it. */
    static Optional<String> unmountedAbove(String realPath, MountTable mounts, List<String> points) {
        String current = mounts.pointOf(realPath);
        return points.stream()
                .filter(point -> MountTable.contains(point, realPath) && MountTable.contains(current, point))
                .filter(point -> !mounts.isMounted(point))
                .findFirst();
    }

    /**
     * Returns the record after a check.
     *
     * @param hasRun whether PostgreSQL has run since the previous check
     */
    VolumeRecord after(Contents found, MountTable mounts, boolean hasRun) {
        boolean isMounted = mounts.isMounted(mountPoint);
        if (state == State.PARTIAL || found.isUnreadable()) {
            return this;
        }
        if (found.identity().isEmpty()) {
            return isMounted && state != State.NEVER_SEEN
                    ? new VolumeRecord(directory, mountPoint, State.MISSING, identity)
                    : this;
        }
        boolean wasMissingHere = (state == State.MISSING || state == State.NEVER_SEEN)
                && mounts.pointOf(found.realPath()).equals(mountPoint);
        boolean isNewTablespace =
                directory.tablespaceOid().isPresent() && found.identity().get() != identity;
        if (hasRun && isNewTablespace && (wasMissingHere || !isMounted)) {
            return new VolumeRecord(directory, mountPoint, State.PARTIAL, NO_IDENTITY);
        }
        return isAbsent(found, isMounted) ? this : first(directory, found, mounts, List.of());
    }

    private boolean isAbsent(Contents found, boolean isMounted) {
        boolean isLeftBelowMountPoint = !isMounted && found.isEmpty() && state != State.EMPTY;
        return found.identity().isEmpty() || isLeftBelowMountPoint || state == State.PARTIAL;
    }

    /**
     * Returns what is wrong with the directory, if anything.
     *
     * @param dataMountPoint the mount point of the data directory
     */
    Optional<MissingVolume> fault(Contents found, MountTable mounts, String dataMountPoint) {
        boolean isMounted = mounts.isMounted(mountPoint);
        if (!isAbsent(found, isMounted)) {
            return Optional.empty();
        }
        if (!isMounted) {
            return Optional.of(new MissingVolume(directory, Cause.UNMOUNTED, mountPoint));
        }
        String current = mounts.pointOf(found.realPath());
        boolean isSeparate = !current.equals(MountTable.ROOT) && !current.equals(dataMountPoint);
        boolean isTablespace = directory.tablespaceOid().isPresent();
        if (found.isUnreadable()) {
            return isTablespace
                    ? Optional.of(new MissingVolume(directory, Cause.UNREADABLE, current))
                    : Optional.empty();
        }
        // A clone of a primary that lacks the tablespace also lacks it, and must not be cloned again.
        if (isSeparate && state != State.NEVER_SEEN && (isTablespace || directory.isWal())) {
            return Optional.of(new MissingVolume(directory, Cause.REPLACED, current));
        }
        boolean mayLackVolume = !isSeparate && (state == State.NEVER_SEEN || state == State.PARTIAL);
        // PostgreSQL does not start without one of the other directories, and reports that itself.
        return isTablespace
                ? Optional.of(new MissingVolume(directory, mayLackVolume ? Cause.UNKNOWN : Cause.REMOVED, current))
                : Optional.empty();
    }

    String line() {
        return String.join(
                        " ",
                        directory.purpose(),
                        encode(directory.path().toString()),
                        encode(mountPoint),
                        state.name(),
                        Long.toString(identity))
                + "\n";
    }

    /** Parses a {@link #line}. Returns empty, or throws {@link IllegalArgumentException}, if it is damaged. */
    static Optional<VolumeRecord> parse(String line) {
        String[] fields = line.strip().split(" ", -1);
        if (fields.length != 5 || !fields[1].startsWith("/") || !fields[2].startsWith("/")) {
            return Optional.empty();
        }
        return Optional.of(new VolumeRecord(
                new NeededDirectory(fields[0], Path.of(URLDecoder.decode(fields[1], StandardCharsets.UTF_8))),
                URLDecoder.decode(fields[2], StandardCharsets.UTF_8),
                State.valueOf(fields[3]),
                Long.parseLong(fields[4])));
    }

    private static String encode(String path) {
        return URLEncoder.encode(path, StandardCharsets.UTF_8).replace("%2F", "/");
    }
}
