package io.quorate.agent.postgres.rewind;

import io.quorate.agent.postgres.config.ServerContext;
import io.quorate.agent.postgres.datadir.Deadline;
import io.quorate.agent.postgres.datadir.OperationFailed;
import io.quorate.agent.postgres.fetch.ArchiveReader;
import io.quorate.agent.postgres.fetch.SegmentUnavailable;
import io.quorate.common.LegacyText;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.function.Consumer;

/**
 * Fetches from the archive the segments that a rewind needs and its source has removed. The node makes no promise
 * during a rewind, so the check of the promise at its beginning also covers these segments.
 */
final class RemovedWal {
    private static final Duration CONFIGURATION_TIMEOUT = Duration.ofSeconds(10);

    private final ServerContext context;
    private final ArchiveReader reader;

    RemovedWal(ServerContext context, long segmentBytes, Consumer<String> progress) {
        this.context = context;
        this.reader = new ArchiveReader(context, segmentBytes, progress);
    }

    boolean hasArchive() {
        return ArchiveReader.command(context).isPresent();
    }

    /** Copies the segments into {@code pg_wal}, or throws {@link CloneRequired}. */
    void restore(List<String> names) throws IOException, OperationFailed, InterruptedException {
        fetch(names, reader::install);
    }

    /** Checks, without changing the node's WAL, that the recovery after the rewind can get this segment. */
    void requireRestorable(String name) throws IOException, OperationFailed, InterruptedException {
        if (hasArchive()
                && context.programs()
                        .configured("update_process_title", Deadline.in(CONFIGURATION_TIMEOUT))
                        .equals("off")) {
            // The process title is how RecoveryWatch determines the segment that recovery needs.
            throw removed(name, "a rewind can use the archive only with update_process_title = on");
        }
        fetch(List.of(name), (segment, file) -> {});
    }

    void fetch(List<String> names, ArchiveReader.Receiver receiver)
            throws IOException, OperationFailed, InterruptedException {
        if (!hasArchive()) {
            throw removed(
                    names.get(0), "set up a WAL archive or increase max_slot_wal_keep_size to allow a longer absence");
        }
        try {
            reader.fetch(names, receiver);
        } catch (SegmentUnavailable e) {
            throw removed(names.get(0), String.valueOf(e.getMessage()));
        }
    }

    private static CloneRequired removed(String name, String detail) {
        return new CloneRequired("WAL segment " + name + " " + LegacyText.WAL_REMOVED
                + " from the primary, and the rewound server cannot recover without it. This node will be cloned; "
                + detail);
    }
}
