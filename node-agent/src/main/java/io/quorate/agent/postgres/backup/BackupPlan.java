package io.quorate.agent.postgres.backup;

import io.quorate.agent.os.Volume;
import io.quorate.agent.postgres.backup.schedule.CronSchedule;
import io.quorate.agent.postgres.config.RepositoryTimeout;
import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.Source;
import java.io.File;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneId;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Function;
import java.util.function.Predicate;

/**
 * The backup configuration of the cluster. It is stored among the cluster-wide parameters, under names that PostgreSQL
 * ignores, so it is as durable as they are.
 *
 * @param stanza pgBackRest's name for the cluster
 * @param repository a directory that all nodes can reach; empty if the pgBackRest configuration file specifies the
 *     repository
 * @param config the path of the pgBackRest configuration file on each node; empty for the default path
 * @param full the schedule of full backups
 * @param incremental the schedule of incremental backups
 * @param verification the schedule for verifying the newest backup
 * @param keep the number of full backups to keep, with the backups that depend on them; empty if it is not set
 * @param isFromStandby whether the pgBackRest configuration file lists the other nodes, and the backup should copy from
 *     a standby
 * @param timeout how long a query of the repository may make no progress
 * @param repo2Full the schedule of full backups in pgBackRest's second repository; empty if that is not enabled
 * @param repo the number of the repository that the commands of this plan use
 */
public record BackupPlan(
        String stanza,
        Optional<String> repository,
        Optional<String> config,
        Optional<CronSchedule> full,
        Optional<CronSchedule> incremental,
        Optional<CronSchedule> verification,
        Optional<Integer> keep,
        boolean isFromStandby,
        Duration timeout,
        Optional<CronSchedule> repo2Full,
        int repo) {
    public static final String PREFIX = "backup.";
    public static final String INCREMENTAL = "incr";
    public static final String REPO2_FULL = PREFIX + "repo2_full";

    private static final String STANZA = PREFIX + "stanza";
    private static final String REPOSITORY = PREFIX + "repository";
    private static final String FULL = PREFIX + "full";
    private static final String INCREMENTALS = PREFIX + "incremental";
    private static final String VERIFICATION = PREFIX + "proof";
    private static final String KEEP = PREFIX + "keep";
    private static final String CONFIG = PREFIX + "config";
    private static final String FROM_STANDBY = PREFIX + "from_standby";
    private static final String TAKE_OVER = PREFIX + "take_over";
    private static final List<String> NAMES = List.of(
            STANZA, REPOSITORY, CONFIG, FULL, INCREMENTALS, VERIFICATION, KEEP, FROM_STANDBY, TAKE_OVER, REPO2_FULL);

    private static final int DEFAULT_KEEP = 2;

    /**
     * Parses the backup configuration, or returns empty if backups are not enabled.
     *
     * @param parameters the cluster-wide parameters
     * @throws IllegalArgumentException with a message for the operator that lists all errors
     */
    public static Optional<BackupPlan> of(Map<String, String> parameters) {
        List<String> errors = invalidValues(parameters);
        if (!errors.isEmpty()) {
            throw new IllegalArgumentException(String.join("; ", errors));
        }
        return Optional.ofNullable(parameters.get(STANZA))
                .map(stanza -> new BackupPlan(
                        stanza,
                        Optional.ofNullable(parameters.get(REPOSITORY)),
                        Optional.ofNullable(parameters.get(CONFIG)),
                        schedule(parameters, FULL),
                        schedule(parameters, INCREMENTALS),
                        schedule(parameters, VERIFICATION),
                        Optional.ofNullable(parameters.get(KEEP)).map(Integer::valueOf),
                        "on".equals(parameters.get(FROM_STANDBY)),
                        RepositoryTimeout.of(parameters),
                        schedule(parameters, REPO2_FULL),
                        1));
    }

    /** Returns the repository from which standbys read: that of the source while the cluster follows one, and else its own. */
    public static Optional<BackupPlan> forStandbys(ClusterState state) {
        Map<String, String> parameters = state.postgresSettings().settings().parameters();
        return state.isFollowing() ? ofSource(state.standby().orElseThrow().source(), parameters) : of(parameters);
    }

    /** Returns the source's repository. It is read with the cluster's own pgBackRest configuration file and timeout. */
    public static Optional<BackupPlan> ofSource(Source source, Map<String, String> parameters) {
        Map<String, String> location = new HashMap<>(Map.of(STANZA, source.stanza(), REPOSITORY, source.repository()));
        location.values().removeIf(String::isEmpty);
        if (!invalidValues(location).isEmpty()) {
            throw new IllegalArgumentException(
                    "invalid stanza \"" + source.stanza() + "\" or repository \"" + source.repository()
                            + "\" of the source: expected a stanza name, and optionally an absolute path");
        }
        return of(location)
                .map(plan -> new BackupPlan(
                        plan.stanza,
                        plan.repository,
                        Optional.ofNullable(parameters.get(CONFIG)),
                        plan.full,
                        plan.incremental,
                        plan.verification,
                        plan.keep,
                        false,
                        RepositoryTimeout.of(parameters),
                        Optional.empty(),
                        1));
    }

    /** Returns true if the cluster-wide parameters enable backups, whether or not they are valid. */
    public static boolean isConfigured(Map<String, String> parameters) {
        return parameters.containsKey(STANZA);
    }

    private static Optional<CronSchedule> schedule(Map<String, String> parameters, String name) {
        return Optional.ofNullable(parameters.get(name)).map(CronSchedule::parse);
    }

    /** Returns one message for each error in the backup parameters. */
    public static List<String> errors(Map<String, String> parameters) {
        List<String> found = new ArrayList<>();
        parameters.keySet().forEach(name -> unknownName(name).ifPresent(found::add));
        found.addAll(invalidValues(parameters));
        RepositoryTimeout.error(parameters).ifPresent(found::add);
        return found;
    }

    /** Returns a message if the name has the prefix of the backup parameters but is not one of them. Such a parameter does not prevent backups. */
    public static Optional<String> unknownName(String name) {
        return name.startsWith(PREFIX) && !NAMES.contains(name)
                ? Optional.of("unknown backup parameter " + name + ": expected one of " + NAMES)
                : Optional.empty();
    }

    private static List<String> invalidValues(Map<String, String> parameters) {
        List<String> found = new ArrayList<>();
        check(parameters, STANZA, "[A-Za-z0-9][A-Za-z0-9_.-]{0,63}", "letters, digits, '.', '-' and '_'", found);
        check(parameters, REPOSITORY, "/.*", "an absolute path", found);
        check(parameters, CONFIG, "/.*", "an absolute path", found);
        check(parameters, FROM_STANDBY, "on|off", "on or off", found);
        check(parameters, KEEP, "[1-9][0-9]{0,3}", "an integer from 1 to 9999", found);
        for (String name : List.of(FULL, INCREMENTALS, VERIFICATION, REPO2_FULL)) {
            try {
                var _ = schedule(parameters, name);
            } catch (IllegalArgumentException wrong) {
                found.add(name + ": " + wrong.getMessage());
            }
        }
        if (!parameters.containsKey(STANZA) && parameters.keySet().stream().anyMatch(NAMES::contains)) {
            found.add(
                    STANZA
                            + " is missing: expected a stanza name, without which no backups are taken ('clusterctl backup setup' sets all required parameters)");
        }
        return found;
    }

    private static void check(
            Map<String, String> parameters, String name, String form, String expected, List<String> found) {
        String value = parameters.get(name);
        if (value != null && !value.matches(form)) {
            found.add("invalid value \"" + value + "\" for " + name + ": expected " + expected);
        }
    }

    /**
     * Returns the type of the backup that is due, or empty if none is. A full backup is always due if there is none to
     * restore from.
     *
     * @param present the backups of the cluster's current database system
     */
    public Optional<String> due(List<StoredBackup> present, Instant now, ZoneId zone) {
        Function<Predicate<StoredBackup>, Optional<Instant>> last = wanted ->
                present.stream().filter(wanted).map(StoredBackup::start).max(Comparator.naturalOrder());
        Optional<Instant> lastFull = last.apply(StoredBackup::isFull);
        if (lastFull.isEmpty() || isDue(repo == 1 ? full : repo2Full, lastFull.get(), now, zone)) {
            return Optional.of(StoredBackup.FULL);
        }
        Instant lastAny = last.apply(any -> true).orElseThrow();
        return repo == 1 && isDue(incremental, lastAny, now, zone) ? Optional.of(INCREMENTAL) : Optional.empty();
    }

    private static boolean isDue(Optional<CronSchedule> times, Instant last, Instant now, ZoneId zone) {
        return times.flatMap(each -> each.lastUntil(now, zone))
                .filter(last::isBefore)
                .isPresent();
    }

    /** Returns true if the given parameters name the same stanza in the same repository. */
    public boolean hasSameLocationAs(Map<String, String> parameters) {
        return stanza.equals(parameters.get(STANZA))
                && (repo == 1
                        ? repository.equals(Optional.ofNullable(parameters.get(REPOSITORY)))
                        : parameters.containsKey(REPO2_FULL))
                && config.equals(Optional.ofNullable(parameters.get(CONFIG)));
    }

    /** Returns the wanted plan if it enables backups or moves them, so that its repository has to be tested. */
    public static Optional<BackupPlan> atNewLocation(Map<String, String> before, Map<String, String> wanted) {
        return atNewLocations(before, wanted).stream().findFirst();
    }

    /** Returns the wanted plan for each repository that it enables or moves. */
    public static List<BackupPlan> atNewLocations(Map<String, String> before, Map<String, String> wanted) {
        return of(wanted).stream()
                .flatMap(plan -> plan.inEachRepo().stream())
                .filter(plan -> !plan.hasSameLocationAs(before))
                .toList();
    }

    /** Returns this plan with the repository that pgBackRest's configuration file defines. */
    public BackupPlan withoutDirectory() {
        return new BackupPlan(
                stanza,
                Optional.empty(),
                config,
                full,
                incremental,
                verification,
                keep,
                isFromStandby,
                timeout,
                repo2Full,
                repo);
    }

    public BackupPlan fromPrimary() {
        return new BackupPlan(
                stanza, repository, config, full, incremental, verification, keep, false, timeout, repo2Full, repo);
    }

    /** Returns this plan for the repository with this number, whether or not backups to it are enabled. */
    public BackupPlan inRepo(int number) {
        return new BackupPlan(
                stanza,
                repository,
                config,
                full,
                incremental,
                verification,
                keep,
                isFromStandby,
                timeout,
                repo2Full,
                number);
    }

    /** Returns this plan for each repository to which backups are enabled. */
    public List<BackupPlan> inEachRepo() {
        return repo2Full.isPresent() ? List.of(inRepo(1), inRepo(2)) : List.of(inRepo(1));
    }

    /** Returns this plan for the repository with this number, or empty if backups to it are not enabled. */
    public Optional<BackupPlan> ifEnabled(int number) {
        return inEachRepo().stream().filter(each -> each.repo == number).findFirst();
    }

    /** Returns the directory of this plan's repository; empty if pgBackRest's configuration file defines the repository. */
    public Optional<String> directory() {
        return repository.filter(first -> repo == 1);
    }

    /** Measures the free space in the repository; empty unless that is a directory on this node. */
    public Optional<Long> freeBytes() {
        return directory()
                .map(File::new)
                .filter(File::isDirectory)
                .map(File::toPath)
                .flatMap(Volume::freeBytes);
    }

    /** Returns pgBackRest's name for this plan's repository, with which its options begin. */
    public String repoName() {
        return "repo" + repo;
    }

    /** Returns the option that restricts a command to this plan's repository. */
    public String repoOption() {
        return "--repo=" + repo;
    }

    /** Returns the words that follow a backup's label in a message: none for the first repository. */
    public String whereStored() {
        return repo == 1 ? "" : " in " + repoName();
    }

    /** Names this plan's repository in a message. */
    public String describeRepository() {
        return directory().orElse(repo == 1 ? "the repository" : repoName());
    }

    /** Identifies the stanza and its repository among the nodes, without disclosing a path. */
    public String stanzaId() {
        String location = directory()
                .map(directory -> directory.replaceAll("/+", "/").replaceFirst("/$", ""))
                .orElse((repo == 1 ? "" : repoName() + " ") + "config " + config.orElse(""));
        return UUID.nameUUIDFromBytes((stanza + " " + location).getBytes(StandardCharsets.UTF_8))
                .toString();
    }

    /** Returns whether the other plan may name the same stanza. A configuration file can point to any directory. */
    public boolean mayShareStanzaWith(BackupPlan other) {
        return stanza.equals(other.stanza)
                && (directory().isEmpty()
                        || other.directory().isEmpty()
                        || stanzaId().equals(other.stanzaId()));
    }

    /** Returns true if the parameters record the operator's consent to continue in this stanza of a former source. */
    public boolean isTakenOver(Map<String, String> parameters) {
        return stanza.equals(parameters.get(TAKE_OVER));
    }

    /** Returns the options that every pgBackRest command needs to locate the backups. */
    public List<String> locationOptions() {
        List<String> options = new ArrayList<>(List.of("--stanza=" + stanza));
        config.ifPresent(file -> options.add("--config=" + file));
        repository.ifPresent(directory -> options.add("--repo1-path=" + directory));
        return options;
    }

    /**
     * Returns how many full backups to keep, or empty to leave that to the pgBackRest configuration file. Backups that
     * predate Quorate expire only if the operator sets a retention explicitly.
     *
     * @param areAllOwn whether Quorate has taken all backups in the repository
     */
    public Optional<Integer> retainedFullBackups(boolean areAllOwn) {
        boolean isOurs = areAllOwn && repository.isPresent() && config.isEmpty();
        return keep.or(() -> isOurs ? Optional.of(DEFAULT_KEEP) : Optional.empty())
                .filter(count -> repo == 1);
    }

    /**
     * Returns whether old backups may expire. An operator who searches for the right time restores more than once, and
     * each restore is followed by a full backup. The backups of earlier data therefore stay until the current data has
     * enough valid backups of its own.
     *
     * @param all the backups in the repository, including the one that was just made
     */
    public boolean mayExpire(List<StoredBackup> all) {
        long own = all.stream()
                .filter(backup -> backup.isFull() && !backup.isFormer() && !backup.isDamaged())
                .count();
        return all.stream().noneMatch(StoredBackup::isFormer)
                || own >= Math.max(DEFAULT_KEEP, repo == 1 ? keep.orElse(0) : 0);
    }

    /** Returns true if a verification is due. */
    public boolean isVerificationDue(Optional<Instant> last, Instant now, ZoneId zone) {
        return verification.isPresent() && isDue(verification, last.orElse(Instant.EPOCH), now, zone);
    }
}
