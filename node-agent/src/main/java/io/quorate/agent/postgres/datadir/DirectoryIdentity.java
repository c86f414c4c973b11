package io.quorate.agent.postgres.datadir;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Identifies a data directory by two of its files. PostgreSQL never modifies PG_VERSION after initdb, and every copy
 * has a different one. It updates pg_control in place, whereas a restore replaces that file, even a restore that skips
 * unchanged files. The device number is omitted, because it may change after a reboot.
 *
 * @param inode the inode of PG_VERSION; file systems reuse inode numbers quickly, so this alone proves nothing
 * @param changed the time of the last change of PG_VERSION's owner, permissions or content, which cannot be set
 *     explicitly
 * @param controlInode the inode of pg_control
 * @param systemIdentifier the system identifier, unsigned
 */
record DirectoryIdentity(long inode, String changed, long controlInode, long systemIdentifier) {
    private static final Pattern TEXT =
            Pattern.compile("inode=([0-9]+) changed=(\\S+) control=([0-9]+) system=([0-9]+)");

    /**
     * Reads the identity of the data directory.
     *
     * @throws IOException if there is no complete data directory, or its identity cannot be determined
     */
    static DirectoryIdentity of(ServerFiles files) throws IOException {
        Map<String, Object> version = attributes(versionFile(files));
        Map<String, Object> control = attributes(files.control());
        long system = DataDirectoryProbe.systemIdentifier(files)
                .orElseThrow(() -> new IOException("could not read the system identifier from " + files.control()));
        if (version.get("ino") instanceof Long inode
                && version.get("ctime") instanceof FileTime changed
                && control.get("ino") instanceof Long controlInode) {
            return new DirectoryIdentity(inode, changed.toInstant().toString(), controlInode, system);
        }
        throw new IOException("could not read inode numbers in " + files.data());
    }

    private static Map<String, Object> attributes(Path file) throws IOException {
        return Files.readAttributes(file, "unix:ino,ctime", LinkOption.NOFOLLOW_LINKS);
    }

    static Path versionFile(ServerFiles files) {
        return files.data().resolve("PG_VERSION");
    }

    /** Parses an identity, or returns empty if the text is malformed. */
    static Optional<DirectoryIdentity> parse(String text) {
        Matcher matcher = TEXT.matcher(text);
        return matcher.matches()
                ? Optional.of(new DirectoryIdentity(
                        Long.parseLong(matcher.group(1)),
                        matcher.group(2),
                        Long.parseLong(matcher.group(3)),
                        Long.parseUnsignedLong(matcher.group(4))))
                : Optional.empty();
    }

    String text() {
        return "inode=" + inode + " changed=" + changed + " control=" + controlInode + " system="
                + Long.toUnsignedString(systemIdentifier);
    }

    /**
     * Returns true if both identities may refer to the same directory. Either only the owner or permissions of
     * PG_VERSION have changed, or its inode number was reused.
     */
    boolean mayBeSameAs(DirectoryIdentity other) {
        return inode == other.inode && controlInode == other.controlInode && systemIdentifier == other.systemIdentifier;
    }
}
