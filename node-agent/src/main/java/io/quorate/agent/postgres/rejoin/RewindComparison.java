package io.quorate.agent.postgres.rejoin;

import io.quorate.agent.core.observation.MissingData;
import io.quorate.agent.core.observation.RelationPath;
import io.quorate.agent.postgres.config.ServerContext;
import io.quorate.agent.postgres.datadir.Deadline;
import io.quorate.agent.postgres.datadir.OperationFailed;
import io.quorate.agent.postgres.format.ControlData;
import io.quorate.agent.postgres.format.HeapFiles;
import io.quorate.agent.postgres.format.WalReader;
import io.quorate.agent.postgres.health.RelationUse;
import io.quorate.agent.postgres.rejoin.RelationNames.RelationFile;
import io.quorate.agent.postgres.rejoin.RetainedRelations.LongerFile;
import io.quorate.agent.postgres.rejoin.SourceAgent.Question;
import io.quorate.agent.postgres.rejoin.SourceAgent.Verdict;
import io.quorate.agent.postgres.rejoin.UndecidedRelations.Rewind;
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
import java.util.Collection;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Finds the relation data that pg_rewind would remove or truncate, and has it retained. The source should still have the
 * data that existed at the fork, unless a command has removed it since. The source's agent determines that.
 */
final class RewindComparison {
    private static final Logger LOG = LoggerFactory.getLogger(RewindComparison.class);
    private static final String SHORTER = "SELECT name, coalesce(file.size, -1)::text"
            + " FROM unnest(string_to_array(?, ','), string_to_array(?, ',')::bigint[]) AS ours(name, size),"
            + " pg_stat_file(name, true) AS file WHERE coalesce(file.size, -1) < ours.size";

    private final ServerContext context;
    private final NodeId source;
    private final ServerSession session;
    private final UndecidedRelations undecidedRelations;
    private final RewindState state;
    private final Duration stallLimit;
    private final Path data;
    private final Lsn fork;

    /** An interrupted pg_rewind has overwritten parts of the catalogs, so only old pages show that a file matters. */
    private final boolean isResumed;

    private final List<LongerFile> found = new ArrayList<>();

    RewindComparison(
            ServerContext context,
            NodeId source,
            ServerSession session,
            UndecidedRelations undecidedRelations,
            RewindState state,
            Duration stallLimit) {
        this.context = context;
        this.source = source;
        this.session = session;
        this.undecidedRelations = undecidedRelations;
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
        RetainedRelations retained = new RetainedRelations(context, control.systemIdentifier(), state.fork());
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
                    .filter(path -> !Files.exists(data.resolve(path.initFork())))
                    .map(path -> new LongerFile(
                            path, Long.parseLong(row.get(1).orElseThrow()), sizes.getOrDefault(path.text(), 0L)))
                    // The interrupted attempt has already handled a file that it has retained.
                    .filter(longer -> !isResumed || !retained.hasExpiring(longer))
                    .ifPresent(found::add);
        }
    }

    private void retain(RetainedRelations retained, ControlData control, RelationNames names)
            throws IOException, SQLException, OperationFailed, InterruptedException {
        Map<RelationPath, Suspect> old = new LinkedHashMap<>();
        List<LongerFile> discarded = new ArrayList<>();
        for (LongerFile longer : found) {
            boolean isFirstSegment = longer.isWholeFile() && longer.path().segment() == 0;
            Optional<Long> offset = isFirstSegment && !isResumed
                    ? Optional.of(MissingData.WHOLE_FILE)
                    : firstPage(longer, control, header -> HeapFiles.isUnchangedSince(header, fork));
            if (offset.isPresent()) {
                String name =
                        names.of(RelationFile.of(longer.path())).orElse("").replaceAll("\\p{Cc}", " ");
                old.put(
                        longer.path(),
                        new Suspect(new MissingData(source, longer.path(), offset.get(), fork), longer, name));
            } else if (firstPage(longer, control, header -> HeapFiles.isChangedSince(header, fork))
                    .isPresent()) {
                discarded.add(longer);
            }
        }
        found.clear();
        List<Suspect> suspects = new ArrayList<>();
        for (MissingData gap : withoutLocalCause(old.values(), control, names)) {
            Optional.ofNullable(old.remove(gap.path())).ifPresent(suspects::add);
        }
        for (Suspect explained : old.values()) {
            if (firstPage(explained.file(), control, HeapFiles::isUsedPage).isPresent()) {
                discarded.add(explained.file());
            }
        }
        List<Suspect> undecided = suspects.isEmpty() ? List.of() : retainUnlessRemoved(suspects, retained, control);
        keepExpiring(discarded, retained);
        if (!undecided.isEmpty()) {
            Rewind rewind = new Rewind(source, control.systemIdentifier(), state.fork(), flushedEndOfSource());
            undecidedRelations.add(retained.expiringItem(), rewind, undecided);
        }
        long omitted = discarded.stream()
                .filter(file -> !retained.hasExpiring(file))
                .mapToLong(LongerFile::bytes)
                .sum();
        if (omitted > 0) {
            LOG.atWarn()
                    .addKeyValue("operation", "rewind")
                    .log(
                            "not retaining {} bytes of the relation data of discarded transactions, which exceed postgres.divergent_wal_quota or half of the free disk space",
                            omitted);
        }
    }

    /** Excludes the files that no relation uses, and those that a discarded transaction has created or truncated. */
    private List<MissingData> withoutLocalCause(Collection<Suspect> suspects, ControlData control, RelationNames names)
            throws IOException, CloneRequired, InterruptedException {
        RelationGaps gaps = new RelationGaps(data, control, Suspect.gaps(suspects));
        Lsn read = gaps.excludeChanged(
                new DivergentWal(context).historyOf(state.end().timeline()), fork);
        if (!isResumed) {
            gaps.excludeUnused(names);
        }
        if (!gaps.isEmpty()
                && control.recoveryEnd().orElse(control.checkpoint()).lsn().isAfter(read)) {
            throw new CloneRequired(
                    "cannot rewind: could not read the local WAL at " + read + ". This node will be cloned");
        }
        return gaps.remaining();
    }

    /**
     * Asks the source's catalogs. They cannot show whether a shorter file was truncated, so its end is retained, and the
     * source reads its WAL while the rewind goes on.
     *
     * @return the files that are retained under the quota until then
     */
    private List<Suspect> retainUnlessRemoved(List<Suspect> suspects, RetainedRelations retained, ControlData control)
            throws IOException, SQLException, OperationFailed, InterruptedException {
        Question question = new Question(control.systemIdentifier(), Suspect.gaps(suspects), fork, Optional.empty());
        Optional<Map<RelationPath, Verdict>> answer =
                undecidedRelations.sourceAgent().verdicts(source, question);
        Function<Verdict, List<Suspect>> byCatalog = Suspect.byVerdict(suspects, answer.orElse(Map.of()));
        List<Suspect> lost = new ArrayList<>();
        List<Suspect> open = new ArrayList<>(byCatalog.apply(Verdict.UNKNOWN));
        byCatalog.apply(Verdict.NOT_REMOVED).forEach(inUse -> (inUse.lacksFirstSegment() ? lost : open).add(inUse));
        retained.keepMissing(lost);
        if (open.isEmpty()) {
            return List.of();
        }

        SourceWal wal = new SourceWal(context, session);
        boolean canDecideLater = !wal.hasRemoved(wal.segmentOf(fork));
        if (canDecideLater) {
            keepExpiring(open.stream().map(Suspect::file).toList(), retained);
        }
        List<Suspect> later = new ArrayList<>();
        List<Suspect> now = new ArrayList<>();
        open.forEach(suspect -> (canDecideLater && retained.hasExpiring(suspect.file()) ? later : now).add(suspect));
        if (!now.isEmpty()) {
            retained.keepMissing(unexplainedByWal(now, control));
        }
        return List.copyOf(later);
    }

    /**
     * Reads the source's WAL on this node, which is slow. It is needed only for data that does not fit under the quota, or if
     * only the archive has the WAL.
     */
    private List<Suspect> unexplainedByWal(List<Suspect> suspects, ControlData control)
            throws IOException, SQLException, OperationFailed, InterruptedException {
        Set<Long> beingRemoved = RelationUse.databasesBeingRemoved(session);
        List<Suspect> open = suspects.stream()
                .filter(suspect -> !beingRemoved.contains(suspect.file().path().database()))
                .toList();
        RelationGaps gaps = new RelationGaps(data, control, Suspect.gaps(open));
        Lsn end = flushedEndOfSource().lsn();
        try (SourcePages pages = new SourcePages(new SourceWal(context, session))) {
            Lsn read = WalReader.scan(pages, control.walSegmentBytes(), fork, gaps.excludingChangedUntil(end));
            if (!gaps.isEmpty() && end.isAfter(read)) {
                throw new OperationFailed(
                        "could not read the WAL of " + source + " at " + read + " to determine why it lacks data of "
                                + gaps.remaining().get(0).path());
            }
        }
        Set<MissingData> unexplained = new HashSet<>(gaps.remaining());
        return open.stream()
                .filter(suspect -> unexplained.contains(suspect.gap()))
                .toList();
    }

    private WalPosition flushedEndOfSource() throws SQLException, OperationFailed, InterruptedException {
        Lsn inserted = Lsn.parse(session.text("SELECT pg_current_wal_insert_lsn()::text"));
        SourceWal wal = new SourceWal(context, session);
        WalPosition end = new WalPosition(wal.history().timeline(), inserted);
        wal.awaitFlushed(end, Deadline.in(stallLimit));
        return end;
    }

    private void keepExpiring(List<LongerFile> files, RetainedRelations retained)
            throws IOException, SQLException, OperationFailed {
        if (!files.isEmpty()) {
            retained.keepExpiring(files, RewindSpaceCheck.require(context, session));
        }
    }

    private Optional<Long> firstPage(LongerFile longer, ControlData control, Predicate<byte[]> test)
            throws IOException {
        Path file = data.resolve(longer.path().text());
        int pageBytes = control.pageBytes();
        for (long at = longer.from() / pageBytes * pageBytes; at < longer.localBytes(); at += pageBytes) {
            if (test.test(HeapFiles.pageHeader(file, at))) {
                return Optional.of(at);
            }
        }
        return Optional.empty();
    }
}
