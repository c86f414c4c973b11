package io.quorate.agent.feature.backup.engine;

import io.quorate.agent.feature.backup.model.Lineage;
import io.quorate.agent.postgres.datadir.OperationFailed;
import io.quorate.agent.postgres.datadir.OperationNotStarted;
import io.quorate.agent.postgres.format.WalRecord;
import io.quorate.consensus.model.Timeline;
import java.io.IOException;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/**
 * Selects the timeline on which the cluster was at the target. PostgreSQL's default, the latest timeline, leaves the original WAL where an
 * earlier restore branched off, and then stops at the first commit of the restored cluster as if it had reached the target.
 */
final class TimelineChoice {
    private final SystemWal wal;
    private final Optional<Timeline> running;

    /**
     * Creates a selector for the timelines of one database system.
     *
     * @param running the timeline of the primary, if the primary runs on this database system
     */
    TimelineChoice(SystemWal wal, Optional<Timeline> running) {
        this.wal = wal;
        this.running = running;
    }

    /** Returns the lineage of the timeline that the operator has named. */
    Lineage named(Timeline timeline) throws IOException, OperationFailed, InterruptedException {
        if (!wal.timelines().contains(timeline)) {
            throw new OperationNotStarted(
                    "the archive has no WAL of timeline " + timeline + "; " + choices(branches()));
        }
        return wal.lineage(timeline);
    }

    /**
     * Returns the lineage of the primary. Without a running primary, returns the lineage of the newest timeline,
     * provided that this timeline has superseded all others.
     */
    Lineage latest(List<String> warnings) throws IOException, OperationFailed, InterruptedException {
        if (running.isPresent()) {
            return wal.lineage(running.get());
        }
        List<Lineage> branches = branches();
        Lineage newest = branches.getLast();
        for (Lineage other : branches.subList(0, branches.size() - 1)) {
            Optional<Instant> branched = replacedAt(other, newest);
            Optional<Instant> written = lastCommit(other, other.timeline());
            // The time of a checkpoint is truncated to seconds.
            if (branched.isEmpty()
                    || written.filter(branched.get().plusSeconds(1)::isBefore).isPresent()) {
                throw new OperationNotStarted("the latest state is ambiguous: timeline " + other.timeline()
                        + " was still written after timeline " + newest.timeline() + " had branched off; "
                        + choices(branches));
            }
            warnings.add("timeline " + newest.timeline() + " is the newest, but lacks commits of " + describe(other)
                    + ": --timeline " + other.timeline() + " restores those instead");
        }
        for (Timeline later : wal.histories()) {
            if (later.isAfter(newest.timeline())
                    && !wal.lineage(later).switches().isEmpty()) {
                warnings.add("timeline " + later
                        + " was started, but none of its WAL was archived: its commits are not restored");
            }
        }
        return newest;
    }

    /** Returns the time of the last restore that only the newer lineage has, or else the time at which it branched off. */
    private Optional<Instant> replacedAt(Lineage older, Lineage newer)
            throws IOException, OperationFailed, InterruptedException {
        List<Timeline> own = new ArrayList<>(newer.timelines());
        own.removeAll(older.timelines());
        Optional<WalRecord> start = Optional.empty();
        for (int i = own.size() - 1;
                i >= 0 && start.filter(WalRecord::endsRestore).isEmpty();
                i--) {
            start = wal.firstOn(newer, own.get(i));
        }
        return start.map(WalRecord::time);
    }

    /** Returns a lineage that leads through the timeline that was in use at this time. */
    Lineage at(Instant time) throws IOException, OperationFailed, InterruptedException {
        List<Lineage> branches = branches();
        if (branches.size() == 1) {
            return branches.get(0);
        }
        Map<Timeline, List<Lineage>> byTimeline = new TreeMap<>();
        for (Lineage branch : branches) {
            byTimeline
                    .computeIfAbsent(timelineAt(branch, time), key -> new ArrayList<>())
                    .add(branch);
        }
        List<Lineage> inUse = new ArrayList<>();
        for (Map.Entry<Timeline, List<Lineage>> each : byTimeline.entrySet()) {
            continuing(each.getKey(), each.getValue(), time).ifPresent(inUse::add);
        }
        if (inUse.isEmpty()) {
            throw new OperationNotStarted("no timeline in the archive is known to have been in use at " + time + "; "
                    + choices(branches) + ", together with --to latest or an earlier time");
        }
        if (inUse.size() > 1) {
            throw new OperationNotStarted(
                    "the target is ambiguous: several timelines were in use at " + time + "; " + choices(inUse));
        }
        return inUse.get(0);
    }

    /**
     * Returns the first record after the time if the lineage changes its timeline before any transaction ends. Recovery would pass that
     * change, although the WAL does not show what happened before it.
     */
    Optional<WalRecord> resumption(Lineage lineage, Instant time)
            throws IOException, OperationFailed, InterruptedException {
        Timeline timeline = timelineAt(lineage, time);
        if (timeline.equals(lineage.timeline())
                || wal.last(lineage, Lineage.START, lineage.end(timeline), WalRecord::endsTransaction)
                        .filter(last -> !last.time().isBefore(time))
                        .isPresent()) {
            return Optional.empty();
        }
        return wal.first(lineage, lineage.end(timeline), Lineage.END, WalRecord::hasTime);
    }

    private Timeline timelineAt(Lineage branch, Instant time)
            throws IOException, OperationFailed, InterruptedException {
        List<Timeline> timelines = branch.timelines();
        int index = timelines.size() - 1;
        while (index > 0 && !hasBegun(branch, timelines.get(index), time)) {
            index--;
        }
        return timelines.get(index);
    }

    /** The time of a checkpoint is truncated to seconds, so within that second only a commit shows that a timeline has begun. */
    private boolean hasBegun(Lineage branch, Timeline timeline, Instant time)
            throws IOException, OperationFailed, InterruptedException {
        Optional<WalRecord> first = wal.firstOn(branch, timeline);
        boolean isUncertain = first.filter(WalRecord::isCheckpoint)
                .filter(checkpoint -> checkpoint.time().equals(time.truncatedTo(ChronoUnit.SECONDS)))
                .isPresent();
        if (isUncertain) {
            first = wal.first(branch, branch.begin(timeline), Lineage.END, WalRecord::endsTransaction);
        }
        return first.filter(record -> !record.time().isAfter(time)).isPresent();
    }

    /**
     * Returns a lineage that shows that the timeline was in use at the given time, or empty if there is none. A
     * timeline was in use if it has a later commit, or if a standby was promoted from it later. A later restore does
     * not prove that.
     */
    private Optional<Lineage> continuing(Timeline timeline, List<Lineage> through, Instant time)
            throws IOException, OperationFailed, InterruptedException {
        List<Lineage> longestFirst = new ArrayList<>(through);
        longestFirst.sort(
                Comparator.comparing((Lineage each) -> each.end(timeline)).reversed());
        Lineage longest = longestFirst.get(0);
        if (running.equals(Optional.of(timeline))
                || lastCommit(longest, timeline)
                        .filter(last -> !last.isBefore(time))
                        .isPresent()) {
            return Optional.of(longest);
        }
        for (Lineage branch : longestFirst) {
            if (!branch.timeline().equals(timeline)
                    && wal.first(branch, branch.end(timeline), Lineage.END, WalRecord::hasTime)
                            .filter(first -> first.kind() == WalRecord.Kind.END_OF_RECOVERY)
                            .isPresent()) {
                return Optional.of(branch);
            }
        }
        return Optional.empty();
    }

    /** Returns {@link SystemWal#branches}, which always include the lineage of the primary. */
    private List<Lineage> branches() throws IOException, OperationFailed, InterruptedException {
        List<Lineage> branches = new ArrayList<>(wal.branches());
        if (running.isPresent() && branches.stream().map(Lineage::timeline).noneMatch(running.get()::equals)) {
            branches.add(wal.lineage(running.get()));
        }
        if (branches.isEmpty()) {
            throw new OperationNotStarted("the archive has no WAL for this backup");
        }
        return branches;
    }

    private Optional<Instant> lastCommit(Lineage lineage, Timeline timeline)
            throws IOException, OperationFailed, InterruptedException {
        return wal.last(lineage, Lineage.START, lineage.end(timeline), WalRecord::isCommit)
                .map(WalRecord::time);
    }

    private String choices(List<Lineage> branches) throws IOException, OperationFailed, InterruptedException {
        List<String> all = new ArrayList<>();
        for (Lineage branch : branches) {
            all.add(describe(branch));
        }
        return "choose with --timeline from " + String.join(", ", all);
    }

    private String describe(Lineage branch) throws IOException, OperationFailed, InterruptedException {
        List<String> facts = new ArrayList<>();
        branch.switches().stream()
                .reduce((earlier, later) -> later)
                .ifPresent(fork -> facts.add("branched off timeline " + fork.timeline() + " at LSN " + fork.lsn()));
        facts.add(lastCommit(branch, branch.timeline())
                .map(time -> "last commit at " + time)
                .orElse("no commit"));
        return "timeline " + branch.timeline() + " (" + String.join(", ", facts) + ")";
    }
}
