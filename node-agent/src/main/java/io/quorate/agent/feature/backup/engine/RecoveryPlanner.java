package io.quorate.agent.feature.backup.engine;

import io.quorate.agent.feature.backup.engine.TargetSearch.Match;
import io.quorate.agent.feature.backup.model.Lineage;
import io.quorate.agent.feature.backup.model.RecoveryPlan;
import io.quorate.agent.feature.backup.model.RecoveryTarget;
import io.quorate.agent.feature.backup.model.RestorePoint;
import io.quorate.agent.postgres.backup.StoredBackup;
import io.quorate.agent.postgres.datadir.OperationFailed;
import io.quorate.agent.postgres.datadir.OperationNotStarted;
import io.quorate.agent.postgres.format.WalRecord;
import io.quorate.consensus.model.Lsn;
import io.quorate.consensus.model.Timeline;
import io.quorate.consensus.model.WalPosition;
import java.io.IOException;
import java.time.Instant;
import java.time.OffsetDateTime;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Chooses the database system, the timeline and the backup for a recovery target, and rejects a target that is
 * ambiguous or unreachable.
 */
final class RecoveryPlanner {
    private static final int LISTED_MATCHES = 10;

    private final RestorePoint point;
    private final BackupInfo info;
    private final List<StoredBackup> backups;
    private final List<Long> systems;
    private final Optional<Running> running;
    private final Archive archive;
    private final List<String> warnings = new ArrayList<>();
    private List<String> skipped = List.of();

    /** The database system and the timeline of the primary. */
    record Running(long system, Timeline timeline) {}

    @FunctionalInterface
    interface Archive {
        SystemWal open(long system) throws IOException, OperationFailed, InterruptedException;
    }

    /**
     * Creates a planner for one recovery target.
     *
     * @param systems all database systems that the cluster is known to have had
     * @param running the primary's database system and timeline; empty on a new host
     */
    RecoveryPlanner(
            RestorePoint point, BackupInfo info, List<Long> systems, Optional<Running> running, Archive archive) {
        this.point = point;
        this.info = info;
        this.backups = info.backups().stream()
                .sorted(Comparator.comparing(StoredBackup::end)
                        .thenComparing(StoredBackup::label)
                        .reversed())
                .toList();
        this.systems = List.copyOf(systems);
        this.running = running;
        this.archive = archive;
    }

    /**
     * Returns the recovery plan.
     *
     * @throws OperationNotStarted with the cause and a hint, if the target cannot be restored
     */
    RecoveryPlan plan(Consumer<String> phases) throws IOException, OperationFailed, InterruptedException {
        if (point.target() instanceof RecoveryTarget.BackupEnd end) {
            StoredBackup backup = labelled(end.label());
            try (SystemWal wal = archive.open(backup.system())) {
                warnOfCopies(wal, backup);
            }
            return planned(
                    backup, backup.walEnd().map(wal -> new Lineage(wal.timeline(), List.of())), Optional.empty());
        }
        List<StoredBackup> candidates =
                point.backup().isPresent() ? List.of(labelled(point.backup().get())) : backups;
        if (point.isLatest()) {
            return toLatest(candidates);
        }
        Optional<Instant> time = point.time().map(OffsetDateTime::toInstant);
        return time.isPresent() ? toTime(candidates, time.get()) : toRecord(candidates, phases);
    }

    private StoredBackup labelled(String label) throws OperationNotStarted {
        return backups.stream()
                .filter(backup -> backup.label().equals(label))
                .findFirst()
                .orElseThrow(() -> noBackup("the repository has no backup " + label + ", which may have expired"));
    }

    private RecoveryPlan toLatest(List<StoredBackup> all) throws IOException, OperationFailed, InterruptedException {
        List<StoredBackup> candidates = all.stream()
                .filter(backup -> point.backup().isPresent()
                        || (!backup.isFormer() && (running.isEmpty() || isRunning(backup.system()))))
                .toList();
        if (candidates.isEmpty()) {
            throw noBackup(
                    all.isEmpty()
                            ? "the repository has no backups"
                            : "all backups are of data that has since been replaced; use --backup LABEL to restore the latest state of that data");
        }
        long system = candidates.get(0).system();
        try (SystemWal wal = archive.open(system)) {
            TimelineChoice choice = choice(wal, system);
            Lineage lineage =
                    point.timeline().isPresent() ? choice.named(point.timeline().get()) : choice.latest(warnings);
            StoredBackup backup = newestIntact(wal, ancestors(candidates, system, lineage));
            Optional<Lsn> gap = gapAfter(wal, lineage, backup);
            if (gap.isPresent()) {
                throw outOfReach(wal, lineage, backup, gap);
            }
            warnings.addAll(wal.unreadable().values());
            return planned(backup, Optional.of(lineage), Optional.empty());
        }
    }

    private RecoveryPlan toTime(List<StoredBackup> all, Instant time)
            throws IOException, OperationFailed, InterruptedException {
        List<StoredBackup> earlier =
                all.stream().filter(backup -> backup.end().isBefore(time)).toList();
        if (earlier.isEmpty()) {
            throw noBackup(
                    all.isEmpty()
                            ? "the repository has no backups"
                            : "backup " + all.getLast().label() + " ended later, at "
                                    + all.getLast().end());
        }
        // After an undo, the newest backup before the target time can be of data that was no longer in use.
        List<OperationNotStarted> refusals = new ArrayList<>();
        for (long system : earlier.stream().map(StoredBackup::system).distinct().toList()) {
            try {
                return toTime(
                        earlier.stream()
                                .filter(backup -> backup.system() == system)
                                .toList(),
                        system,
                        time);
            } catch (OperationNotStarted refusal) {
                refusals.add(refusal);
                warnings.clear();
            }
        }
        throw refusals.get(0);
    }

    private RecoveryPlan toTime(List<StoredBackup> earlier, long system, Instant time)
            throws IOException, OperationFailed, InterruptedException {
        try (SystemWal wal = archive.open(system)) {
            TimelineChoice choice = choice(wal, system);
            Lineage lineage =
                    point.timeline().isPresent() ? choice.named(point.timeline().get()) : choice.at(time);
            List<StoredBackup> usable = new ArrayList<>();
            for (StoredBackup backup : ancestors(earlier, system, lineage)) {
                if (endsBefore(wal, lineage, backup, time)) {
                    usable.add(backup);
                }
            }
            if (usable.isEmpty()) {
                throw noBackup("backup " + earlier.get(0).label() + " contains commits from after that time");
            }
            StoredBackup backup = newestIntact(wal, usable);
            // Search for the resumption first, so that a segment that this search cannot read counts as a gap.
            Optional<WalRecord> resumption = choice.resumption(lineage, time);
            Optional<Lsn> gap = gapAfter(wal, lineage, backup);
            // The primary commits a transaction before it stops, so its own lineage always extends beyond the target.
            boolean isOpenEnded = gap.isEmpty() && running.equals(Optional.of(new Running(system, lineage.timeline())));
            if (!isOpenEnded
                    && wal.last(lineage, Lineage.START, gap.orElse(Lineage.END), WalRecord::endsTransaction)
                            .filter(last -> !last.time().isBefore(time))
                            .isEmpty()) {
                throw outOfReach(wal, lineage, backup, gap);
            }
            if (resumption.isPresent()) {
                requireContinuity(wal, lineage, backup, resumption.get(), time);
            }
            warnings.addAll(wal.unreadable().values());
            return planned(backup, Optional.of(lineage), Optional.empty());
        }
    }

    /**
     * Rejects a target time at which the lineage was not in use, unless the interruption was only a restart or a
     * failover.
     */
    private void requireContinuity(
            SystemWal wal, Lineage lineage, StoredBackup backup, WalRecord resumption, Instant time)
            throws IOException, OperationFailed, InterruptedException {
        String cause;
        if (resumption.endsRestore()) {
            cause = "a restore started timeline " + lineage.timelineBefore(resumption.end()) + " at "
                    + resumption.time() + ", and the WAL that leads to it ends before the target";
        } else if (otherSystems(backup, time).anyMatch(other -> wasInUse(other, backup, resumption.time()))) {
            cause = "the cluster was using other data until " + resumption.time()
                    + ", and that data has no backup that ends before the target";
        } else {
            return;
        }
        throw new OperationNotStarted(
                point + " cannot be restored: " + cause + lastReachable(wal, lineage, backup, resumption.start()));
    }

    /** Returns the other database systems that existed at this time. */
    private Stream<Long> otherSystems(StoredBackup backup, Instant time) {
        return systems.stream()
                .filter(other -> other != backup.system() && created(other).isBefore(time));
    }

    private boolean wasInUse(long system, StoredBackup since, Instant until) {
        return !created(system).isBefore(since.end())
                || backups.stream()
                        .anyMatch(other -> other.system() == system
                                && other.end().isAfter(since.end())
                                && other.end().isBefore(until));
    }

    /** Returns the creation time of a database system, which is the upper half of its system identifier. */
    private static Instant created(long system) {
        return Instant.ofEpochSecond(system >>> Integer.SIZE);
    }

    /**
     * Returns true if the backup ended before the given time. pgBackRest truncates the end time to seconds, so within
     * that second the WAL decides.
     */
    private static boolean endsBefore(SystemWal wal, Lineage lineage, StoredBackup backup, Instant time)
            throws IOException, OperationFailed, InterruptedException {
        if (!backup.end().plusSeconds(1).isAfter(time) || backup.walEnd().isEmpty()) {
            return true;
        }
        return wal.last(lineage, Lineage.START, backup.walEnd().get().lsn(), WalRecord::endsTransaction)
                .map(last -> last.time().isBefore(time))
                .orElse(true);
    }

    /** A match, with the backups from which it can be reached, newest first. */
    private record Candidate(long system, Match match, List<StoredBackup> backups) {}

    private RecoveryPlan toRecord(List<StoredBackup> candidates, Consumer<String> phases)
            throws IOException, OperationFailed, InterruptedException {
        if (candidates.isEmpty()) {
            throw noBackup("the repository has no backups");
        }
        phases.accept("searching the WAL for " + point);
        List<Candidate> all = new ArrayList<>();
        for (long system :
                candidates.stream().map(StoredBackup::system).distinct().toList()) {
            all.addAll(search(system, candidates, phases));
        }
        Candidate found = single(all);
        Match match = found.match();
        if (match.objection().isPresent()) {
            throw new OperationNotStarted(match.objection().get());
        }
        if (found.backups().isEmpty()) {
            throw noBackup("no " + (point.backup().isPresent() ? "chosen " : "") + "backup ends before the "
                    + match.description() + " on timeline " + match.timeline());
        }
        phases.accept("found the " + match.description() + " on timeline " + match.timeline());
        try (SystemWal wal = archive.open(found.system())) {
            StoredBackup backup = newestIntact(wal, found.backups());
            Optional<Lsn> gap = gapAfter(wal, match.lineage(), backup);
            if (gap.filter(match.stop().end()::isAfter).isPresent()) {
                throw outOfReach(wal, match.lineage(), backup, gap);
            }
            return planned(backup, Optional.of(match.lineage()), Optional.of(match.stop()));
        }
    }

    private List<Candidate> search(long system, List<StoredBackup> candidates, Consumer<String> phases)
            throws IOException, OperationFailed, InterruptedException {
        try (SystemWal wal = archive.open(system)) {
            Optional<WalPosition> chosen =
                    point.backup().flatMap(label -> candidates.get(0).walEnd());
            List<Lineage> lineages = new ArrayList<>();
            if (point.timeline().isEmpty()) {
                lineages.addAll(wal.branches());
            } else if (wal.timelines().contains(point.timeline().get())) {
                lineages.add(wal.lineage(point.timeline().get()));
            }
            lineages.removeIf(
                    lineage -> chosen.filter(end -> !lineage.contains(end)).isPresent());
            TargetSearch search = new TargetSearch(point, wal, phases);
            List<Match> matches =
                    search.in(lineages, chosen.map(WalPosition::lsn).orElse(Lineage.START));
            if (!search.isComplete()) {
                warnings.add("part of the WAL archive is missing or invalid and could not be searched");
            }
            warnings.addAll(wal.unreadable().values());
            return matches.stream()
                    .map(match -> new Candidate(system, match, leadingTo(match, system, candidates)))
                    .toList();
        } catch (OperationNotStarted unreadable) {
            throw new OperationNotStarted("could not search the WAL of database system " + Long.toUnsignedString(system)
                    + ": " + unreadable.getMessage()
                    + "; --backup LABEL restricts the search to the WAL after one backup");
        }
    }

    private static List<StoredBackup> leadingTo(Match match, long system, List<StoredBackup> candidates) {
        return candidates.stream()
                .filter(backup -> backup.system() == system
                        && backup.walEnd()
                                .filter(match.lineage()::contains)
                                .filter(end -> !end.lsn().isAfter(match.stop().boundary()))
                                .isPresent())
                .toList();
    }

    private Candidate single(List<Candidate> all) throws OperationNotStarted {
        if (all.isEmpty()) {
            throw new OperationNotStarted(point + " cannot be restored: the target is not in the WAL"
                    + point.backup().map(label -> " after backup " + label).orElse("")
                    + ". It may be older than the backups, not yet written or not archived"
                    + warnings.stream().map(warning -> "; " + warning).collect(Collectors.joining()));
        }
        if (all.size() > 1) {
            throw new OperationNotStarted(point + " is ambiguous, with " + all.size() + " matches: "
                    + all.stream()
                            .skip(Math.max(0, all.size() - LISTED_MATCHES))
                            .map(RecoveryPlanner::describe)
                            .collect(Collectors.joining("; ")));
        }
        return all.get(0);
    }

    private static String describe(Candidate found) {
        Match match = found.match();
        String what = match.description() + " on timeline " + match.timeline() + " of database system "
                + Long.toUnsignedString(found.system());
        return found.backups().stream()
                .filter(backup -> !backup.isDamaged())
                .findFirst()
                .map(backup -> what + " (--to lsn:" + match.stop().boundary() + " --timeline "
                        + match.lineage().timeline() + " --backup " + backup.label() + ")")
                .orElse(what + " (no undamaged backup precedes it)");
    }

    private boolean isRunning(long system) {
        return running.filter(primary -> primary.system() == system).isPresent();
    }

    private TimelineChoice choice(SystemWal wal, long system) {
        return new TimelineChoice(
                wal, running.filter(primary -> primary.system() == system).map(Running::timeline));
    }

    /**
     * Returns the candidates that are ancestors of the lineage, excluding backups of other database systems and of
     * abandoned timelines.
     */
    private List<StoredBackup> ancestors(List<StoredBackup> candidates, long system, Lineage lineage)
            throws OperationNotStarted {
        List<StoredBackup> ancestors = candidates.stream()
                .filter(backup -> backup.system() == system)
                .filter(backup -> backup.walEnd().map(lineage::contains).orElse(true))
                .toList();
        if (ancestors.isEmpty()) {
            throw noBackup("timeline " + lineage.timeline() + " does not descend from backup "
                    + candidates.get(0).label()
                    + candidates
                            .get(0)
                            .walEnd()
                            .map(end -> " (timeline " + end.timeline() + ")")
                            .orElse("")
                    + "; choose another timeline with --timeline");
        }
        return ancestors;
    }

    /**
     * Returns the newest intact backup. A damaged backup is used only if the operator has named it. Most backups are never
     * verified, so the WAL of each candidate is checked for copied databases.
     */
    private StoredBackup newestIntact(SystemWal wal, List<StoredBackup> usable)
            throws IOException, OperationNotStarted, InterruptedException {
        if (point.backup().isPresent()) {
            warnOfCopies(wal, usable.getFirst());
            return usable.getFirst();
        }
        skipped = new ArrayList<>();
        List<String> described = new ArrayList<>();
        for (StoredBackup backup : usable) {
            Optional<String> copy = backup.isDamaged() ? Optional.empty() : harmfulCopy(wal, backup);
            if (!backup.isDamaged() && copy.isEmpty()) {
                return backup;
            }
            String detail = copy.map(text -> ": " + text).orElse("");
            skipped.add(backup.label());
            described.add(backup.label() + detail);
            warnings.add("skipped backup " + backup.label() + ", which is damaged" + detail);
        }
        throw noBackup("all backups from which it can be reached are damaged (" + String.join(", ", described)
                + "); use --backup " + skipped.getFirst() + " to restore from the newest one despite its damage");
    }

    private void warnOfCopies(SystemWal wal, StoredBackup named) throws IOException, InterruptedException {
        harmfulCopy(wal, named)
                .ifPresent(detail -> warnings.add("backup " + named.label() + " restores a wrong database: " + detail));
    }

    /** Describes the database that the backup's own WAL damages. WAL that cannot be read is left to the recovery, which fails without it. */
    private Optional<String> harmfulCopy(SystemWal wal, StoredBackup backup) throws IOException, InterruptedException {
        return switch (CopyCheck.of(wal, info, backup)) {
            case CopyCheck.Harmless _ -> Optional.empty();
            case CopyCheck.Harmful(String detail) -> Optional.of(detail);
            case CopyCheck.Unknown(String detail) -> {
                warnings.add(detail);
                yield Optional.empty();
            }
        };
    }

    private static Optional<Lsn> gapAfter(SystemWal wal, Lineage lineage, StoredBackup backup)
            throws IOException, OperationFailed, InterruptedException {
        return backup.walEnd().isEmpty()
                ? Optional.empty()
                : wal.gapAfter(lineage, new Lsn(backup.walEnd().get().lsn().value() - 1));
    }

    private OperationNotStarted outOfReach(SystemWal wal, Lineage lineage, StoredBackup backup, Optional<Lsn> gap)
            throws IOException, OperationFailed, InterruptedException {
        String last = wal.lastSegment(lineage).orElse("the backup");
        String cause = gap.isPresent()
                ? gapCause(wal, wal.segmentName(lineage, gap.get()), last)
                : "the WAL of timeline " + lineage.timeline() + " ends with segment " + last
                        + " and has no commit at or after that time, so it may lack earlier commits";
        boolean isReplaced = gap.isEmpty()
                && point.time().stream()
                        .flatMap(time -> otherSystems(backup, time.toInstant()))
                        .anyMatch(other -> wasInUse(other, backup, Instant.MAX));
        return new OperationNotStarted(point + " cannot be restored: " + cause
                + (isReplaced ? "; the data that replaced this data has no backup that ends before that time" : "")
                + lastReachable(wal, lineage, backup, gap.orElse(Lineage.END))
                + (gap.isEmpty() || skipped.isEmpty()
                        ? ""
                        : "; the later backup " + skipped.get(0) + " is damaged: use --backup " + skipped.get(0)
                                + " to restore from it despite its damage"));
    }

    private static String gapCause(SystemWal wal, String segment, String last) {
        return "the archive has a gap: "
                + wal.unreadable()
                        .getOrDefault(segment, "segment " + segment + " is missing, and the WAL goes up to " + last);
    }

    /** Returns a hint with the options that restore everything before this location. */
    private static String lastReachable(SystemWal wal, Lineage lineage, StoredBackup backup, Lsn until)
            throws IOException, OperationFailed, InterruptedException {
        Lsn from = backup.walEnd().map(WalPosition::lsn).orElse(Lineage.START);
        return wal.last(lineage, from, until, WalRecord::isCommit)
                .map(commit -> "; the last commit that can be restored is at " + commit.time() + " (--to lsn:"
                        + commit.end() + " --timeline " + lineage.timeline() + " --backup " + backup.label() + ")")
                .orElse("; no commit after the backup can be restored (--to " + backup.label() + ")");
    }

    private OperationNotStarted noBackup(String detail) {
        return new OperationNotStarted("there is no backup from which " + point + " can be restored: " + detail);
    }

    private RecoveryPlan planned(StoredBackup backup, Optional<Lineage> lineage, Optional<RecoveryPlan.Stop> stop) {
        if (backup.isDamaged()) {
            warnings.add("backup " + backup.label() + " is damaged: the restored data may contain invalid pages,"
                    + " and standbys may fail to clone it");
        }
        return new RecoveryPlan(backup, lineage, stop, warnings);
    }
}
