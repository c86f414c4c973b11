package io.quorate.agent.postgres.standbyupgrade;

import io.quorate.agent.os.FileOwner;
import io.quorate.agent.postgres.datadir.DataDirectoryProbe;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.zip.CRC32C;
import java.util.zip.CheckedInputStream;

/**
 * Builds a standby's new data directory from an image and from hard links to its old relation files. It never opens an
 * existing file for writing, so no image can change the old data.
 */
final class ImageUnpacker {
    static final String CONTROL = "global/pg_control";

    /** The name of the new control file for as long as the old data can be started. */
    static final String PENDING_CONTROL = "global/pg_control.new";

    private final CRC32C checksum = new CRC32C();
    private final byte[] buffer = new byte[ImageFormat.BUFFER_BYTES];
    private final DataInputStream in;
    private final ImageHeader header;
    private final Path old;
    private final Path fresh;
    private final FileOwner owner;
    private final SpaceLimit space;
    private long linkedBytes;

    /** Reads the header of the image. */
    ImageUnpacker(InputStream image, Path old, Path fresh, SpaceLimit space) throws IOException {
        this.in = new DataInputStream(new CheckedInputStream(image, checksum));
        this.header = ImageHeader.read(in);
        this.old = old;
        this.fresh = fresh;
        this.owner = FileOwner.of(old);
        this.space = space;
    }

    ImageHeader header() {
        return header;
    }

    /** Creates the files without syncing them, and returns the size of the relations that were linked. */
    long unpack(int pageBytes) throws IOException {
        for (int type = in.readUnsignedByte(); type != ImageFormat.END; type = in.readUnsignedByte()) {
            String path = in.readUTF();
            switch (type) {
                case ImageFormat.DIRECTORY -> createDirectory(ImageFormat.resolve(fresh, path));
                case ImageFormat.FILE ->
                    createFile(ImageFormat.resolve(fresh, path.equals(CONTROL) ? PENDING_CONTROL : path));
                case ImageFormat.RELATION ->
                    link(new RelationFiles(ImageFormat.resolveRelation(fresh, path)), pageBytes);
                default -> throw ImageFormat.invalid("entry type", type, "a number from 0 to 3");
            }
        }
        long computed = checksum.getValue();
        long stored = in.readLong();
        if (stored != computed) {
            throw ImageFormat.invalid("checksum", stored, String.valueOf(computed));
        }
        if (!Files.isRegularFile(fresh.resolve(PENDING_CONTROL))) {
            throw new IOException("the standby image contains no " + CONTROL);
        }
        return linkedBytes;
    }

    private void createDirectory(Path directory) throws IOException {
        // The caller has created the links for pg_wal and the tablespaces.
        if (!Files.isDirectory(directory)) {
            owner.assignTo(Files.createDirectory(directory));
        }
        Files.setPosixFilePermissions(directory, Files.getPosixFilePermissions(old));
    }

    private void createFile(Path file) throws IOException {
        boolean isGroupReadable = in.readBoolean();
        long length = in.readLong();
        if (length < 0) {
            throw ImageFormat.invalid("file length", length, "zero or more bytes");
        }
        space.require(file, length);
        try (OutputStream out = Files.newOutputStream(file, StandardOpenOption.CREATE_NEW)) {
            Files.setPosixFilePermissions(
                    file, PosixFilePermissions.fromString(isGroupReadable ? "rw-r-----" : "rw-------"));
            for (long left = length; left > 0; left -= buffer.length) {
                int count = (int) Math.min(left, buffer.length);
                in.readFully(buffer, 0, count);
                out.write(buffer, 0, count);
            }
        }
        owner.assignTo(file);
    }

    /**
     * Links all files that this standby has of a relation. Its free space map and visibility map may differ from the
     * primary's, but they are the ones that match its own main fork.
     */
    private void link(RelationFiles target, int pageBytes) throws IOException {
        RelationFiles source = new RelationFiles(ImageFormat.resolveRelation(old, in.readUTF()));
        long primaryBytes = in.readLong();
        long primaryUsedBytes = in.readLong();
        if (!DataDirectoryProbe.exists(source.first())) {
            throw new IOException("the relation file " + source.first() + " is missing");
        }
        long bytes = source.bytes();
        if (bytes < primaryUsedBytes || (bytes > primaryBytes && source.usedBytes(pageBytes) > primaryBytes)) {
            throw new IOException("the relation " + source.first() + " has " + bytes + " bytes, but " + primaryBytes
                    + " on the primary");
        }
        for (String suffix : source.suffixes()) {
            Files.createLink(target.file(suffix), source.file(suffix));
        }
        linkedBytes += bytes;
    }
}
