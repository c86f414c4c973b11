package io.quorate.agent.feature.backup.engine;

import io.quorate.agent.feature.backup.model.RepositoryContents;
import io.quorate.agent.postgres.backup.StoredBackup;
import io.quorate.agent.postgres.wal.TimelineHistory;
import io.quorate.agent.postgres.wal.WalSegments;
import io.quorate.consensus.model.Lsn;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Describes the contents of a stanza in the backup repository.
 *
 * @param systems the unsigned identifiers of the database systems that the stanza has had, with the current one last;
 *     empty before the stanza is created
 * @param backups the backups, oldest first
 * @param lastSegment the last archived segment of the current system; empty if there is none
 * @param areAllOwn true if Quorate took all backups
 * @param tablespaces the tablespace paths by OID, for the one backup that was requested
 * @param archiveId the directory of the current system's WAL, such as {@code 15-1}
 * @param details the details of each backup, by label
 */
public record BackupInfo(
        List<Long> systems,
        List<StoredBackup> backups,
        Optional<String> lastSegment,
        boolean areAllOwn,
        Map<String, String> tablespaces,
        Optional<String> archiveId,
        Map<String, Details> details) {
    /** The annotation that backups made by Quorate have. */
    static final String CREATOR_ANNOTATION = "quorate";

    /** The annotation with the addresses of the cluster's PostgreSQL servers, separated by commas. */
    static final String SERVERS = "quorate-servers";

    /** The annotation with which verification marks a backup. Its value lists the damaged files, separated by commas or spaces. */
    static final String DAMAGED = "quorate-damaged";

    /**
     * The annotation for damage that verification cannot attribute to a file. Its value is the name of a {@link Damage}. The repository can be
     * repaired, and later WAL can repair the data, so a successful verification removes the annotation.
     */
    static final String FAILED = "quorate-failed";

    /** The annotation of an intact backup whose subsequent WAL a verification cannot replay. It makes the primary take a later backup. */
    static final String UNVERIFIABLE = "quorate-unverifiable";

    /** The annotation of a backup whose own WAL damages a database; see {@link CopyCheck}. The backups that depend on it are intact. */
    static final String HARMFUL_COPY = "quorate-harmful-copy";

    /** Why a backup is damaged, in the order in which the reasons are reported. */
    public enum Damage {
        MISSING_FILES("has missing or truncated files in the repository"),
        FAILED_VERIFICATION("failed verification with invalid page checksums"),
        PAGE_CHECKSUMS("has invalid page checksums"),
        MISSING_WAL("lacks WAL that it needs to become consistent"),
        HARMFUL_COPY("restores a wrong database, which was copied or moved during the backup"),
        CORRUPT_FILES("failed verification with corrupt files in the repository"),
        CORRUPT_DATA("failed verification with damaged tables or indexes");

        private final String description;

        Damage(String description) {
            this.description = description;
        }

        public String description() {
            return description;
        }

        /** Returns whether this damage is recorded in the annotation {@link #FAILED}. */
        boolean isClearedByVerification() {
            return this == CORRUPT_FILES || this == CORRUPT_DATA;
        }
    }

    /**
     * The details of a backup that only the repository inspection needs.
     *
     * @param walStart where the recovery of the backup starts
     * @param references the prior backups that hold some of its files
     * @param pageErrors the files with invalid page checksums; known only for the one backup that was requested
     * @param markedFiles the files of this backup in which verification has found invalid page checksums
     * @param isUnverifiable whether the backup has the annotation {@link #UNVERIFIABLE}
     */
    public record Details(
            Optional<String> startSegment,
            Optional<String> stopSegment,
            Optional<Lsn> walStart,
            References references,
            List<String> pageErrors,
            List<String> markedFiles,
            boolean isUnverifiable,
            List<String> servers,
            Set<Damage> damage) {
        Details with(Damage more) {
            Set<Damage> all = new HashSet<>(damage);
            all.add(more);
            return new Details(
                    startSegment,
                    stopSegment,
                    walStart,
                    references,
                    pageErrors,
                    markedFiles,
                    isUnverifiable,
                    servers,
                    Set.copyOf(all));
        }
    }

    /**
     * Positions in the list of backups. An incremental backup can refer to all its predecessors since the full backup, so
     * each takes only one bit.
     *
     * @param first the position for which the first bit stands
     */
    record References(int first, BitSet bits) {
        static References of(BitSet positions) {
            int first = Math.max(0, positions.nextSetBit(0));
            return new References(first, positions.get(first, positions.length()));
        }

        IntStream positions() {
            return bits.stream().map(bit -> first + bit);
        }
    }

    public BackupInfo {
        systems = List.copyOf(systems);
        backups = List.copyOf(backups);
        tablespaces = Map.copyOf(tablespaces);
        // Map.copyOf is slow for many labels, whose hash codes are close together.
        details = Collections.unmodifiableMap(new HashMap<>(details));
    }

    public boolean hasStanza() {
        return !systems.isEmpty();
    }

    /** Returns the contents of the repository. The stanza must exist. */
    public RepositoryContents contents() {
        return new RepositoryContents(backups, systems.getLast(), lastSegment);
    }

    public List<String> labels() {
        return backups.stream().map(StoredBackup::label).toList();
    }

    private Stream<Details> detailsOf(String label) {
        return Stream.ofNullable(details.get(label));
    }

    /** Returns the most serious damage of a backup, or empty if the backup is intact. */
    public Optional<Damage> damage(String label) {
        return detailsOf(label).flatMap(each -> each.damage().stream()).sorted().findFirst();
    }

    public List<String> labelsWith(Damage damage) {
        return labels().stream()
                .filter(label -> detailsOf(label).anyMatch(each -> each.damage().contains(damage)))
                .toList();
    }

    /**
     * Returns whether the next backup must be a full one. An incremental backup would refer to the damaged files again, and pgBackRest does
     * not know that they are damaged.
     */
    public boolean needsFullBackup() {
        return newest().flatMap(backup -> damage(backup.label()))
                .filter(Set.of(Damage.MISSING_FILES, Damage.FAILED_VERIFICATION, Damage.CORRUPT_FILES)::contains)
                .isPresent();
    }

    Optional<Lsn> walStart(String label) {
        return detailsOf(label).findFirst().flatMap(Details::walStart);
    }

    List<String> pageErrors(String label) {
        return detailsOf(label).flatMap(each -> each.pageErrors().stream()).toList();
    }

    private Stream<String> referencedLabels(Details backup) {
        return backup.references()
                .positions()
                .mapToObj(position -> backups.get(position).label());
    }

    List<String> filesThatFailedVerification(String label) {
        return Stream.concat(Stream.of(label), detailsOf(label).flatMap(this::referencedLabels))
                .flatMap(this::detailsOf)
                .flatMap(each -> each.markedFiles().stream())
                .distinct()
                .toList();
    }

    /** Returns the same information with these backups marked as damaged. Damaged files also affect the backups that refer to them. */
    public BackupInfo with(Damage damage, Collection<String> damaged) {
        if (damaged.isEmpty()) {
            return this;
        }
        Set<String> labels = new HashSet<>(damaged);
        Map<String, Details> changed = new HashMap<>(details);
        changed.replaceAll((label, each) -> labels.contains(label)
                        || (damage != Damage.MISSING_WAL
                                && referencedLabels(each).anyMatch(labels::contains))
                ? each.with(damage)
                : each);
        List<StoredBackup> marked = backups.stream()
                .map(backup -> Stream.ofNullable(changed.get(backup.label()))
                                .allMatch(each -> each.damage().isEmpty())
                        ? backup
                        : backup.damaged())
                .toList();
        return new BackupInfo(systems, marked, lastSegment, areAllOwn, tablespaces, archiveId, changed);
    }

    /** Returns the online backups of the current data that are in this timeline history, with their WAL ranges. */
    List<ArchiveContinuity.Backup> withWal(TimelineHistory history) {
        List<ArchiveContinuity.Backup> all = new ArrayList<>();
        for (StoredBackup backup : present()) {
            detailsOf(backup.label())
                    .filter(each -> each.startSegment().isPresent()
                            && each.stopSegment().isPresent())
                    .filter(each -> history.includes(
                            WalSegments.timeline(each.stopSegment().orElseThrow())))
                    .filter(each -> RepositoryInspection.isOnHistory(backup, history))
                    .forEach(each -> all.add(new ArchiveContinuity.Backup(
                            backup,
                            each.startSegment().orElseThrow(),
                            each.stopSegment().orElseThrow())));
        }
        return all;
    }

    /** Returns the backups of the stanza's current database system. */
    public List<StoredBackup> present() {
        return backups.stream().filter(backup -> !backup.isFormer()).toList();
    }

    /** Returns the addresses of the servers that the cluster had at the newest backup that records them. */
    public List<String> servers() {
        return labels().stream()
                .flatMap(this::detailsOf)
                .map(Details::servers)
                .filter(addresses -> !addresses.isEmpty())
                .reduce((earlier, later) -> later)
                .orElse(List.of());
    }

    /** Returns the newest backup of the stanza's current database system. */
    public Optional<StoredBackup> newest() {
        return present().stream().reduce((earlier, later) -> later);
    }

    boolean isUnverifiable(String label) {
        return Optional.ofNullable(details.get(label))
                .filter(Details::isUnverifiable)
                .isPresent();
    }
}
