package io.quorate.agent.postgres.rejoin;

import io.quorate.agent.postgres.config.ServerContext;
import io.quorate.agent.postgres.datadir.DataDirectoryProbe;
import io.quorate.agent.postgres.datadir.OperationFailed;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.time.format.DateTimeParseException;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Replaces the data directory with a new directory. The previous contents are retained next to it under another name.
 */
public final class DataDirectorySwap {
    static final Pattern TIMESTAMP = Pattern.compile("[0-9]{8}T[0-9]{6}\\.[0-9]{3}Z");

    private static final DateTimeFormatter TIME =
            DateTimeFormatter.ofPattern("yyyyMMdd'T'HHmmss.SSS'Z'").withZone(ZoneOffset.UTC);

    private final ServerContext context;

    public DataDirectorySwap(ServerContext context) {
        this.context = context;
    }

    /** Returns the current UTC time, formatted for the names of retained directories. */
    public static String timestamp() {
        return TIME.format(Instant.now());
    }

    /** Returns the time in a name that contains a {@link #timestamp}. */
    static Optional<Instant> timeIn(String name) {
        Matcher time = TIMESTAMP.matcher(name);
        try {
            return time.find() ? Optional.of(TIME.parse(time.group(), Instant::from)) : Optional.empty();
        } catch (DateTimeParseException notATime) {
            return Optional.empty();
        }
    }

    /**
     * Checks that the data directory can be renamed.
     *
     * @throws OperationFailed if it cannot, before anything has been changed
     */
    public void requireRenamable() throws IOException, OperationFailed {
        Path data = context.files().data();
        Path parent = data.getParent();
        if (parent == null) {
            throw new OperationFailed("the root directory cannot be the data directory");
        }
        context.writer().makeDirectory(parent);
        boolean isMountPoint = Files.exists(data)
                && !Files.getAttribute(data, "unix:dev").equals(Files.getAttribute(parent, "unix:dev"));
        if (isMountPoint) {
            throw new OperationFailed(
                    "the data directory " + data + " is a mount point, so it cannot be replaced by another"
                            + " directory; use a subdirectory, such as " + data.resolve("data"));
        }
        if (!Files.isWritable(parent)) {
            throw new OperationFailed(
                    "the agent cannot rename directories in " + parent + ": its user needs write permission there");
        }
    }

    /** Renames the data directory to retain its contents. Returns the new path, or empty if the directory was empty. */
    public Optional<Path> retainCurrent() throws IOException, OperationFailed {
        requireRenamable();
        Path data = context.files().data();
        if (DataDirectoryProbe.isEmpty(data)) {
            Files.deleteIfExists(data);
            return Optional.empty();
        }
        Path retained = new RetainedDirectories(context.files()).nameAfterClone();
        context.writer().rename(data, retained);
        return Optional.of(retained);
    }

    public void moveIntoPlace(Path fresh) throws IOException {
        context.writer().rename(fresh, context.files().data());
    }
}
