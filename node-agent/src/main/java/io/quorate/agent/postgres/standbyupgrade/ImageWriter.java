package io.quorate.agent.postgres.standbyupgrade;

import io.quorate.agent.postgres.datadir.ServerFiles;
import io.quorate.agent.postgres.rejoin.LinkedDirectories;
import java.io.BufferedOutputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.file.DirectoryIteratorException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.FileTime;
import java.nio.file.attribute.PosixFilePermission;
import java.util.Optional;
import java.util.Set;
import java.util.zip.CRC32C;
import java.util.zip.CheckedOutputStream;

/** Writes the standby image of a data directory that {@code pg_upgrade --link} has just created. */
final class ImageWriter {
    /** The standby creates its own fence. */
    private static final Set<String> OMITTED =
            Set.of("standby.signal", "recovery.signal", "postmaster.pid", "postmaster.opts", "pg_upgrade_output.d");

    /** Limits the modified relations that are copied, because clients are waiting. */
    private static final long MAX_MODIFIED_BYTES = 1L << 30;

    private final Path fresh;
    private final Path image;
    private final LinkOrigins origins;
    private final FileTime stoppedAt;
    private final int pageBytes;
    private final SpaceLimit space;
    private long modifiedBytes;

    /**
     * Creates a writer for one image.
     *
     * @param stoppedAt when the old primary completed its shutdown checkpoint
     */
    ImageWriter(Path fresh, Path image, LinkOrigins origins, FileTime stoppedAt, int pageBytes, SpaceLimit space) {
        this.fresh = fresh;
        this.image = image;
        this.origins = origins;
        this.stoppedAt = stoppedAt;
        this.pageBytes = pageBytes;
        this.space = space;
    }

    void write(ImageHeader header) throws IOException {
        try (FileChannel file = FileChannel.open(image, StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE)) {
            CRC32C checksum = new CRC32C();
            DataOutputStream out = new DataOutputStream(new CheckedOutputStream(
                    new BufferedOutputStream(Channels.newOutputStream(file), ImageFormat.BUFFER_BYTES), checksum));
            header.write(out);
            writeContents(out, fresh);
            out.writeByte(ImageFormat.END);
            out.writeLong(checksum.getValue());
            out.flush();
            file.force(true);
        }
    }

    /** Follows only the symbolic links that pg_basebackup follows: pg_wal and the tablespaces. */
    private void writeContents(DataOutputStream out, Path directory) throws IOException {
        try (DirectoryStream<Path> entries = Files.newDirectoryStream(directory)) {
            for (Path entry : entries) {
                String path = fresh.relativize(entry).toString();
                // Nothing would advance the primary's logical slots on a standby, and they would block their own
                // copies.
                if (OMITTED.contains(path) || path.startsWith("pg_replslot/")) {
                    continue;
                }
                if (directory.equals(fresh.resolve(ImageFormat.TABLESPACES))) {
                    begin(out, ImageFormat.DIRECTORY, entry);
                    for (Path version : LinkedDirectories.inTablespace(fresh, entry)) {
                        writeDirectory(out, entry.resolve(String.valueOf(version.getFileName())));
                    }
                } else if (Files.isDirectory(entry, LinkOption.NOFOLLOW_LINKS) || path.equals(ServerFiles.WAL)) {
                    writeDirectory(out, entry);
                } else if (!Files.isSymbolicLink(entry)) {
                    writeFile(out, entry);
                }
            }
        } catch (DirectoryIteratorException e) {
            throw e.getCause();
        }
    }

    private void writeDirectory(DataOutputStream out, Path directory) throws IOException {
        begin(out, ImageFormat.DIRECTORY, directory);
        writeContents(out, directory);
    }

    private void writeFile(DataOutputStream out, Path file) throws IOException {
        Optional<RelationFiles> relation = RelationFiles.containing(file);
        if (relation.isPresent() && relation.get().isUnlogged()) {
            // A standby needs only the initialization fork.
            return;
        }
        if (relation.isEmpty() || !LinkOrigins.isLinked(relation.get().first())) {
            copy(out, file);
        } else if (file.equals(relation.get().first())) {
            writeRelation(out, relation.get());
        }
    }

    /**
     * Writes a reference to a relation, or its content if it was modified after the shutdown checkpoint. pg_upgrade starts
     * the old server once more, and no standby receives what an extension writes then.
     */
    private void writeRelation(DataOutputStream out, RelationFiles relation) throws IOException {
        if (!relation.isModifiedAfter(stoppedAt)) {
            begin(out, ImageFormat.RELATION, relation.first());
            out.writeUTF(origins.of(relation.first()).toString());
            out.writeLong(relation.bytes());
            out.writeLong(relation.usedBytes(pageBytes));
            return;
        }
        modifiedBytes += relation.bytes();
        if (modifiedBytes > MAX_MODIFIED_BYTES) {
            throw new IOException("relations of more than 1 GB were modified while pg_upgrade ran, including "
                    + fresh.relativize(relation.first()));
        }
        for (String suffix : relation.suffixes()) {
            copy(out, relation.file(suffix));
        }
    }

    private void copy(DataOutputStream out, Path file) throws IOException {
        long bytes = Files.size(file);
        space.require(image, bytes);
        begin(out, ImageFormat.FILE, file);
        out.writeBoolean(Files.getPosixFilePermissions(file).contains(PosixFilePermission.GROUP_READ));
        out.writeLong(bytes);
        if (Files.copy(file, out) != bytes) {
            throw new IOException(file + " changed while it was copied");
        }
    }

    private void begin(DataOutputStream out, int type, Path path) throws IOException {
        out.writeByte(type);
        out.writeUTF(fresh.relativize(path).toString());
    }
}
