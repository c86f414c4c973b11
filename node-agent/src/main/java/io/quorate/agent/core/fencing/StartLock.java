package io.quorate.agent.core.fencing;

import io.quorate.agent.os.DurableFiles;
import io.quorate.agent.os.FileOwner;
import io.quorate.agent.os.RawText;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermission;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Set;
import java.util.regex.Pattern;

/**
 * The part of the fence that makes every start of PostgreSQL fail, except a start by the agent. It stands in for the
 * two fence directories while a primary starts without recovery, and protects the unlogged tables of one that is stopped.
 *
 * <p>The lock is a line in {@code postgresql.auto.conf}, which every server reads whatever its configuration file is.
 * The line includes a file that exists only for a process whose descriptor 9 is a directory that the agent has
 * prepared. {@code ALTER SYSTEM} would drop the line, so its temporary file is made read-only meanwhile.
 *
 * <p>Only {@link StandingFence} changes the lock, because it must never be removed before the directories are back.
 */
public final class StartLock {
    /** The descriptor on which a process must have a directory that contains {@link #KEY}. */
    public static final int DESCRIPTOR = 9;

    /** The name of the empty file that the lock includes. PostgreSQL shows it when a start fails. */
    public static final String KEY = "quorate-start-lock";

    private static final String INCLUDE = "include '/proc/self/fd/" + DESCRIPTOR + "/" + KEY + "'";
    private static final String LINE =
            INCLUDE + " # Only Quorate may start this server now. Remove this line only from a copy of the data.\n";
    private static final Pattern ANY_LINE = Pattern.compile("(?md)^" + Pattern.quote(INCLUDE) + ".*\n?");
    private static final Set<PosixFilePermission> READ_ONLY = PosixFilePermissions.fromString("r--------");

    private final Path file;
    private final Path temporary;
    private final FileOwner owner;

    StartLock(Path data, FileOwner owner) {
        this.file = data.resolve("postgresql.auto.conf");
        this.temporary = data.resolve("postgresql.auto.conf.tmp");
        this.owner = owner;
    }

    /** Returns the raw text of a {@code postgresql.auto.conf} without the lock, for use in another directory. */
    public static String without(String text) {
        return ANY_LINE.matcher(text).replaceAll("");
    }

    boolean isSet() throws IOException {
        return ANY_LINE.matcher(text()).find();
    }

    /** Returns true if any part of the lock exists, as after an interrupted {@link #set} or {@link #remove}. */
    boolean isPartlySet() throws IOException {
        return isSet() || blocksAlterSystem();
    }

    /** Sets the lock durably. This method is idempotent. */
    void set() throws IOException {
        // Read these first, because a running ALTER SYSTEM may still rename its temporary file after it is read-only.
        Set<PosixFilePermission> permissions = permissions();
        if (Files.notExists(temporary)) {
            Files.createFile(temporary, PosixFilePermissions.asFileAttribute(READ_ONLY));
            owner.assignTo(temporary);
        }
        Files.setPosixFilePermissions(temporary, READ_ONLY);
        // Write even if the line exists, because an interrupted attempt may not have synced it.
        String others = without(text());
        write(others + (others.isEmpty() || others.endsWith("\n") ? "" : "\n") + LINE, permissions);
    }

    void remove() throws IOException {
        if (isSet()) {
            write(without(text()), permissions());
        }
        if (blocksAlterSystem()) {
            DurableFiles.ownedBy(owner).delete(temporary);
        }
    }

    private boolean blocksAlterSystem() throws IOException {
        try {
            return !Files.getPosixFilePermissions(temporary).contains(PosixFilePermission.OWNER_WRITE);
        } catch (NoSuchFileException none) {
            return false;
        }
    }

    private String text() throws IOException {
        try {
            return RawText.read(file);
        } catch (NoSuchFileException none) {
            return "";
        }
    }

    private Set<PosixFilePermission> permissions() throws IOException {
        return Files.exists(file) ? Files.getPosixFilePermissions(file) : PosixFilePermissions.fromString("rw-------");
    }

    /**
     * Keeps the permissions, because a backup program may read the data directory through its group, and a read-only
     * file disables {@code ALTER SYSTEM}.
     */
    private void write(String text, Set<PosixFilePermission> permissions) throws IOException {
        DurableFiles.ownedBy(owner).write(file, RawText.bytes(text));
        Files.setPosixFilePermissions(file, permissions);
    }
}
