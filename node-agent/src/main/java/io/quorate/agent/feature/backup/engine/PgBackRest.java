package io.quorate.agent.feature.backup.engine;

import io.quorate.agent.feature.backup.model.StanzaMissing;
import io.quorate.agent.os.OutputLines;
import io.quorate.agent.os.ProgramRun;
import io.quorate.agent.os.RawText;
import io.quorate.agent.postgres.backup.BackupPlan;
import io.quorate.agent.postgres.backup.ObjectStoreProbe;
import io.quorate.agent.postgres.backup.PgBackRestOutput;
import io.quorate.agent.postgres.backup.StoredBackup;
import io.quorate.agent.postgres.config.RepositoryTimeout;
import io.quorate.agent.postgres.config.ServerContext;
import io.quorate.agent.postgres.datadir.Deadline;
import io.quorate.agent.postgres.datadir.OperationFailed;
import io.quorate.agent.postgres.datadir.OperationNotStarted;
import io.quorate.agent.postgres.datadir.ServerFiles;
import io.quorate.agent.postgres.session.ServerSession;
import io.quorate.consensus.model.Member;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * Takes, expires and restores backups with pgBackRest. Its own configuration file on this host also applies, for
 * example for the keys of a repository, except for the options that are passed here.
 */
public final class PgBackRest {
    /**
     * The options for a restore next to live data. They ensure that no link of the backup points into that data,
     * whatever pgBackRest's configuration file says.
     */
    public static final List<String> NO_LINK_OPTIONS = List.of("--no-link-all", "--reset-link-map");

    static final String PROGRAM = "pgbackrest";

    private static final Duration CONNECT = Duration.ofMinutes(1);
    private static final Set<String> LONG_COMMANDS = Set.of("backup", "expire", "restore");

    /** The exit code of pgBackRest when it cannot find a server that it needs. */
    private static final int NO_SERVER = 56;

    private static final int INVALID_OPTION = 32;

    /** The exit code of pgBackRest when another process holds a lock that it needs. */
    private static final int LOCKED = 50;

    /** The exit codes for a wrong checksum, and for a file that cannot be decompressed, parsed or decrypted. */
    private static final Set<Integer> CORRUPT_FILE = Set.of(26, 29, 95);

    private static final Pattern MANIFEST_REFERENCE = Pattern.compile("\"reference\":\"([^\"]+)\"");
    private static final int MAX_FILES_MARKED = 20;
    private static final String OUTPUT_PREFIX = "backups-";

    private final ServerContext context;
    private final BackupPlan plan;

    public PgBackRest(ServerContext context, BackupPlan plan) {
        this.context = context;
        this.plan = plan;
    }

    /** Returns the options for a temporary copy, which put all its tablespaces below one directory. */
    public static List<String> optionsForCopy(Path tablespaces) {
        List<String> options = new ArrayList<>(NO_LINK_OPTIONS);
        // A tablespace-map in pgBackRest's configuration file would take precedence.
        options.addAll(List.of("--reset-tablespace-map", "--tablespace-map-all=" + tablespaces));
        // A restore clears the stanza's spool directory, which the archiver of the running server may be using.
        options.add("--spool-path=" + tablespaces + ".spool");
        return options;
    }

    /**
     * Fails if the repository is an object store that cannot be used. Call this at the start of an operation. The later
     * steps keep pgBackRest's retries, so that a short outage does not undo their work.
     */
    public void requireReachable() throws OperationFailed, InterruptedException {
        requireReachable(RepositoryTimeout.forOneRequest(plan.timeout()));
    }

    void requireReachable(Duration limit) throws OperationFailed, InterruptedException {
        Optional<String> failure = new ObjectStoreProbe(context, plan).failure(limit);
        if (failure.isPresent()) {
            throw new OperationNotStarted(failure.get());
        }
    }

    /** Returns the contents of the repository. */
    public BackupInfo info(Deadline deadline) throws IOException, OperationFailed, InterruptedException {
        return info(List.of(), deadline);
    }

    /** Returns the paths of a backup's tablespaces, by OID. */
    public Map<String, String> tablespaces(StoredBackup backup, Deadline deadline)
            throws IOException, OperationFailed, InterruptedException {
        return info(List.of("--set=" + backup.label()), deadline).tablespaces();
    }

    List<String> filesWithPageErrors(StoredBackup backup, Deadline deadline)
            throws IOException, OperationFailed, InterruptedException {
        return info(List.of("--set=" + backup.label()), deadline).pageErrors(backup.label());
    }

    private BackupInfo info(List<String> more, Deadline deadline)
            throws IOException, OperationFailed, InterruptedException {
        List<String> all = new ArrayList<>(more);
        all.add("--output=json");
        return query(
                "info",
                all,
                outputFile -> {
                    try (InputStream json = Files.newInputStream(outputFile)) {
                        return BackupInfoReader.read(json);
                    }
                },
                deadline);
    }

    /** Returns the contents of the repository, and throws {@link StanzaMissing} if the stanza does not exist. */
    public BackupInfo infoOfExistingStanza(Deadline deadline)
            throws IOException, OperationFailed, InterruptedException {
        BackupInfo info = info(deadline);
        if (!info.hasStanza()) {
            Optional<String> conflict = directoryConflict(deadline);
            throw conflict.isPresent() ? new StanzaMissing(plan, conflict.get()) : new StanzaMissing(plan);
        }
        return info;
    }

    /**
     * Returns the same as {@link #infoOfExistingStanza}, and also marks the backups whose files are missing or truncated. It compares the size
     * of each backup's directory with the size that pgBackRest recorded, which takes one listing and reads no file.
     */
    public BackupInfo infoWithFileCheck(Deadline deadline) throws IOException, OperationFailed, InterruptedException {
        BackupInfo info = infoOfExistingStanza(deadline);
        Map<String, Long> sizes = new HashMap<>();
        Set<String> withManifest = new HashSet<>();
        list(
                "backup/" + plan.stanza(),
                (path, bytes, modified) -> {
                    String[] parts = path.split("/", 3);
                    if (!info.details().containsKey(parts[0])) {
                        return;
                    }
                    if (parts.length == 3) {
                        sizes.merge(parts[0], bytes, Long::sum);
                    } else if (parts.length == 2 && parts[1].startsWith("backup.manifest") && bytes > 0) {
                        withManifest.add(parts[0]);
                    }
                },
                deadline);
        return info.with(
                BackupInfo.Damage.MISSING_FILES,
                info.backups().stream()
                        .filter(backup -> !withManifest.contains(backup.label())
                                || sizes.getOrDefault(backup.label(), 0L) < backup.storedBytes())
                        .map(StoredBackup::label)
                        .toList());
    }

    /** Lists the WAL of the stanza's current database system. */
    void listArchive(BackupInfo info, RepositoryListing.Visitor visitor, Deadline deadline)
            throws IOException, OperationFailed, InterruptedException {
        String id = info.archiveId()
                .orElseThrow(() -> new OperationFailed("pgbackrest info names no archive for the current database"));
        list("archive/" + plan.stanza() + "/" + id, visitor, deadline);
    }

    /** Lists a directory of the repository recursively. */
    void list(String directory, RepositoryListing.Visitor visitor, Deadline deadline)
            throws IOException, OperationFailed, InterruptedException {
        Path _ = query(
                "repo-ls",
                List.of("--recurse", "--output=json", directory),
                outputFile -> {
                    try (InputStream json = Files.newInputStream(outputFile)) {
                        RepositoryListing.read(json, visitor);
                    }
                    return outputFile;
                },
                deadline);
    }

    @FunctionalInterface
    private interface OutputReader<T> {
        T read(Path output) throws IOException;
    }

    private <T> T query(String name, List<String> more, OutputReader<T> reader, Deadline deadline)
            throws IOException, OperationFailed, InterruptedException {
        // Write the output to a file, because it may be long and a program's captured output is kept only for messages.
        // The name is unique, because any thread may run a query.
        Path outputFile = context.files().state().resolve(OUTPUT_PREFIX + UUID.randomUUID() + ".json");
        List<String> command = new ArrayList<>(
                List.of("/bin/sh", "-c", "umask 077 && exec \"$@\" >\"$0\"", outputFile.toString(), PROGRAM));
        command.addAll(List.of(plan.repoOption(), "--log-level-console=off", "--log-level-stderr=warn"));
        command.addAll(options(name, more));
        try {
            ProgramRun run = execute(name, command, line -> {}, deadline);
            if (run.exitCode() == INVALID_OPTION) {
                // Newer versions write this error to standard output.
                throw invalidOption(name, run.output() + "\n" + RawText.readable(RawText.read(outputFile)));
            }
            require(name, run);
            return reader.read(outputFile);
        } finally {
            Files.deleteIfExists(outputFile);
        }
    }

    private OperationFailed invalidOption(String command, String output) {
        return new OperationFailed(
                output.contains("is not valid for 'repo' option")
                        ? plan.config().orElse("pgBackRest's configuration file") + " does not define "
                                + plan.repoName() + ": expected options such as " + plan.repoName() + "-path"
                        : failure(command, new ProgramRun(INVALID_OPTION, output, false, true)));
    }

    /** Removes the output files of queries that an earlier agent did not finish. */
    public static void removeLeftoverOutput(ServerContext context) throws IOException {
        if (Files.isDirectory(context.files().state())) {
            try (DirectoryStream<Path> files =
                    Files.newDirectoryStream(context.files().state(), OUTPUT_PREFIX + "*.json")) {
                for (Path file : files) {
                    Files.deleteIfExists(file);
                }
            }
        }
    }

    /** Records in the repository that these files of a restored backup are damaged, on the backups that hold them. */
    void markDamaged(StoredBackup restored, Set<String> files, Deadline deadline)
            throws IOException, OperationFailed, InterruptedException {
        Map<String, List<String>> byHolder = new TreeMap<>();
        byHolder.put(restored.label(), new ArrayList<>(files));
        Path _ = query(
                "repo-get",
                List.of(manifestOf(restored)),
                manifest -> {
                    OutputLines.read(manifest, line -> {
                        String file = line.split("=", 2)[0].replaceFirst("^pg_data/", "");
                        Matcher reference = MANIFEST_REFERENCE.matcher(line);
                        if (files.contains(file) && reference.find()) {
                            byHolder.computeIfAbsent(reference.group(1), label -> new ArrayList<>())
                                    .add(file);
                        }
                    });
                    return manifest;
                },
                deadline);
        for (Map.Entry<String, List<String>> holder : byHolder.entrySet()) {
            String names = holder.getValue().stream().limit(MAX_FILES_MARKED).collect(Collectors.joining(","));
            annotate(holder.getKey(), BackupInfo.DAMAGED, names, deadline);
        }
    }

    /** Returns true if the backup has a directory in the place of the signal file that the restore of a standby writes. */
    boolean containsFence(StoredBackup backup, Deadline deadline)
            throws IOException, OperationFailed, InterruptedException {
        return query(
                "repo-get",
                List.of(manifestOf(backup)),
                manifest -> OutputLines.last(manifest, line -> line.startsWith("pg_data/standby.signal="))
                        .isPresent(),
                deadline);
    }

    private String manifestOf(StoredBackup backup) {
        return "backup/" + plan.stanza() + "/" + backup.label() + "/backup.manifest";
    }

    /**
     * Sets an annotation of a backup. The command runs on a repository host if possible, because it cannot use SSH before
     * pgBackRest 2.58, and needs the cipher options where it runs before 2.59.2.
     *
     * @param value empty to remove the annotation. It must not need quotes; see {@link RepositoryHost#command}
     */
    void annotate(String label, String key, String value, Deadline deadline)
            throws IOException, OperationFailed, InterruptedException {
        Optional<RepositoryHost> host = host(deadline).filter(RepositoryHost::acceptsCommands);
        List<String> more = List.of(plan.repoOption(), "--set=" + label, "--annotation=" + key + "=" + value);
        RepositoryLocked.retry(deadline, () -> require("annotate", run(host, "annotate", more, phase -> {}, deadline)));
    }

    /** Creates the stanza for this node's database system in every repository that lacks it. The caller decides whether that is allowed: see {@link StanzaRecord}. */
    public void createStanza(Deadline deadline) throws OperationFailed, InterruptedException {
        List<String> server = server(deadline);
        RepositoryLocked.retry(
                deadline, () -> require("stanza-create", run("stanza-create", server, phase -> {}, deadline)));
    }

    /**
     * Returns true if the stanza belongs to an earlier database system of the cluster, and false if to this node's.
     *
     * @param earlier the unsigned identifiers of the database systems that the cluster had before
     * @throws StanzaMissing if there is no stanza
     * @throws OperationNotStarted if the stanza belongs to another cluster
     */
    boolean needsUpgrade(Set<Long> earlier, Deadline deadline)
            throws IOException, OperationFailed, InterruptedException {
        long present =
                context.programs().controlData(context.files().data(), deadline).systemIdentifier();
        long last = infoOfExistingStanza(deadline).contents().system();
        if (last != present && !earlier.contains(last)) {
            throw new OperationNotStarted(foreignStanzaMessage(last));
        }
        return last != present;
    }

    /** Makes the stanza in every repository accept WAL and backups of this node's database system. */
    void upgradeStanza(Deadline deadline) throws OperationFailed, InterruptedException {
        // The name stanza-upgrade would be misleading in a message after a restore.
        require("could not update the stanza", run("stanza-upgrade", server(deadline), phase -> {}, deadline));
    }

    String foreignStanzaMessage(long system) {
        return "stanza " + plan.stanza() + plan.whereStored()
                + " belongs to another database system (system identifier " + Long.toUnsignedString(system)
                + "). To recover a lost cluster from it, create the cluster again with 'quorate-agent init --adopt' and 'quorate-agent restore', as backup/disaster-recovery.md describes. To keep this cluster's data instead, choose another stanza with 'clusterctl backup setup --stanza NAME'";
    }

    /**
     * Takes a backup and expires nothing, because only the result shows whether the backup is intact.
     *
     * @param type full, diff or incr; pgBackRest takes a full backup if there is none yet
     * @return true if the backup was taken from a standby
     */
    public boolean backUp(String type, Consumer<String> phases, Deadline deadline)
            throws IOException, OperationFailed, InterruptedException {
        Optional<RepositoryHost> host = host(deadline);
        // A repository host finds the primary among the nodes in its own configuration file.
        List<String> more = new ArrayList<>(host.isPresent() ? List.of() : server(deadline));
        // Exclude the fence. A restored copy must not have it, because pgBackRest could not write its own signal files
        // there.
        more.addAll(List.of("--type=" + type, "--start-fast", "--exclude=recovery.signal", "--exclude=standby.signal"));
        more.add("--annotation=" + BackupInfo.CREATOR_ANNOTATION + "="
                + context.settings().node());
        context.cluster()
                .get()
                .map(state -> state.members().values().stream()
                        .filter(Member::isData)
                        .map(Member::postgresAddress)
                        .collect(Collectors.joining(",")))
                .filter(addresses -> !addresses.isEmpty())
                .ifPresent(addresses -> more.add("--annotation=" + BackupInfo.SERVERS + "=" + addresses));
        more.addAll(List.of(plan.repoOption(), "--no-expire-auto"));
        if (plan.isFromStandby()) {
            List<String> standbyOptions = new ArrayList<>(more);
            standbyOptions.add("--backup-standby");
            ProgramRun run = run(host, "backup", standbyOptions, phases, deadline);
            if (run.exitCode() != NO_SERVER) {
                require("backup", run);
                return true;
            }
            phases.accept("pgBackRest could not reach a standby; backing up the primary instead");
            more.add("--no-backup-standby");
        }
        require("backup", run(host, "backup", more, phases, deadline));
        return false;
    }

    /** Returns false if only the repository host can expire backups, or if pgBackRest's configuration file turns that off. */
    boolean isExpiredByAgent(Deadline deadline) throws IOException, InterruptedException {
        Optional<RepositoryHost> host = host(deadline);
        return host.map(RepositoryHost::acceptsCommands).orElse(true)
                && option(host, "backup", "expire-auto", deadline)
                        .filter(Set.of("false", "n")::contains)
                        .isEmpty();
    }

    /** Expires backups with these options, which override pgBackRest's configuration file. {@link Expiry} chooses them. */
    void expire(List<String> retention, Deadline deadline) throws IOException, OperationFailed, InterruptedException {
        // Without --repo, pgBackRest would also expire backups in other repositories, and count damaged ones there.
        List<String> more = new ArrayList<>(List.of(plan.repoOption()));
        more.addAll(retention);
        require("expire", run(host(deadline), "expire", more, phase -> {}, deadline));
    }

    Optional<Retention> configuredRetention(Deadline deadline) throws IOException, InterruptedException {
        boolean isInDays = option(host(deadline), "expire", "repo-retention-full-type", deadline)
                .equals(Optional.of("time"));
        return configuredCount("repo-retention-full", deadline).map(amount -> new Retention(amount, isInDays));
    }

    /** Returns a numeric option of the command {@code expire}; empty if it is not set. */
    Optional<Integer> configuredCount(String name, Deadline deadline) throws IOException, InterruptedException {
        return option(host(deadline), "expire", name, deadline)
                .filter(amount -> amount.matches("[0-9]{1,7}"))
                .map(Integer::valueOf);
    }

    /** Returns whether expiry may remove the WAL between backups that it keeps. The configuration of a TLS host cannot be read. */
    boolean mayWalExpireEarly(Deadline deadline) throws IOException, InterruptedException {
        Optional<RepositoryHost> host = host(deadline);
        return host.filter(each -> !each.acceptsCommands()).isPresent()
                || option(host, "expire", "repo-retention-archive", deadline).isPresent()
                || option(host, "expire", "repo-retention-archive-type", deadline)
                        .filter(type -> !type.equals(StoredBackup.FULL))
                        .isPresent();
    }

    Optional<RepositoryHost> host(Deadline deadline) throws IOException, InterruptedException {
        return RepositoryHost.of(name -> option(Optional.empty(), "info", name, deadline));
    }

    /** Returns a message if the plan names a directory, which pgBackRest would use as a prefix in remote storage. */
    Optional<String> directoryConflict(Deadline deadline) throws IOException, InterruptedException {
        return plan.directory().isEmpty()
                ? Optional.empty()
                : remoteType(deadline).map(type -> conflict("repo1-type=" + type));
    }

    /** Returns the path of the repository; empty if it is pgBackRest's default. */
    Optional<String> repositoryPath(Deadline deadline) throws IOException, InterruptedException {
        return option(Optional.empty(), "info", "repo-path", deadline);
    }

    /** Returns the configured path of the repository if that is a directory on this node or on the repository host. */
    Optional<String> localPath(Deadline deadline) throws IOException, InterruptedException {
        return remoteType(deadline).isPresent() ? Optional.empty() : repositoryPath(deadline);
    }

    private Optional<String> remoteType(Deadline deadline) throws IOException, InterruptedException {
        return option(Optional.empty(), "info", "repo-type", deadline)
                .filter(type -> !type.equals("posix") && !type.equals("cifs"));
    }

    /** Describes that an option of pgBackRest's configuration file contradicts the plan's directory. */
    String conflict(String option) {
        return plan.config().orElse("pgBackRest's configuration file") + " sets " + option
                + ", but backup.repository is " + plan.repository().orElseThrow()
                + ". To use the file's repository, run 'clusterctl backup setup' with --repository ''."
                + " To use the directory, remove that option from the file"
                + (plan.config().isPresent() ? ", or pass --pgbackrest-config ''" : "");
    }

    /** Returns warnings about pgBackRest's version and options that matter for a second repository. */
    public List<String> secondRepositoryWarnings(Deadline deadline)
            throws IOException, OperationFailed, InterruptedException {
        List<String> warnings = new ArrayList<>();
        if (option(Optional.empty(), "archive-push", "archive-async", deadline)
                .filter(Set.of("true", "y")::contains)
                .isEmpty()) {
            warnings.add(
                    "archive-async is off, so any outage of one repository stops WAL archiving and backups to the other:"
                            + " set archive-async=y in pgBackRest's configuration file");
        }
        BackupPlanValidation.asyncArchivingWarning(context, deadline).ifPresent(warnings::add);
        if (externalHost(deadline).isEmpty() && configuredRetention(deadline).isEmpty()) {
            warnings.add("no backup in " + plan.repoName() + " will expire: set " + plan.repoName()
                    + "-retention-full in pgBackRest's configuration file");
        }
        return warnings;
    }

    /** Returns the name of the repository host if the agent cannot start backups there. */
    public Optional<String> externalHost(Deadline deadline) throws IOException, InterruptedException {
        return host(deadline).filter(host -> !host.acceptsCommands()).map(RepositoryHost::name);
    }

    /**
     * Returns the value of an option for the plan's repository; empty if it has its default. pgBackRest's help prints the value after it has
     * merged all configuration files and the environment.
     */
    private Optional<String> option(Optional<RepositoryHost> host, String command, String name, Deadline deadline)
            throws IOException, InterruptedException {
        try {
            List<String> help = command(host, "help", PgBackRestOutput.helpArguments(command, name));
            ProgramRun run = execute("help", help, line -> {}, deadline);
            require("help", run);
            return PgBackRestOutput.optionValue(run.output(), name, plan.repo());
        } catch (OperationFailed e) {
            throw new IOException("could not read pgBackRest's option " + name + ": " + e.getMessage(), e);
        }
    }

    /**
     * Restores a backup.
     *
     * @param directory the target, which must be an empty directory
     */
    void restore(StoredBackup backup, Path directory, List<String> more, Consumer<String> phases, Deadline deadline)
            throws OperationFailed, InterruptedException {
        restoreWithOutput(backup, directory, more, new CopyProgress(phases, System::nanoTime), deadline);
    }

    /** Copies a segment from the archive into the {@code pg_wal} of a restored backup. */
    void fetchWal(Path data, String segment, Deadline deadline) throws OperationFailed, InterruptedException {
        String target = data.resolve(ServerFiles.WAL).resolve(segment).toString();
        require(
                "archive-get " + segment,
                run(
                        "archive-get",
                        List.of(plan.repoOption(), "--pg1-path=" + data, "--no-archive-async", segment, target),
                        phase -> {},
                        deadline));
    }

    /** Restores a backup, and passes each line of pgBackRest's output to the reader. */
    void restoreWithOutput(
            StoredBackup backup, Path directory, List<String> more, Consumer<String> reader, Deadline deadline)
            throws OperationFailed, InterruptedException {
        List<String> all =
                new ArrayList<>(List.of("--pg1-path=" + directory, "--archive-mode=off", "--set=" + backup.label()));
        // Ignore db-include and db-exclude from pgbackrest.conf; they would restore some databases empty.
        all.addAll(List.of(plan.repoOption(), "--reset-db-include", "--reset-db-exclude"));
        if (backup.isDamaged() && refusesPageErrors(deadline)) {
            // The caller knows of the damage, and this backup may be the only copy of the remaining data.
            all.add("--no-checksum-page-error");
        }
        all.addAll(more);
        all.add("--log-level-console=detail");
        // From version 2.56 on, a restore locks its stanza on this host, which would block restores into other
        // directories.
        all.add("--lock-path=" + context.files().state().resolve("pgbackrest-lock-" + directory.getFileName()));
        ProgramRun run = execute("restore", command(Optional.empty(), "restore", all), reader, deadline);
        if (CORRUPT_FILE.contains(run.exitCode())) {
            throw new CorruptBackup(failure("restore", run));
        }
        require("restore", run);
    }

    /** Returns whether a restore fails for a backup with invalid page checksums, as it does from pgBackRest 2.60 on. */
    private boolean refusesPageErrors(Deadline deadline) throws OperationFailed, InterruptedException {
        List<String> help = command(Optional.empty(), "help", List.of("restore", "checksum-page-error"));
        return execute("help", help, line -> {}, deadline).isSuccess();
    }

    private List<String> server(Deadline deadline) throws OperationFailed {
        String database;
        // The database postgres, which is pgBackRest's default, may have been dropped or may refuse connections.
        try (ServerSession session = context.sessions().open(deadline.atMost(CONNECT))) {
            database = session.text("SELECT current_database()");
        } catch (SQLException e) {
            throw new OperationFailed("could not connect to PostgreSQL", e);
        }
        return List.of(
                "--pg1-database=" + database,
                "--pg1-path=" + context.files().data(),
                "--pg1-socket-path=" + context.files().socketDirectory(),
                "--pg1-port=" + context.settings().port(),
                "--pg1-user=" + context.sessions().loginRole());
    }

    private ProgramRun run(String command, List<String> more, Consumer<String> phases, Deadline deadline)
            throws OperationFailed, InterruptedException {
        return run(Optional.empty(), command, more, phases, deadline);
    }

    /**
     * Runs a pgBackRest command and reports its progress.
     *
     * @param host the repository host on which to run the command; empty for this node
     */
    private ProgramRun run(
            Optional<RepositoryHost> host,
            String command,
            List<String> more,
            Consumer<String> phases,
            Deadline deadline)
            throws OperationFailed, InterruptedException {
        List<String> all = new ArrayList<>(more);
        all.add("--log-level-console=detail");
        return execute(command, command(host, command, all), new CopyProgress(phases, System::nanoTime), deadline);
    }

    /**
     * Runs pgBackRest. It seems idle while it waits for a slow repository, so the plan's timeout replaces the caller's
     * limit for the time without progress. A command that copies or removes data keeps a longer limit of the caller.
     *
     * @throws RepositoryTimedOut if the program was killed at that limit
     */
    private ProgramRun execute(String name, List<String> command, Consumer<String> reader, Deadline deadline)
            throws OperationFailed, InterruptedException {
        boolean keepsLimit = LONG_COMMANDS.contains(name) && deadline.length().compareTo(plan.timeout()) > 0;
        Deadline own = deadline.withStallLimit(keepsLimit ? deadline.length() : plan.timeout());
        ProgramRun run = context.programs().runExternal(command, own, reader);
        deadline.noteProgress();
        if (run.isTimedOut()) {
            throw new RepositoryTimedOut(
                    own.isFixed()
                            ? failure(name, run)
                            : "pgbackrest " + name + ": " + RepositoryTimeout.exceeded(own.length()));
        }
        return run;
    }

    private List<String> command(Optional<RepositoryHost> host, String command, List<String> more) {
        List<String> arguments = new ArrayList<>(options(command, more));
        if (host.isPresent()) {
            plan.config().ifPresent(local -> arguments.remove("--config=" + local));
            return host.get().command(arguments);
        }
        arguments.add(0, PROGRAM);
        return arguments;
    }

    private List<String> options(String command, List<String> more) {
        List<String> all = new ArrayList<>(List.of(command));
        all.addAll(plan.locationOptions());
        all.addAll(more);
        return all;
    }

    private static void require(String command, ProgramRun run) throws OperationFailed {
        if (run.exitCode() == LOCKED) {
            throw new RepositoryLocked(failure(command, run));
        }
        if (!run.isSuccess()) {
            throw new OperationFailed(failure(command, run));
        }
    }

    /** Describes a failed run without the progress lines, of which there is one for each file. */
    static String failure(String command, ProgramRun run) {
        String errors = run.output()
                .lines()
                .filter(line -> line.contains("ERROR:") || line.contains("HINT:"))
                .map(line -> line.replaceFirst(".*?(ERROR|HINT): *", "").strip())
                .distinct()
                .collect(Collectors.joining("; "));
        String other = run.output()
                .lines()
                .filter(line -> !line.matches(".* P[0-9]+ +(INFO|DETAIL): .*"))
                .collect(Collectors.joining("\n"));
        String summary = new ProgramRun(run.exitCode(), other, run.isTimedOut(), run.isReadToEnd()).summary();
        return "pgbackrest " + command + ": " + (errors.isEmpty() || run.isTimedOut() ? summary : errors);
    }
}
