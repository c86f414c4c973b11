package io.quorate.agent.postgres.wal;

import io.quorate.agent.postgres.format.DatabaseDirectory;
import io.quorate.agent.postgres.format.WalRecord;
import io.quorate.agent.postgres.format.WalRecord.DirectoryCopy;
import io.quorate.consensus.model.Lsn;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Finds the WAL records whose replay would damage a database.
 *
 * <p>{@code ALTER DATABASE SET TABLESPACE} logs only that a directory was copied, and so does {@code CREATE DATABASE}
 * before PostgreSQL 15 or with {@code STRATEGY FILE_COPY}. Replay removes the destination and copies the directory again.
 * The result is wrong if the files that it copies already contain later changes, as they can until recovery is consistent.
 * No other record makes replay read one file to write another.
 */
public final class FileCopies {
    private final Lsn consistentAt;
    private final boolean isOnlineCopy;

    /** The last copy into each directory that still exists. */
    private final Map<DatabaseDirectory, Copy> byDestination = new LinkedHashMap<>();

    /** The copies whose source has not changed since. */
    private final Map<DatabaseDirectory, List<Copy>> bySource = new HashMap<>();

    private FileCopies(Lsn consistentAt, boolean isOnlineCopy) {
        this.consistentAt = consistentAt;
        this.isOnlineCopy = isOnlineCopy;
    }

    /** Examines the WAL for files that were copied from a running server until it had reached the given position. */
    public static FileCopies forOnlineCopy(Lsn consistentAt) {
        return new FileCopies(consistentAt, true);
    }

    /** Examines the WAL for a server that has crashed, and whose pages contain no change after the given position. */
    public static FileCopies forCrashRecovery(Lsn consistentAt) {
        return new FileCopies(consistentAt, false);
    }

    private static final class Copy {
        private final Lsn position;
        private final DirectoryCopy directories;

        /** The copies that were made of this copy, which inherit its damage. */
        private final List<Copy> descendants = new ArrayList<>();

        /** The copy whose source was changed, which is this one or an ancestor. */
        private Optional<Copy> damagedBy = Optional.empty();

        Copy(Lsn position, DirectoryCopy directories) {
            this.position = position;
            this.directories = directories;
        }
    }

    /** Examines the next record. Returns false once recovery is consistent, because later records do not matter. */
    public boolean read(WalRecord record) {
        if (consistentAt.isAfter(record.start())) {
            record.changedDirectory().ifPresent(this::changed);
            record.storageChanges().forEach(change -> changed(change.directory()));
            record.directoryCopy().ifPresent(directories -> copied(new Copy(record.start(), directories)));
            record.removedDirectories().forEach(this::removed);
        }
        return consistentAt.isAfter(record.end());
    }

    /** Notes that a directory no longer exists. */
    public void removed(DatabaseDirectory directory) {
        changed(directory);
        byDestination.remove(directory);
    }

    private void copied(Copy copy) {
        Optional.ofNullable(byDestination.get(copy.directories.from())).ifPresent(parent -> {
            parent.descendants.add(copy);
            copy.damagedBy = parent.damagedBy;
        });
        byDestination.put(copy.directories.to(), copy);
        bySource.computeIfAbsent(copy.directories.from(), source -> new ArrayList<>())
                .add(copy);
        if (isOnlineCopy && copy.directories.isMove()) {
            // A primary removes the old directory before it logs the removal, so the online copy may have ended in
            // between.
            changed(copy.directories.from());
        }
    }

    private void changed(DatabaseDirectory directory) {
        for (Copy cause : Objects.requireNonNullElse(bySource.remove(directory), List.<Copy>of())) {
            Deque<Copy> damaged = new ArrayDeque<>(List.of(cause));
            while (!damaged.isEmpty()) {
                Copy copy = damaged.remove();
                if (copy.damagedBy.isEmpty()) {
                    copy.damagedBy = Optional.of(cause);
                    damaged.addAll(copy.descendants);
                }
            }
        }
    }

    /** Returns true unless the records so far have made a copy that still exists. */
    public boolean isEmpty() {
        return byDestination.isEmpty();
    }

    /** Returns the directories whose removal would change the result. */
    public List<DatabaseDirectory> directories() {
        return Stream.concat(bySource.keySet().stream(), byDestination.keySet().stream())
                .toList();
    }

    /** Describes a database that the replay of the records so far would damage, if there is one. */
    public Optional<String> damage() {
        return byDestination.values().stream()
                .flatMap(copy -> copy.damagedBy.stream()
                        .map(cause -> "replay damages the database with OID "
                                + copy.directories.to().database() + ", because " + describe(cause)))
                .findFirst();
    }

    private static String describe(Copy cause) {
        return cause.directories.isMove()
                ? "ALTER DATABASE SET TABLESPACE at " + cause.position + " copies a directory that was then removed"
                : "CREATE DATABASE at " + cause.position + " copies a template (OID "
                        + cause.directories.from().database() + ") that was then changed";
    }
}
