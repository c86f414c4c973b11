package io.quorate.agent.postgres.standbyupgrade;

import io.quorate.agent.os.FileTree;
import io.quorate.agent.postgres.config.ServerContext;
import io.quorate.agent.postgres.datadir.DataDirectoryProbe;
import io.quorate.agent.postgres.format.ControlData;
import io.quorate.agent.postgres.rejoin.LinkedDirectories;
import java.io.IOException;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.LongPredicate;

/**
 * Stores the standby image on the upgraded primary: the files that pg_upgrade has created, and a list of the relations that
 * it has linked. The image is written before the new server first starts, so that the standbys can fetch it while clients
 * are writing again.
 */
public final class StandbyImage {
    private static final int CHUNK_BYTES = 256 << 10;

    private final ServerContext context;
    private final Path directory;

    public StandbyImage(ServerContext context) {
        this.context = context;
        this.directory = context.files().sibling(".standby-image");
    }

    /**
     * Writes the image, or leaves nothing behind.
     *
     * @param before the old control file as it was before pg_upgrade, which writes further checkpoints
     * @param stoppedAt the modification time of that file
     * @param after the new control file
     */
    public void capture(ControlData before, FileTime stoppedAt, ControlData after) throws IOException {
        if (!after.isShutDownAsPrimary() || after.walLevel().equals("minimal")) {
            throw new IOException("a standby cannot start from the new data: its state is '" + after.state()
                    + "', and its wal_level is " + after.walLevel());
        }
        Path old = context.files().beforeUpgrade();
        Path fresh = context.files().upgrading();
        Path partial = directory.resolve("partial");
        remove();
        context.writer().makeDirectory(directory);
        try {
            new ImageWriter(
                            fresh,
                            partial,
                            new LinkOrigins(old, directory.resolve("inodes")),
                            stoppedAt,
                            before.pageBytes(),
                            new SpaceLimit(context.settings().reserved()))
                    .write(new ImageHeader(
                            before.systemIdentifier(),
                            after.systemIdentifier(),
                            before.checkpoint(),
                            tablespaces(old, fresh)));
            context.writer().rename(partial, fileOf(after.systemIdentifier()));
        } catch (IOException e) {
            remove();
            throw e;
        }
    }

    private static Map<String, String> tablespaces(Path old, Path fresh) throws IOException {
        Map<String, String> oids = new TreeMap<>();
        for (Path link : LinkedDirectories.tablespaceLinks(fresh)) {
            for (Path oldLink : LinkedDirectories.tablespaceLinks(old)) {
                if (Files.isSameFile(link, oldLink)) {
                    oids.put(String.valueOf(link.getFileName()), String.valueOf(oldLink.getFileName()));
                }
            }
        }
        return oids;
    }

    /** Reads a part of the image, with the result that {@link ImageSource#read} describes. */
    public Optional<byte[]> read(long system, long offset) throws IOException {
        try (FileChannel file = FileChannel.open(fileOf(system))) {
            return Optional.of(Channels.newInputStream(file.position(offset)).readNBytes(CHUNK_BYTES));
        } catch (NoSuchFileException none) {
            return Optional.empty();
        }
    }

    /**
     * Removes an image that is incomplete, belongs to other data than this node's, or is no longer needed.
     *
     * @param isOnAllNodes returns true if all data nodes are known to have the given database system
     */
    public void removeIfObsolete(LongPredicate isOnAllNodes) throws IOException {
        if (Files.notExists(directory)
                || DataDirectoryProbe.exists(context.files().upgrading())) {
            return;
        }
        Optional<Long> system = DataDirectoryProbe.systemIdentifier(context.files());
        if (system.isPresent() && (Files.notExists(fileOf(system.get())) || isOnAllNodes.test(system.get()))) {
            remove();
        }
    }

    private void remove() throws IOException {
        if (Files.exists(directory)) {
            FileTree.remove(directory);
        }
    }

    private Path fileOf(long system) {
        return directory.resolve(Long.toUnsignedString(system));
    }
}
