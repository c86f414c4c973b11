package io.quorate.agent.feature.backup.engine;

import io.quorate.agent.feature.backup.model.Lineage;
import io.quorate.agent.feature.backup.model.RecoveryResult.Loss;
import io.quorate.agent.postgres.datadir.OperationFailed;
import io.quorate.agent.postgres.datadir.ServerFiles;
import io.quorate.agent.postgres.format.WalRecord;
import io.quorate.consensus.model.Lsn;
import io.quorate.consensus.model.WalPosition;
import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.StreamSupport;

/**
 * Determines what restored data contains and what it lacks. Clients are waiting during this time, so the amount of WAL
 * that is read is limited.
 */
final class RecoveryReport {
    private static final long MOST_WAL_BYTES = 256L << 20;

    private RecoveryReport() {}

    /** Returns the time of the last commit before this location. */
    static Optional<Instant> lastCommit(SystemWal wal, Lineage lineage, Lsn end)
            throws IOException, OperationFailed, InterruptedException {
        Lsn from = new Lsn(Math.max(0, end.value() - MOST_WAL_BYTES));
        return wal.last(lineage, from, end, WalRecord::isCommit).map(WalRecord::time);
    }

    /**
     * Counts the commits that follow the recovery point in the replaced data of the same database system.
     *
     * @param estimate the loss as it is known without reading WAL
     * @param isStartExact true if the estimate starts at the target time
     * @param shutdown the last record of the replaced data
     * @return empty if no commit was lost
     */
    static Optional<Loss> loss(
            SystemWal wal, Lineage replaced, WalPosition recovered, Lsn shutdown, Loss estimate, boolean isStartExact)
            throws IOException, OperationFailed, InterruptedException {
        if (!replaced.contains(recovered)) {
            return Optional.of(estimate);
        }
        Lsn limit = new Lsn(recovered.lsn().value() + MOST_WAL_BYTES);
        boolean isShort = !shutdown.isAfter(limit);
        Instant since = isStartExact
                ? estimate.since()
                : wal.first(replaced, recovered.lsn(), limit, WalRecord::isCommit)
                        .map(WalRecord::time)
                        .orElse(estimate.since());
        AtomicLong commits = new AtomicLong();
        boolean isCounted = isShort
                && wal.visit(replaced, recovered.lsn(), shutdown, record -> {
                    commits.addAndGet(record.isCommit() ? 1 : 0);
                    return true;
                });
        return isCounted && commits.get() == 0
                ? Optional.empty()
                : Optional.of(
                        new Loss(since, estimate.until(), isCounted ? Optional.of(commits.get()) : Optional.empty()));
    }

    /** Returns a warning if the data directory has unlogged relations, which are recognized by their initialization forks. */
    static Optional<String> unlogged(ServerFiles files) throws IOException {
        List<Path> databases = entries(files.data().resolve("base"), "[0-9]*");
        for (Path tablespace : entries(files.data().resolve("pg_tblspc"), "[0-9]*")) {
            for (Path version : entries(tablespace, "PG_*")) {
                databases.addAll(entries(version, "[0-9]*"));
            }
        }
        for (Path database : databases) {
            if (count(database, "*_init") > 0) {
                return Optional.of(
                        "unlogged tables are empty after a restore: neither backups nor WAL contain their rows");
            }
        }
        return Optional.empty();
    }

    /** Returns a warning if transactions were prepared, but not finished, at the recovery point. The server must be shut down. */
    static Optional<String> prepared(ServerFiles files) throws IOException {
        long count = count(files.data().resolve("pg_twophase"), "[0-9A-F]*");
        return count == 0
                ? Optional.empty()
                : Optional.of(
                        "prepared transactions were open at the recovery point and still hold their locks: finish the "
                                + count + " in pg_prepared_xacts with COMMIT PREPARED or ROLLBACK PREPARED");
    }

    private static List<Path> entries(Path directory, String glob) throws IOException {
        List<Path> found = new ArrayList<>();
        if (Files.isDirectory(directory)) {
            try (DirectoryStream<Path> all = Files.newDirectoryStream(directory, glob)) {
                all.forEach(found::add);
            }
        }
        return found;
    }

    private static long count(Path directory, String glob) throws IOException {
        if (!Files.isDirectory(directory)) {
            return 0;
        }
        try (DirectoryStream<Path> all = Files.newDirectoryStream(directory, glob)) {
            return StreamSupport.stream(all.spliterator(), false).count();
        }
    }
}
