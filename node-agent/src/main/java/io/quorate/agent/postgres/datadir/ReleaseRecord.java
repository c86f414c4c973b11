package io.quorate.agent.postgres.datadir;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.quorate.agent.os.DurableFiles;
import io.quorate.agent.os.StateFile;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;

/**
 * What a release leaves in the place of the {@link DataIncarnation}: how the data were then. By it they are known again as long as nobody has
 * started them, because every start writes pg_control.
 */
public final class ReleaseRecord {
    private static final int LINES = 3;

    private final ServerFiles files;
    private final DurableFiles writer;

    public ReleaseRecord(ServerFiles files, DurableFiles writer) {
        this.files = files;
        this.writer = writer;
    }

    /** Durable when it returns. Without an incarnation nothing is known of the data, and nothing is left of an earlier release. */
    public void write(ControlData control) throws IOException {
        if (DataDirectoryLook.isThere(files.incarnation())) {
            String life = Files.readString(files.incarnation()).strip();
            writer.write(files.released(), digest() + "\n" + control.checkpoint() + "\n" + life + "\n");
        } else {
            forget();
        }
    }

    public void forget() throws IOException {
        writer.delete(files.released());
    }

    /** The last checkpoint at the release; empty when nothing is known of one. */
    public Optional<String> checkpoint() throws IOException {
        return read().map(lines -> lines.get(1));
    }

    /** Nobody has started the data since. */
    public boolean isStillTrue() throws IOException {
        Optional<List<String>> lines = read();
        return lines.isPresent() && lines.get().get(0).equals(digest());
    }

    /** Their life goes on; where it cannot, the next agent begins another. */
    public void takeBack() throws IOException {
        Optional<List<String>> lines = read();
        if (lines.isPresent()) {
            writer.write(files.incarnation(), lines.get().get(2) + "\n");
            forget();
        }
    }

    private Optional<List<String>> read() throws IOException {
        Path file = files.released();
        return DataDirectoryLook.isThere(file)
                ? StateFile.ignoreIfDamaged(
                        file, UTF_8, text -> Optional.of(text.lines().toList()).filter(lines -> lines.size() == LINES))
                : Optional.empty();
    }

    private String digest() throws IOException {
        try {
            byte[] control = Files.readAllBytes(files.control());
            return HexFormat.of().formatHex(MessageDigest.getInstance("SHA-256").digest(control));
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException("every Java has SHA-256", e);
        }
    }
}
