package io.quorate.agent.backup.engine;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.quorate.agent.backup.model.RepositoryContents;
import io.quorate.agent.backup.model.StoredBackup;
import io.quorate.agent.postgres.wal.TimelineHistory;
import io.quorate.agent.postgres.wal.WalSegments;
import io.quorate.consensus.model.Lsn;
import io.quorate.consensus.model.WalPosition;
import java.io.IOException;
import java.time.DateTimeException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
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

    /** The annotation with which verification marks a backup. Its value lists the damaged files, separated by spaces. */
    static final String DAMAGED = "quorate-damaged";

    /**
     * The annotation for damage that verification cannot attribute to a file. Its value is the name of a {@link Damage}. The repository can be
     * repaired, and later WAL can repair the data, so a successful verification removes the annotation.
     */
    static final String FAILED = "quorate-failed";

    /** The annotation of an intact backup whose subsequent WAL a verification cannot replay. It makes the primary take a later backup. */
    static final String UNVERIFIABLE = "quorate-unverifiable";

    /**
     * The status codes for "ok", "missing stanza path", "no valid backups" and "missing stanza data". Any other code is an error, although
     * pgBackRest exits with 0.
     */
    private static final Set<Integer> READABLE = Set.of(0, 1, 2, 3);

    /** Why a backup is damaged, in the order in which the reasons are reported. */
    public enum Damage {
        MISSING_FILES("has missing or truncated files in the repository"),
        FAILED_VERIFICATION("failed verification with invalid page checksums"),
        PAGE_CHECKSUMS("has invalid page checksums"),
        MISSING_WAL("lacks WAL that it needs to become consistent"),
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
     * @param references the labels of the prior backups that hold some of its files
     * @param pageErrors the files with invalid page checksums; known only for the one backup that was requested
     * @param markedFiles the files of this backup in which verification has found invalid page checksums
     * @param isUnverifiable whether the backup has the annotation {@link #UNVERIFIABLE}
     */
    public record Details(
            Optional<String> startSegment,
            Optional<String> stopSegment,
            List<String> references,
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
                    references,
                    pageErrors,
                    markedFiles,
                    isUnverifiable,
                    servers,
                    Set.copyOf(all));
        }
    }

    public BackupInfo {
        systems = List.copyOf(systems);
        backups = List.copyOf(backups);
        tablespaces = Map.copyOf(tablespaces);
        details = Map.copyOf(details);
    }

    public boolean hasStanza() {
        return !systems.isEmpty();
    }

    /** Returns the contents of the repository. The stanza must exist. */
    public RepositoryContents contents() {
        return new RepositoryContents(backups, systems.get(systems.size() - 1), lastSegment);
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

    List<String> pageErrors(String label) {
        return detailsOf(label).flatMap(each -> each.pageErrors().stream()).toList();
    }

    List<String> filesThatFailedVerification(String label) {
        return Stream.concat(Stream.of(label), detailsOf(label).flatMap(each -> each.references().stream()))
                .flatMap(this::detailsOf)
                .flatMap(each -> each.markedFiles().stream())
                .distinct()
                .toList();
    }

    /** Returns the same information with these backups marked as damaged. Damaged files also affect the backups that refer to them. */
    public BackupInfo with(Damage damage, Collection<String> labels) {
        Map<String, Details> changed = new HashMap<>(details);
        changed.replaceAll((label, each) -> labels.contains(label)
                        || (damage != Damage.MISSING_WAL
                                && each.references().stream().anyMatch(labels::contains))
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

    /**
     * Parses the output of {@code pgbackrest info}.
     *
     * @param json the output of {@code pgbackrest info --repo=1 --output=json} for one stanza
     * @throws IOException if the output has an unexpected format, or reports that the repository cannot be read
     */
    static BackupInfo parse(String json) throws IOException {
        JsonNode stanza = stanza(json);
        Map<Integer, Long> systems = new TreeMap<>();
        stanza.path("db")
                .forEach(each -> systems.put(
                        each.path("id").asInt(), each.path("system-id").asLong()));
        int present = systems.keySet().stream().reduce(0, Math::max);
        List<StoredBackup> backups = new ArrayList<>();
        Map<String, String> tablespaces = new HashMap<>();
        Map<String, Details> details = new HashMap<>();
        boolean areAllOwn = true;
        for (JsonNode backup : stanza.path("backup")) {
            areAllOwn &= backup.path("annotation").has(CREATOR_ANNOTATION);
            backups.add(backup(backup, systems.getOrDefault(database(backup), 0L), database(backup) != present));
            details.put(backup.path("label").asText(), details(backup));
            backup.path("tablespace")
                    .forEach(each -> tablespaces.put(
                            each.path("oid").asText(), each.path("destination").asText()));
        }
        Optional<String> last = Optional.empty();
        Optional<String> archiveId = Optional.empty();
        for (JsonNode archive : stanza.path("archive")) {
            if (database(archive) == present) {
                last = segment(archive.path("max"));
                archiveId = Optional.of(archive.path("id").asText()).filter(id -> id.matches("[0-9.]+-[0-9]+"));
            }
        }
        List<String> marked = details.entrySet().stream()
                .filter(each -> !each.getValue().markedFiles().isEmpty())
                .map(Map.Entry::getKey)
                .toList();
        return new BackupInfo(List.copyOf(systems.values()), backups, last, areAllOwn, tablespaces, archiveId, details)
                .with(Damage.FAILED_VERIFICATION, marked);
    }

    /**
     * Parses the details of one backup. pgBackRest also sets "error" for a backup that refers to a file with page
     * errors in a prior backup.
     */
    private static Details details(JsonNode backup) {
        String marked = backup.path("annotation").path(DAMAGED).asText("").strip();
        String failed = backup.path("annotation").path(FAILED).asText("");
        Set<Damage> damage = new HashSet<>();
        Stream.of(Damage.values())
                .filter(each -> each.isClearedByVerification() && each.name().equals(failed))
                .forEach(damage::add);
        if (backup.path("error").asBoolean()) {
            damage.add(Damage.PAGE_CHECKSUMS);
        }
        return new Details(
                segment(backup.path("archive").path("start")),
                segment(backup.path("archive").path("stop")),
                texts(backup.path("reference")),
                texts(backup.path("error-list")),
                marked.isEmpty() ? List.of() : List.of(marked.split(" +", -1)),
                backup.path("annotation").has(UNVERIFIABLE),
                Stream.of(backup.path("annotation").path(SERVERS).asText("").split(",", -1))
                        .filter(address -> address.matches(".+:[0-9]{1,5}"))
                        .toList(),
                Set.copyOf(damage));
    }

    boolean isUnverifiable(String label) {
        return Optional.ofNullable(details.get(label))
                .filter(Details::isUnverifiable)
                .isPresent();
    }

    private static List<String> texts(JsonNode array) {
        List<String> all = new ArrayList<>();
        array.forEach(each -> all.add(each.asText()));
        return List.copyOf(all);
    }

    private static JsonNode stanza(String json) throws IOException {
        JsonNode all = new ObjectMapper().readTree(json);
        if (!all.isArray()) {
            throw new IOException("unexpected output from pgbackrest info: expected a list of stanzas");
        }
        List<JsonNode> statuses = new ArrayList<>();
        all.path(0).path("repo").forEach(repository -> statuses.add(repository.path("status")));
        if (statuses.isEmpty()) {
            statuses.add(all.path(0).path("status"));
        }
        for (JsonNode status : statuses) {
            if (!READABLE.contains(status.path("code").asInt())) {
                throw new IOException("pgbackrest could not read the repository: "
                        + status.path("message").asText().lines().findFirst().orElse(""));
            }
        }
        return all.path(0);
    }

    private static int database(JsonNode entry) {
        return entry.path("database").path("id").asInt();
    }

    private static StoredBackup backup(JsonNode backup, long system, boolean isFormer) throws IOException {
        String lsn = backup.path("lsn").path("stop").asText("");
        Optional<WalPosition> end = segment(backup.path("archive").path("stop"))
                .filter(name -> lsn.matches("[0-9A-F]{1,8}/[0-9A-F]{1,8}"))
                .map(name -> new WalPosition(WalSegments.timeline(name), Lsn.parse(lsn)));
        return new StoredBackup(
                backup.path("label").asText(),
                backup.path("type").asText(),
                system,
                isFormer,
                time(backup, "start"),
                time(backup, "stop"),
                end,
                backup.path("info").path("size").asLong(),
                backup.path("info").path("repository").path("delta").asLong(),
                !details(backup).damage().isEmpty());
    }

    private static Optional<String> segment(JsonNode name) {
        return Optional.of(name.asText("")).filter(text -> text.matches(WalSegments.NAME));
    }

    private static Instant time(JsonNode backup, String which) throws IOException {
        JsonNode seconds = backup.path("timestamp").path(which);
        try {
            return Instant.ofEpochSecond(seconds.asLong());
        } catch (DateTimeException e) {
            throw new IOException(
                    "invalid value " + seconds + " for a backup's " + which
                            + " time in the output of pgbackrest info: expected a timestamp",
                    e);
        }
    }
}
