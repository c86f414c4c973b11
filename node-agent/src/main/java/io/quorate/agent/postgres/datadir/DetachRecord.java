package io.quorate.agent.postgres.datadir;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.quorate.agent.os.DurableFiles;
import io.quorate.agent.os.SmallFiles;
import io.quorate.agent.os.StateFile;
import io.quorate.agent.postgres.format.ControlData;
import java.io.IOException;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;

/**
 * Records the state of a data directory when it is detached from Quorate, in place of the {@link DataIncarnation}. The
 * record identifies the data only until a server is started on it, because every start writes pg_control.
 */
public final class DetachRecord {
    private static final int LINES = 3;

    private final ServerFiles files;
    private final DurableFiles writer;

    public DetachRecord(ServerFiles files, DurableFiles writer) {
        this.files = files;
        this.writer = writer;
    }

    /**
     * Writes the record durably. If the data directory has no incarnation, nothing is known about the data, so any
     * record of an earlier detach is deleted instead.
     */
    public void write(ControlData control) throws IOException {
        if (DataDirectoryProbe.exists(files.incarnation())) {
            String incarnation =
                    StateFile.text(files.incarnation(), UTF_8).orElse("").strip();
            writer.write(files.detachRecord(), digest() + "\n" + control.checkpoint() + "\n" + incarnation + "\n");
        } else {
            delete();
        }
    }

    public void delete() throws IOException {
        writer.delete(files.detachRecord());
    }

    /** Returns the last checkpoint at the time of the detach, or empty if no detach is recorded. */
    public Optional<String> checkpoint() throws IOException {
        return read().map(lines -> lines.get(1));
    }

    /** Returns true if a detach is recorded and no server has been started on the data directory since. */
    public boolean isDataUnchanged() throws IOException {
        Optional<List<String>> lines = read();
        return lines.isPresent() && lines.get().get(0).equals(digest());
    }

    /**
     * Restores the recorded incarnation of the data directory and deletes the record. If there is no valid record, the
     * next agent begins a new incarnation.
     */
    public void restoreIncarnation() throws IOException {
        Optional<List<String>> lines = read();
        if (lines.isPresent()) {
            writer.write(files.incarnation(), lines.get().get(2) + "\n");
            delete();
        }
    }

    private Optional<List<String>> read() throws IOException {
        Path file = files.detachRecord();
        return DataDirectoryProbe.exists(file)
                ? StateFile.ignoreIfDamaged(
                        file, UTF_8, text -> Optional.of(text.lines().toList()).filter(lines -> lines.size() == LINES))
                : Optional.empty();
    }

    private String digest() throws IOException {
        try {
            byte[] control = SmallFiles.readAllBytes(files.control());
            return HexFormat.of().formatHex(MessageDigest.getInstance("SHA-256").digest(control));
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException("SHA-256 is not available, although every Java runtime must provide it", e);
        }
    }
}
