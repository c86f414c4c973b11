package io.quorate.agent.postgres.rejoin;

import io.quorate.agent.observation.MissingData;
import io.quorate.agent.observation.RelationPath;
import io.quorate.agent.postgres.config.ServerContext;
import io.quorate.agent.postgres.datadir.Deadline;
import io.quorate.agent.postgres.datadir.OperationFailed;
import io.quorate.agent.postgres.format.ControlData;
import io.quorate.agent.postgres.format.HeapFiles;
import io.quorate.agent.postgres.rejoin.RelationNames.RelationFile;
import io.quorate.agent.postgres.rejoin.RetainedRelations.Excess;
import io.quorate.agent.postgres.rejoin.SourceAgent.Question;
import io.quorate.agent.postgres.rejoin.SourceAgent.Verdict;
import io.quorate.agent.postgres.rejoin.UndecidedRelations.Rewind;
import io.quorate.agent.postgres.rewind.CloneRequired;
import io.quorate.agent.postgres.rewind.RewindState;
import io.quorate.agent.postgres.rewind.SavedFiles;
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
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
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
    private final RewindState state;
    private final Duration stallLimit;
    private final Path data;
    private final Lsn fork;

    /** An interrupted pg_rewind has overwritten parts of the catalogs, so only old pages show that a file matters. */
    private final boolean isResumed;

    private final List<Excess> found = new ArrayList<>();
    private SourceAgent sourceAgent;

    RewindComparison(
            ServerContext context,
            NodeId source,
            ServerSession session,
            SourceAgent sourceAgent,
            RewindState state,
            Duration stallLimit) {
        this.context = context;
        this.source = source;
        this.session = session;
        this.sourceAgent = sourceAgent;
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
                    .map(path -> new Excess(
                            path, Long.parseLong(row.get(1).orElseThrow()), sizes.getOrDefault(path.text(), 0L)))
                    // The interrupted attempt has already handled a file that it has retained.
                    .filter(excess -> !isResumed || !retained.hasExpiring(excess))
                    .ifPresent(found::add);
        }
    }

    private void retain(RetainedRelations retained, ControlData control, RelationNames names)
            throws IOException, SQLException, OperationFailed, InterruptedException {
        Map<RelationPath, Suspect> old = new LinkedHashMap<>();
        List<Excess> discarded = new ArrayList<>();
        for (Excess excess : found) {
            boolean isFirstSegment = excess.isWholeFile() && excess.path().segment() == 0;
            Optional<Long> offset = isFirstSegment && !isResumed
                    ? Optional.of(MissingData.WHOLE_FILE)
                    : firstPage(excess, control, header -> HeapFiles.isUnchangedSince(header, fork));
            if (offset.isPresent()) {
                String name =
                        names.of(RelationFile.of(excess.path())).orElse("").replaceAll("\\p{Cc}", " ");
                old.put(
                        excess.path(),
                        new Suspect(new MissingData(source, excess.path(), offset.get(), fork), excess, name));
            } else if (firstPage(excess, control, header -> HeapFiles.isChangedSince(header, fork))
                    .isPresent()) {
                discarded.add(excess);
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
        List<Excess> expiring = new ArrayList<>(discarded);
        if (!suspects.isEmpty()) {
            expiring.addAll(retainUnlessRemoved(suspects, retained, control.systemIdentifier()));
        }
        keepExpiring(expiring, retained);
        long omitted = expiring.stream()
                .filter(file -> !retained.hasExpiring(file))
                .mapToLong(Excess::bytes)
                .sum();
        if (omitted > 0) {
            LOG.atWarn()
                    .addKeyValue("operation", "rewind")
                    .log(
                            "not retaining {} bytes of the relation data that the rewind removes, which exceed postgres.divergent_wal_quota or half of the free disk space",
                            omitted);
        }
    }

    /** Excludes the files that no relation uses, and those that a discarded transaction has created or truncated. */
    private List<MissingData> withoutLocalCause(Collection<Suspect> suspects, ControlData control, RelationNames names)
            throws IOException, CloneRequired, InterruptedException {
        RelationGaps gaps = new RelationGaps(
                data, control, suspects.stream().map(Suspect::gap).toList());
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
     * Asks the source's catalogs first. They cannot show whether a shorter file was truncated, so its end is retained and
     * the source reads its WAL after the rewind. The rewind waits for that only if the end cannot be retained, or if a
     * database is closed or broken.
     *
     * @return the files for which there is no verdict
     */
    private List<Excess> retainUnlessRemoved(List<Suspect> suspects, RetainedRelations retained, long system)
            throws IOException, SQLException, OperationFailed, InterruptedException {
        List<MissingData> gaps = suspects.stream().map(Suspect::gap).toList();
        Function<Verdict, List<Suspect>> byCatalog = ask(suspects, new Question(system, gaps, fork, Optional.empty()));
        List<Suspect> inUse = byCatalog.apply(Verdict.NOT_REMOVED);
        retained.keepMissing(inUse.stream().filter(Suspect::lacksFirstSegment).toList());

        List<Suspect> shorter =
                inUse.stream().filter(suspect -> !suspect.lacksFirstSegment()).toList();
        keepExpiring(shorter.stream().map(Suspect::file).toList(), retained);
        List<Suspect> later = new ArrayList<>();
        List<Suspect> now = new ArrayList<>(byCatalog.apply(Verdict.UNKNOWN));
        shorter.forEach(suspect -> (retained.hasExpiring(suspect.file()) ? later : now).add(suspect));
        if (later.isEmpty() && now.isEmpty()) {
            return List.of();
        }

        Rewind rewind = new Rewind(source, system, state.fork(), flushedEndOfSource());
        Function<Verdict, List<Suspect>> byWal = ask(now, rewind.about(now));
        retained.keepMissing(byWal.apply(Verdict.NOT_REMOVED));
        List<Suspect> unknown = byWal.apply(Verdict.UNKNOWN);
        later.addAll(unknown);
        if (!later.isEmpty()) {
            UndecidedRelations.store(context, retained.expiringItem(), rewind, later);
        }
        return unknown.stream().map(Suspect::file).toList();
    }

    /** Asks the source's agent, but does not wait for it again once it has failed to answer. */
    private Function<Verdict, List<Suspect>> ask(List<Suspect> suspects, Question question)
            throws InterruptedException {
        Optional<Map<RelationPath, Verdict>> verdicts = sourceAgent.verdicts(source, question);
        if (verdicts.isEmpty()) {
            sourceAgent = SourceAgent.NONE;
        }
        return Suspect.byVerdict(suspects, verdicts.orElse(Map.of()));
    }

    private WalPosition flushedEndOfSource() throws SQLException, OperationFailed, InterruptedException {
        Lsn inserted = Lsn.parse(session.text("SELECT pg_current_wal_insert_lsn()::text"));
        SourceWal wal = new SourceWal(context, session);
        WalPosition end = new WalPosition(wal.history().timeline(), inserted);
        wal.awaitFlushed(end, Deadline.in(stallLimit));
        return end;
    }

    private void keepExpiring(List<Excess> files, RetainedRelations retained)
            throws IOException, SQLException, OperationFailed {
        if (!files.isEmpty()) {
            retained.keepExpiring(files, RewindSpaceCheck.require(context, session));
        }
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
}
