package io.quorate.agent.postgres.rejoin;

import io.quorate.agent.observation.MissingData;
import io.quorate.agent.observation.RelationPath;
import io.quorate.agent.postgres.config.ServerContext;
import io.quorate.agent.postgres.datadir.Deadline;
import io.quorate.agent.postgres.datadir.OperationFailed;
import io.quorate.agent.postgres.format.ControlData;
import io.quorate.agent.postgres.format.HeapFiles;
import io.quorate.agent.postgres.rejoin.RetainedRelations.Excess;
import io.quorate.agent.postgres.rewind.CloneRequired;
import io.quorate.agent.postgres.rewind.RewindState;
import io.quorate.agent.postgres.rewind.SavedFiles;
import io.quorate.agent.postgres.rewind.SourcePages;
import io.quorate.agent.postgres.rewind.SourceWal;
import io.quorate.agent.postgres.session.ServerSession;
import io.quorate.consensus.model.Lsn;
import io.quorate.consensus.model.NodeId;
import io.quorate.consensus.model.WalPosition;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/**
 * Finds the relation data that pg_rewind would remove or truncate, and has it retained. The source should still have the
 * data that existed at the fork, unless its WAL since then has removed it.
 */
final class RewindComparison {
    private static final String SHORTER = "SELECT name, coalesce(file.size, -1)::text"
            + " FROM unnest(string_to_array(?, ','), string_to_array(?, ',')::bigint[]) AS ours(name, size),"
            + " pg_stat_file(name, true) AS file WHERE coalesce(file.size, -1) < ours.size";

    /** DROP DATABASE removes the files before it writes its WAL record, and holds this lock meanwhile. */
    private static final String BEING_DROPPED = "SELECT objid::text FROM pg_locks WHERE locktype = 'object'"
            + " AND classid = 'pg_database'::regclass AND mode = 'AccessExclusiveLock' AND granted";

    private final ServerContext context;
    private final NodeId source;
    private final ServerSession session;
    private final RewindState state;
    private final Duration stallLimit;
    private final Path data;
    private final Lsn fork;

    /** An interrupted pg_rewind has overwritten parts of the catalogs, so only old pages show that a file matters. */
    private final boolean isResumed;

    private final List<Excess> found = new ArrayList<>();

    RewindComparison(
            ServerContext context, NodeId source, ServerSession session, RewindState state, Duration stallLimit) {
        this.context = context;
        this.source = source;
        this.session = session;
        this.state = state;
        this.stallLimit = stallLimit;
        this.data = context.files().data();
        this.isResumed = context.rejoin().isUnderWay();
        this.fork = state.fork().lsn();
    }

    void run(SavedFiles saved, ControlData control, RelationNames names)
            throws IOException, SQLException, OperationFailed, InterruptedException {
        if (!control.recoveryEnd().orElse(control.checkpoint()).lsn().isAfter(fork)
                && fork.isAfter(control.checkpoint().lsn())) {
            // Replay has not passed the fork, so pg_rewind changes nothing.
            return;
        }
        RetainedRelations retained = new RetainedRelations(context, control.systemIdentifier(), state.fork(), names);
        session.setTimeouts(Deadline.in(stallLimit), true);
        saved.visitSizes(sizes -> {
            compare(sizes, retained);
            if (found.size() >= RelationGaps.BATCH) {
                retain(retained, control, names);
            }
        });
        retain(retained, control, names);
    }

    private void compare(Map<String, Long> sizes, RetainedRelations retained) throws SQLException {
        String bytes = sizes.values().stream().map(String::valueOf).collect(Collectors.joining(","));
        for (List<Optional<String>> row : session.rows(SHORTER, String.join(",", sizes.keySet()), bytes)) {
            row.get(0)
                    .flatMap(RelationPath::parse)
                    // Recovery empties unlogged relations anyway.
                    .filter(path -> !Files.exists(data.resolve(path.firstSegment() + "_init")))
                    .map(path -> new Excess(
                            path, Long.parseLong(row.get(1).orElseThrow()), sizes.getOrDefault(path.text(), 0L)))
                    // The first attempt has judged the files that it retained.
                    .filter(excess -> !isResumed || !retained.hasExpiring(excess))
                    .ifPresent(found::add);
        }
    }

    private void retain(RetainedRelations retained, ControlData control, RelationNames names)
            throws IOException, SQLException, OperationFailed, InterruptedException {
        List<MissingData> suspected = new ArrayList<>();
        for (Excess excess : found) {
            Optional<Long> offset =
                    !isResumed && excess.isWholeFile() && excess.path().segment() == 0
                            ? Optional.of(MissingData.WHOLE_FILE)
                            : firstPage(excess, control, header -> HeapFiles.isUnchangedSince(header, fork));
            offset.ifPresent(at -> suspected.add(new MissingData(source, excess.path(), at, fork)));
        }
        RelationGaps gaps = new RelationGaps(data, control, suspected);
        Lsn read = gaps.excludeChangedLocally(
                new DivergentWal(context).historyOf(state.end().timeline()), fork);
        if (!isResumed) {
            gaps.excludeUnused(names);
        }
        if (!gaps.isEmpty()) {
            excludeChangedOnSource(gaps);
        }
        if (!gaps.isEmpty()
                && control.recoveryEnd().orElse(control.checkpoint()).lsn().isAfter(read)) {
            throw new CloneRequired(
                    "cannot rewind: could not read the local WAL at " + read + ". This node will be cloned");
        }
        Set<RelationPath> lost = new HashSet<>();
        for (MissingData gap : gaps.remaining()) {
            lost.add(gap.path());
            context.problems().announce(gap);
            context.problems().announce(new MissingData(context.settings().node(), gap.path(), gap.offset(), fork));
        }
        retained.keepMissing(
                source,
                found.stream().filter(excess -> lost.contains(excess.path())).toList());
        List<Excess> expiring = new ArrayList<>();
        for (Excess excess : found) {
            if (!lost.contains(excess.path())
                    && firstPage(excess, control, HeapFiles::isUsedPage).isPresent()) {
                expiring.add(excess);
            }
        }
        retained.keepExpiring(expiring, expiring.isEmpty() ? 0 : RewindSpaceCheck.require(context, session));
        found.clear();
    }

    private Optional<Long> firstPage(Excess excess, ControlData control, Predicate<byte[]> test) throws IOException {
        Path file = data.resolve(excess.path().text());
        int pageBytes = control.pageBytes();
        for (long at = excess.from() / pageBytes * pageBytes; at < excess.localBytes(); at += pageBytes) {
            if (test.test(HeapFiles.pageHeader(file, at))) {
                return Optional.of(at);
            }
        }
        return Optional.empty();
    }

    private void excludeChangedOnSource(RelationGaps gaps)
            throws IOException, SQLException, OperationFailed, InterruptedException {
        session.rows(BEING_DROPPED)
                .forEach(row -> gaps.excludeDatabase(Long.parseLong(row.get(0).orElseThrow())));
        Lsn end = Lsn.parse(session.text("SELECT pg_current_wal_insert_lsn()::text"));
        SourceWal wal = new SourceWal(context, session);
        wal.awaitFlushed(new WalPosition(wal.history().timeline(), end), Deadline.in(stallLimit));
        try (SourcePages pages = new SourcePages(wal)) {
            Lsn read = gaps.excludeChanged(pages, fork, end);
            if (!gaps.isEmpty() && end.isAfter(read)) {
                throw new OperationFailed(
                        "could not read the WAL of " + source + " at " + read + " to determine why it lacks data of "
                                + gaps.remaining().get(0).path());
            }
        }
    }
}
