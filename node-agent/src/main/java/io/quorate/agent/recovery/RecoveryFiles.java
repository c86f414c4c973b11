package io.quorate.agent.recovery;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.quorate.agent.os.DurableFiles;
import io.quorate.agent.os.StateFile;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;

/**
 * Two files in the state directory: {@code recovery-order}, the order that this node has taken, and {@code left-behind-by}, the
 * number of a recovery that this node has met and was given no order of. Durable when written; one that cannot be understood is an
 * IOException, never "not there".
 */
public final class RecoveryFiles {
    private final DurableFiles writer = DurableFiles.ofAgent();
    private final Path directory;
    private final Path order;
    private final Path leftBehind;

    public RecoveryFiles(Path stateDirectory) {
        this.directory = stateDirectory;
        this.order = stateDirectory.resolve("recovery-order");
        this.leftBehind = stateDirectory.resolve("left-behind-by");
    }

    /** This node has to do with a recovery, as far as can be told without reading anything. */
    public boolean isConcerned() {
        return !Files.notExists(order) || !Files.notExists(leftBehind);
    }

    Path orderFile() {
        return order;
    }

    /** The order that this node has taken last, carried out or not yet. */
    public Optional<RecoveryOrder> readOrder() throws IOException {
        return StateFile.failIfDamaged(order, UTF_8, this::parseOrder);
    }

    private RecoveryOrder parseOrder(String text) throws IOException {
        try {
            return RecoveryOrder.parse(text);
        } catch (RecoveryRefusal e) {
            throw new IOException(order + ": " + e.getMessage(), e);
        }
    }

    /** A survivor takes it, or a node that joins the group that it made. */
    public void writeOrder(RecoveryOrder taken) throws IOException {
        write(order, taken.text());
    }

    /** Number of the latest recovery that this node has met; 0 when it has met none. */
    public int readLeftBehindBy() throws IOException {
        return StateFile.failIfDamaged(leftBehind, UTF_8, text -> parseNumber(text.strip()))
                .orElse(0);
    }

    private static int parseNumber(String text) {
        try {
            return Integer.parseInt(text);
        } catch (NumberFormatException e) {
            throw new IllegalArgumentException("expected a number, found '" + text + "'", e);
        }
    }

    /** Never goes back. */
    public void writeLeftBehindBy(int recovery) throws IOException {
        if (recovery > readLeftBehindBy()) {
            write(leftBehind, recovery + "\n");
        }
    }

    private void write(Path file, String text) throws IOException {
        writer.makeDirectory(directory);
        writer.write(file, text);
    }
}
