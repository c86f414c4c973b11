package io.quorate.agent.feature.quorumrecovery;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.quorate.agent.os.DamagedFileException;
import io.quorate.agent.os.DurableFiles;
import io.quorate.agent.os.StateFile;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;

/**
 * Reads and writes the two quorum recovery files in the state directory. {@code recovery-order} holds the recovery
 * order that this node has accepted. {@code left-behind-by} holds the number of a recovery that this node has learned
 * of without receiving its order. Writes are durable. A file that cannot be parsed causes an IOException and is never
 * treated as absent.
 */
public final class RecoveryFiles {
    private final DurableFiles writer = DurableFiles.ofAgent();
    private final Path directory;
    private final Path order;
    private final Path applied;
    private final Path leftBehind;

    public RecoveryFiles(Path stateDirectory) {
        this.directory = stateDirectory;
        this.order = stateDirectory.resolve("recovery-order");
        this.applied = stateDirectory.resolve("recovery-order.applied");
        this.leftBehind = stateDirectory.resolve("left-behind-by");
    }

    /**
     * Returns true if either file may exist, which means that this node is affected by a quorum recovery. The files are
     * not read.
     */
    public boolean isAffected() {
        return !Files.notExists(order) || !Files.notExists(leftBehind);
    }

    /**
     * Returns a message with the repair command if a file is damaged. The command removes {@code left-behind-by} first, because a
     * write in place would keep the old checksum.
     */
    public Optional<String> damage() {
        String hint = orderRepair();
        try {
            var _ = readOrder();
            hint = "Write the number of the cluster's last quorum recovery, which the second line of recovery-order"
                    + " shows on a running member: rm " + leftBehind + " && echo NUMBER > " + leftBehind;
            int unusedNumber = readLeftBehindBy();
            return Optional.empty();
        } catch (DamagedFileException e) {
            return Optional.of(e.getMessage() + ". " + hint);
        } catch (IOException mayBeTemporary) {
            // The start reads the files again, and fences the node if that fails.
            return Optional.empty();
        }
    }

    /** Returns the instructions for a damaged or missing recovery order, which end with the command. */
    public String orderRepair() {
        return Files.exists(applied)
                ? "If this node has accepted another order since its last start, repeat that recover-quorum command afterwards. Restore the order of that start as the agent's user: cp "
                        + applied + " " + order
                : "If the agent has never started with this order, remove the file and repeat the recover-quorum command. Otherwise, copy it from another member: scp MEMBER:"
                        + order + " " + order;
    }

    /** Keeps a copy of the order whose Raft group has started, because there may be no other member to copy it from. */
    public void keepApplied(RecoveryOrder started) throws IOException {
        var _ = writer.writeChanged(applied, started.text());
    }

    Path orderFile() {
        return order;
    }

    /** Returns the recovery order that this node accepted last, whether or not it has been applied yet. */
    public Optional<RecoveryOrder> readOrder() throws IOException {
        return StateFile.failIfDamaged(order, UTF_8, this::parseOrder);
    }

    private RecoveryOrder parseOrder(String text) throws IOException {
        try {
            return RecoveryOrder.parse(text);
        } catch (RecoveryRefusal e) {
            throw new DamagedFileException(order, String.valueOf(e.getMessage()));
        }
    }

    /**
     * Stores the recovery order. This is done by a survivor, and by a node that joins the Raft group that the order
     * created.
     */
    public void writeOrder(RecoveryOrder accepted) throws IOException {
        write(order, accepted.text());
    }

    /** Returns the number of the latest recovery that has left this node behind, or 0 if there is none. */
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

    /** Records that the given recovery has left this node behind. The stored number never decreases. */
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
