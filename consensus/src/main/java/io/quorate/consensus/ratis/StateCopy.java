package io.quorate.consensus.ratis;

import io.quorate.consensus.log.AppliedState;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps the state of a cluster with one member next to the {@link LogMarker}, because no other node can supply it after
 * damage to the Raft directory. Only a quorum recovery reads the copy.
 */
public final class StateCopy {
    private static final Logger LOG = LoggerFactory.getLogger(StateCopy.class);

    private final Path file;

    public StateCopy(Path marker) {
        this.file = marker.toAbsolutePath().resolveSibling(marker.getFileName() + ".state");
    }

    /** Replaces or deletes the copy. A failure is only logged, because the Raft log has the state. */
    void update(AppliedState applied) {
        try {
            if (applied.state().members().size() == 1) {
                var _ = SnapshotFile.write(file, applied, applied.state().formatVersion());
            } else {
                Files.deleteIfExists(file);
            }
        } catch (IOException e) {
            LOG.atWarn().log("could not update the copy of the cluster state in {}: {}", file, e.toString());
        }
    }

    /** Returns the state, or empty if the copy is missing or damaged. */
    public Optional<AppliedState> read() throws LogStartException {
        try {
            return Files.notExists(file)
                    ? Optional.empty()
                    : Optional.of(SnapshotFile.read(file).applied());
        } catch (DamagedFileException e) {
            LOG.atWarn().log("ignoring the copy of the cluster state: {}", e.getMessage());
            return Optional.empty();
        } catch (IOException e) {
            throw new LogStartException("could not read \"" + file + "\": " + e, e);
        }
    }
}
