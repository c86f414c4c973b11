package io.quorate.agent.postgres.rejoin;

import io.quorate.agent.core.observation.MissingData;
import io.quorate.agent.postgres.datadir.DataDirectoryProbe;
import io.quorate.agent.postgres.format.ControlData;
import io.quorate.agent.postgres.format.StoredCatalog;
import io.quorate.agent.postgres.format.WalReader;
import io.quorate.agent.postgres.format.WalRecord;
import io.quorate.agent.postgres.rejoin.RelationNames.RelationFile;
import io.quorate.agent.postgres.wal.LocalWal;
import io.quorate.agent.postgres.wal.TimelineHistory;
import io.quorate.consensus.model.Lsn;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Collects the relation data that only one of two copies has, and excludes the differences that healthy copies have too:
 * files that no permanent relation uses, and those that were created, truncated or dropped since a common position.
 */
final class RelationGaps {
    /** Callers evaluate the gaps when they have this many, because a dropped database may have millions of files. */
    static final int BATCH = 30_000;

    private static final Logger LOG = LoggerFactory.getLogger(RelationGaps.class);

    private final Path data;
    private final ControlData control;
    private final Map<RelationFile, List<MissingData>> gaps = new LinkedHashMap<>();

    /** Uses the catalogs and the WAL of the given data directory. */
    RelationGaps(Path data, ControlData control, List<MissingData> suspected) {
        this.data = data;
        this.control = control;
        suspected.forEach(gap -> gaps.computeIfAbsent(RelationFile.of(gap.path()), file -> new ArrayList<>())
                .add(gap));
    }

    boolean isEmpty() {
        return gaps.isEmpty();
    }

    List<MissingData> remaining() {
        return gaps.values().stream().flatMap(List::stream).toList();
    }

    /**
     * Excludes the files that are not in the catalogs. Unreadable catalogs exclude nothing. No server may be running.
     *
     * @param known the relations that the running server had, because the catalogs on disk can lack the newest
     */
    void excludeUnused(RelationNames known) throws IOException {
        StoredCatalog catalog =
                new StoredCatalog(data, DataDirectoryProbe.majorVersion(data).orElse(0), control);
        Map<Long, Map<Path, RelationFile>> byDatabase = new HashMap<>();
        gaps.forEach((file, segments) -> {
            if (known.of(file).isEmpty()) {
                byDatabase
                        .computeIfAbsent(file.database(), oid -> new HashMap<>())
                        .put(data.resolve(segments.get(0).path().firstSegment()), file);
            }
        });
        byDatabase.forEach((database, unreferenced) -> {
            try {
                catalog.visitPermanentFiles(database, unreferenced::remove);
                unreferenced.values().forEach(gaps::remove);
            } catch (IOException e) {
                LOG.atInfo().log(
                        "could not read the catalogs of database {} in {}, so all its files count as used: {}",
                        database,
                        data,
                        e.toString());
            }
        });
    }

    /** Works like {@link #excludeChanged(TimelineHistory, Lsn, Lsn)} with all WAL from the given position on. */
    Lsn excludeChanged(TimelineHistory history, Lsn from) throws IOException, InterruptedException {
        return excludeChanged(history, from, new Lsn(Long.MAX_VALUE));
    }

    /** Excludes the gaps that the WAL explains, and returns how far it was read. Reading stops when no gap remains. */
    Lsn excludeChanged(TimelineHistory history, Lsn from, Lsn to) throws IOException, InterruptedException {
        if (isEmpty()) {
            return from;
        }
        return new LocalWal(data, history, control.walSegmentBytes()).scan(from, excludingChangedUntil(to));
    }

    /** Returns a visitor for {@link WalReader#scan} that excludes the gaps which the records explain. */
    Predicate<WalRecord> excludingChangedUntil(Lsn end) {
        return record -> {
            record.storageChanges().forEach(this::exclude);
            return !isEmpty() && end.isAfter(record.end());
        };
    }

    private void exclude(WalRecord.StorageChange change) {
        if (change.file() == 0) {
            gaps.keySet()
                    .removeIf(file -> file.tablespace() == change.tablespace() && file.database() == change.database());
            return;
        }
        RelationFile file = new RelationFile(change.tablespace(), change.database(), change.file());
        List<MissingData> segments = gaps.get(file);
        if (segments != null && segments.removeIf(gap -> change.firstBlock() <= block(gap)) && segments.isEmpty()) {
            gaps.remove(file);
        }
    }

    /** Returns -1 for a missing first segment, which no truncation removes. */
    private long block(MissingData gap) {
        return gap.offset() == MissingData.WHOLE_FILE
                ? -1
                : gap.path().segment() * control.blocksPerSegment() + gap.offset() / control.pageBytes();
    }
}
