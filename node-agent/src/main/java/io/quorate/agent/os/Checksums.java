package io.quorate.agent.os;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.UserDefinedFileAttributeView;
import java.util.Arrays;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import java.util.zip.CRC32C;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps the CRC-32C of a state file, followed by its inode number and a copy of its content if that fits, in an extended attribute.
 *
 * <p>The attribute belongs to the inode, so one fsync and one rename store it together with the content. Earlier
 * versions do not see it, and remove it whenever they replace the file. A file without the attribute is checked only by
 * its parser. The copy is valid only on its own inode, because the attribute of a copied file may be older than the content.
 */
public final class Checksums {
    private static final Logger LOG = LoggerFactory.getLogger(Checksums.class);
    private static final String ATTRIBUTE = "quorate.checksum";

    /** The attribute of a directory that has had a promise file. No version ever deletes that file. */
    private static final String HAS_PROMISE = "quorate.promised";

    private static final String PROMISE = "promise";

    /** The largest attribute. On ext4, all attributes of a file share one block, which usually has 4 kB. */
    private static final int MAX_BYTES = 3800;

    private static final int HEADER_BYTES = Integer.BYTES + Long.BYTES;

    /** The files whose absence has a meaning, so that a damaged one must stay. */
    private static final Set<String> REQUIRED = Set.of(
            PROMISE,
            "admission.conf",
            "adopted.settings",
            "incarnation",
            "left-behind-by",
            "minimums.conf",
            "node.pem",
            "operator.pem",
            "original_auto_config.txt",
            "original_command_line.txt",
            "original_config_file.txt",
            "rebuild.txt",
            "released",
            "restore.pending",
            "restore.progress",
            "speaks-tls",
            "standbys.conf",
            "unfinished",
            "upgrade",
            "upstream.conf");

    /** The files that the agent creates again or can do without, but whose wrong content would do harm. */
    private static final Set<String> DISPOSABLE = Set.of(
            "archive.txt",
            "archive_final.txt",
            "archive_gap.txt",
            "archive_system.txt",
            "client_maps.conf",
            "clients.conf",
            "cloning.txt",
            "epoch.conf",
            "fitness",
            "floors.conf",
            "flushed_wal",
            "former_slots.txt",
            "initdb_system_identifier",
            "known-addresses",
            "obsolete_slots.txt",
            "revocations",
            "seen_slots.txt",
            "settings.conf",
            "settings.refused.conf",
            "settings.started.conf",
            "slot_limit.conf",
            "slot_sync.conf",
            "slots.txt",
            "slots_dropped_after_epoch.txt",
            "system_identifier",
            "tls.passed-over.conf",
            "unfinished.incarnation",
            "verified_slots.txt");

    /** The names of the files that have a checksum. */
    public static final Set<String> NAMES =
            Stream.concat(REQUIRED.stream(), DISPOSABLE.stream()).collect(Collectors.toUnmodifiableSet());

    private Checksums() {}

    /**
     * Checks the files directly in the directory. A damaged file is restored from its copy, or else deleted if that is
     * safe. A file of an earlier version gets its checksum. No other thread or process may be writing the files.
     */
    public static void repairIn(Path directory) {
        for (String name : NAMES) {
            Path file = directory.resolve(name);
            try {
                if (Files.isRegularFile(file, LinkOption.NOFOLLOW_LINKS)) {
                    repair(file);
                }
            } catch (IOException e) {
                LOG.atWarn().log("could not check or repair file {}: {}", file, e.toString());
            }
        }
    }

    private static void repair(Path file) throws IOException {
        byte[] content = SmallFiles.readAllBytes(file);
        byte[] attribute = get(file, ATTRIBUTE);
        recordExistence(file);
        Optional<byte[]> copy = copyIn(attribute, file);
        if (attribute.length == 0 || matches(attribute, content)) {
            if (copy.isEmpty()) {
                attach(file, file, content);
            }
            return;
        }
        if (copy.isPresent()) {
            // A write in place keeps the owner, the mode and the attribute, so the next start can repeat it.
            Files.write(file, copy.get(), StandardOpenOption.TRUNCATE_EXISTING, StandardOpenOption.SYNC);
            LOG.atWarn().log("file {} did not match its checksum, and was restored from its copy", file);
        } else if (DISPOSABLE.contains(nameOf(file))) {
            DurableFiles.ofAgent().delete(file);
            LOG.atWarn().log("file {} did not match its checksum, and was deleted", file);
        } else {
            LOG.atWarn().log("file {} does not match its checksum, so its content is unknown", file);
        }
    }

    /** Returns the content that was written, or empty if the file is damaged and has no copy. */
    static Optional<byte[]> read(Path file) throws IOException {
        // Another thread may replace the file between the two reads, so only a repeated mismatch shows damage.
        byte[] attribute = new byte[0];
        for (int attempt = 0; attempt < 3; attempt++) {
            byte[] content = SmallFiles.readAllBytes(file);
            attribute = get(file, ATTRIBUTE);
            if (attribute.length == 0 || matches(attribute, content)) {
                return Optional.of(content);
            }
        }
        return copyIn(attribute, file);
    }

    /** Attaches the checksum to {@code next}, which is about to become {@code file}, if that file needs one. */
    static void attach(Path file, Path next, byte[] content) throws IOException {
        if (!NAMES.contains(nameOf(file))) {
            return;
        }
        byte[] withCopy = ByteBuffer.allocate(HEADER_BYTES + content.length)
                .putInt(checksum(content))
                .putLong(inode(next))
                .put(content)
                .array();
        // A damaged promise is always treated as unknown. The checksum alone also fits into the inode on a full disk.
        if (nameOf(file).equals(PROMISE) || withCopy.length > MAX_BYTES || !set(next, ATTRIBUTE, withCopy)) {
            var _ = set(next, ATTRIBUTE, Arrays.copyOf(withCopy, Integer.BYTES));
        }
    }

    /** Makes the loss of a promise file detectable. The file must be durable already. */
    static void recordExistence(Path file) {
        if (nameOf(file).equals(PROMISE) && !hasExisted(file)) {
            var _ = set(file.resolveSibling("."), HAS_PROMISE, new byte[] {1});
        }
    }

    /** Returns true if the promise file is known to have been written. */
    public static boolean hasExisted(Path promise) {
        return get(promise.resolveSibling("."), HAS_PROMISE).length > 0;
    }

    /** Returns false if the file system of the directory rejects extended attributes. */
    public static boolean areSupportedIn(Path directory) {
        return set(directory.resolve("."), ATTRIBUTE, new byte[] {1});
    }

    private static long inode(Path file) throws IOException {
        return (Long) Files.getAttribute(file, "unix:ino", LinkOption.NOFOLLOW_LINKS);
    }

    private static Optional<byte[]> copyIn(byte[] attribute, Path file) throws IOException {
        return attribute.length < HEADER_BYTES || ByteBuffer.wrap(attribute).getLong(Integer.BYTES) != inode(file)
                ? Optional.empty()
                : Optional.of(Arrays.copyOfRange(attribute, HEADER_BYTES, attribute.length))
                        .filter(copy -> matches(attribute, copy));
    }

    private static boolean matches(byte[] attribute, byte[] content) {
        return attribute.length >= Integer.BYTES && ByteBuffer.wrap(attribute).getInt() == checksum(content);
    }

    private static int checksum(byte[] content) {
        CRC32C crc = new CRC32C();
        crc.update(content);
        return (int) crc.getValue();
    }

    private static byte[] get(Path path, String name) {
        ByteBuffer value = ByteBuffer.allocate(MAX_BYTES);
        try {
            return Arrays.copyOf(value.array(), view(path).read(name, value));
        } catch (IOException absentOrUnsupported) {
            return new byte[0];
        }
    }

    private static boolean set(Path path, String name, byte[] value) {
        try {
            return view(path).write(name, ByteBuffer.wrap(value)) == value.length;
        } catch (IOException fullOrUnsupported) {
            return false;
        }
    }

    private static UserDefinedFileAttributeView view(Path path) {
        return Files.getFileAttributeView(path, UserDefinedFileAttributeView.class, LinkOption.NOFOLLOW_LINKS);
    }

    private static String nameOf(Path file) {
        return String.valueOf(file.getFileName());
    }
}
