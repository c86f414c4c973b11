package io.quorate.agent.feature.backup.engine;

import io.quorate.agent.postgres.backup.BackupPlan;
import io.quorate.agent.postgres.backup.StoredBackup;
import io.quorate.agent.postgres.datadir.Deadline;
import io.quorate.agent.postgres.datadir.OperationFailed;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Predicate;
import java.util.function.Supplier;

/**
 * Applies the retention policy of the plan or of pgBackRest's configuration file to one listing of the repository. Only
 * intact backups count. While verifications are scheduled, the last verified backup stays, with all later WAL.
 */
public final class Expiry {
    /** The default policy also keeps this history, because a count alone lets two manual backups delete all of it. */
    private static final Retention HISTORY = new Retention(7, true);

    private final PgBackRest tool;
    private final BackupPlan plan;
    private final BackupInfo info;
    private final Instant now;
    private final List<StoredBackup> full;
    private final Optional<Integer> countOfPlan;
    private final Optional<StoredBackup> verified;

    /**
     * Prepares the expiry.
     *
     * @param verifiedLabels the backups that have passed a verification; they may since have expired or been damaged
     */
    public Expiry(PgBackRest tool, BackupPlan plan, BackupInfo info, Set<String> verifiedLabels, Instant now) {
        this.tool = tool;
        this.plan = plan;
        this.info = info;
        this.now = now;
        this.full = info.backups().stream().filter(StoredBackup::isFull).toList();
        this.countOfPlan = plan.retainedFullBackups(info.areAllOwn());
        this.verified = info.present().reversed().stream()
                .filter(backup -> verifiedLabels.contains(backup.label()) && !backup.isDamaged())
                .findFirst()
                .filter(_ -> plan.verification().isPresent());
    }

    /** Returns the label of the last verified backup if the retention policy would otherwise remove it. */
    public Optional<String> heldBackup(Deadline deadline) throws IOException, InterruptedException {
        // Every inspection calls this, and each option takes a process, so the options are read last.
        int fullBackups = sinceVerified(StoredBackup::isFull);
        int sets = sinceVerified(backup -> !backup.type().equals(BackupPlan.INCREMENTAL));
        boolean hasLaterSet = sets > 1 && dependsOnDifferential();
        // The retention options of a TLS repository host cannot be read, and the agent expires nothing there.
        if ((fullBackups <= 1 && !hasLaterSet) || !isEnabled(deadline)) {
            return Optional.empty();
        }
        boolean isFullDue = fullBackups > 1
                && minimum(deadline)
                        .filter(count -> fullBackups > withHistory(count))
                        .isPresent();
        boolean isDifferentialDue = hasLaterSet
                && tool.configuredCount("repo-retention-diff", deadline)
                        .filter(count -> sets > count)
                        .isPresent();
        return isFullDue || isDifferentialDue ? verified.map(StoredBackup::label) : Optional.empty();
    }

    /**
     * Removes the expired backups and their WAL.
     *
     * @param freeBytes measures the free space in the repository; empty if that is unknown
     * @return the exceptions that were made to the policy, for the operator
     */
    public List<String> run(Supplier<Optional<Long>> freeBytes, Deadline deadline)
            throws IOException, OperationFailed, InterruptedException {
        List<String> exceptions = new ArrayList<>();
        if (!isEnabled(deadline)) {
            return exceptions;
        }
        Optional<String> held = heldBackup(deadline);
        held.ifPresent(label -> exceptions.add("backup " + label + " is kept until a later one is verified"));
        boolean isOverridden = held.isPresent() || info.backups().stream().anyMatch(StoredBackup::isDamaged);
        if (countOfPlan.isEmpty() && !isOverridden) {
            tool.expire(List.of(), deadline);
            return exceptions;
        }
        Optional<Integer> minimum = minimum(deadline);
        if (minimum.isEmpty()) {
            return exceptions;
        }
        int wanted = withHistory(minimum.get());
        int rankOfVerified = sinceVerified(StoredBackup::isFull);
        int kept = Math.max(wanted, rankOfVerified);
        tool.expire(options(kept, isOverridden), deadline);
        long reserve = wanted > minimum.get() ? reserve(deadline) : 0;
        // The newest full backup has rank 1.
        for (int rank = kept; rank > minimum.get(); rank--) {
            if (rank == rankOfVerified) {
                continue;
            }
            String label = full.get(full.size() - rank).label();
            if (rank <= wanted) {
                if (freeBytes.get().filter(free -> free < reserve).isEmpty()) {
                    break;
                }
                exceptions.add("backup " + label + " expired early, because the repository has less than "
                        + (reserve >> 20) + " MB free");
            }
            // pgBackRest removes no WAL if the count exceeds the number of backups that remain.
            List<String> one = options(--kept, isOverridden);
            one.add("--set=" + label);
            tool.expire(one, deadline);
        }
        return exceptions;
    }

    private boolean isEnabled(Deadline deadline) throws IOException, InterruptedException {
        return plan.mayExpire(info.backups()) && tool.isExpiredByAgent(deadline);
    }

    /** Returns how many full backups stay whatever their size, or empty if no policy limits them. */
    private Optional<Integer> minimum(Deadline deadline) throws IOException, InterruptedException {
        return countOfPlan.isPresent()
                ? countOfPlan.map(
                        count -> Math.max(count, new Retention(count, false).fullBackupsToKeep(info.backups(), now)))
                : tool.configuredRetention(deadline).map(policy -> policy.fullBackupsToKeep(info.backups(), now));
    }

    private int withHistory(int count) {
        boolean isDefault = countOfPlan.isPresent() && plan.keep().isEmpty();
        return isDefault ? Math.max(count, HISTORY.fullBackupsToKeep(info.backups(), now)) : count;
    }

    /** Counts the backups of one kind, from the one on which the verified backup is based to the newest. Returns 0 without a verified backup. */
    private int sinceVerified(Predicate<StoredBackup> kind) {
        return verified.map(last -> 1
                        + (int) info.backups().stream()
                                .skip(info.backups().indexOf(last) + 1L)
                                .filter(kind)
                                .count())
                .orElse(0);
    }

    private boolean dependsOnDifferential() {
        return info.backups().subList(0, info.backups().indexOf(verified.orElseThrow()) + 1).reversed().stream()
                .filter(backup -> !backup.type().equals(BackupPlan.INCREMENTAL))
                .findFirst()
                .filter(base -> !base.isFull())
                .isPresent();
    }

    /**
     * Returns the free space that the history must leave: twice what the repository can grow until the next expiry. A
     * repository that was sized for two full backups would otherwise fill up, and stop WAL archiving.
     */
    private long reserve(Deadline deadline) throws IOException, OperationFailed, InterruptedException {
        Instant since = Collections.min(
                List.of(now.minus(Duration.ofDays(1)), full.get(full.size() - 2).end()));
        AtomicLong growth = new AtomicLong(full.getLast().storedBytes());
        tool.listArchive(
                info, (path, bytes, modified) -> growth.addAndGet(modified.isAfter(since) ? bytes : 0), deadline);
        return 2 * growth.get();
    }

    private List<String> options(int fullBackups, boolean isOverridden) {
        String retention = plan.repoName() + "-retention";
        List<String> options = new ArrayList<>(
                List.of("--" + retention + "-full-type=count", "--" + retention + "-full=" + fullBackups));
        if (isOverridden) {
            // The policies for WAL and for differential backups count damaged backups, and ignore the verified one.
            options.addAll(List.of("--reset-" + retention + "-diff", "--" + retention + "-archive-type=full"));
            options.add("--" + retention + "-archive=" + fullBackups);
        }
        return options;
    }
}
