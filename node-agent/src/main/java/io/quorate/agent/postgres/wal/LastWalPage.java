package io.quorate.agent.postgres.wal;

import io.quorate.agent.postgres.format.WalPage;
import io.quorate.consensus.model.Lsn;
import io.quorate.consensus.model.WalPosition;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;

/**
 * The last page that was written in a {@code pg_wal} directory. Finding it needs neither a server nor a control file.
 *
 * @param start the address of the page
 */
public record LastWalPage(WalPosition start) {
    private static final int PAGE = WalPage.DEFAULT_BYTES;

    /** Searches the newest timeline first. The pages of a recycled segment are recognized by their old addresses. */
    public static Optional<LastWalPage> in(Path wal, long segmentBytes) throws IOException {
        if (Files.notExists(wal)) {
            return Optional.empty();
        }
        for (String name : new WalSegments(wal).names().newestFirst()) {
            long first = WalSegments.start(name, segmentBytes).value();
            try (FileChannel file = FileChannel.open(wal.resolve(name))) {
                for (long offset = segmentBytes - PAGE; offset >= 0; offset -= PAGE) {
                    Optional<WalPage> page = WalPage.read(file, offset);
                    if (page.isPresent() && page.get().address() == first + offset) {
                        return Optional.of(
                                new LastWalPage(new WalPosition(WalSegments.timeline(name), new Lsn(first + offset))));
                    }
                }
            }
        }
        return Optional.empty();
    }

    /** Returns the position that the server reported if it reaches this page, and otherwise the end of the page. */
    public WalPosition endOfWal(Optional<WalPosition> reported) {
        return reported.filter(end ->
                        end.timeline().equals(start.timeline()) && end.lsn().isAfter(start.lsn()))
                .orElse(new WalPosition(start.timeline(), new Lsn(start.lsn().value() + PAGE)));
    }
}
