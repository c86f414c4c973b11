package io.quorate.agent.postgres.fetch;

import io.quorate.agent.postgres.format.WalPage;
import io.quorate.agent.postgres.wal.WalSegments;
import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.Lsn;
import io.quorate.consensus.model.WalPosition;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.util.Optional;

/**
 * Decides whether an archived segment belongs to the cluster's WAL. An archive may also hold abandoned timelines, the
 * WAL of earlier database systems, and incomplete copies.
 */
record SegmentCheck(ClusterState state, long segmentBytes) {
    /**
     * Returns true if the whole segment is part of the recorded primary's history. That excludes an old timeline's copy
     * of the segment with the fork. For timelines that are older than all recorded promotions, the primary's history
     * file decides, from which the caller takes the name.
     */
    boolean isOnRecordedHistory(String name) {
        WalPosition end = new WalPosition(
                WalSegments.timeline(name),
                new Lsn(WalSegments.start(name, segmentBytes).value() + segmentBytes));
        return state.followed()
                .map(primary -> switch (state.relationTo(primary.timeline(), end)) {
                    case IN_LINE, BEFORE_RECORDS -> true;
                    case DIVERGED, NOT_TOLD -> false;
                })
                .orElse(false);
    }

    /** Returns why the file cannot be the named segment, or empty if its size and its header are correct. */
    Optional<String> defect(String name, Path file) throws IOException {
        if (!Files.isRegularFile(file, LinkOption.NOFOLLOW_LINKS)) {
            return Optional.of("the command reported success, but created no regular file");
        }
        if (Files.size(file) != segmentBytes) {
            return Optional.of("the archived file has " + Files.size(file) + " bytes instead of " + segmentBytes);
        }
        WalPage header = WalPage.first(file).orElseThrow(() -> new IOException(file + " is truncated"));
        long system = header.systemIdentifier();
        if (!state.systemIdentifier().equals(Optional.of(system))) {
            return Optional.of("the archived file belongs to another database system (system identifier "
                    + Long.toUnsignedString(system) + ")");
        }
        Lsn address = new Lsn(header.address());
        return address.equals(WalSegments.start(name, segmentBytes))
                ? Optional.empty()
                : Optional.of("the archived file contains the WAL of another segment, which begins at " + address);
    }
}
