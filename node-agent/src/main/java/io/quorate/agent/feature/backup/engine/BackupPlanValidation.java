package io.quorate.agent.feature.backup.engine;

import io.quorate.agent.os.ProgramRun;
import io.quorate.agent.postgres.backup.BackupPlan;
import io.quorate.agent.postgres.config.RepositoryTimeout;
import io.quorate.agent.postgres.config.ServerContext;
import io.quorate.agent.postgres.datadir.DataDirectoryProbe;
import io.quorate.agent.postgres.datadir.Deadline;
import io.quorate.agent.postgres.datadir.OperationFailed;
import io.quorate.agent.postgres.format.MajorVersions;
import io.quorate.common.host.FailureText;
import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.Member;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Validates a backup plan on this host, before anything relies on it. */
public final class BackupPlanValidation {
    private static final Pattern VERSION = Pattern.compile("pgBackRest ([0-9]{1,4}(\\.[0-9]{1,4}){1,2})");
    private static final String ARCHIVE_COMMAND = "archive_command";
    private static final String WITH_SFTP = "2.46";
    private static final String ASYNC_FIXED = "2.60.2";

    private final ServerContext context;
    private final BackupPlan plan;

    public BackupPlanValidation(ServerContext context, BackupPlan plan) {
        this.context = context;
        this.plan = plan;
    }

    /**
     * Returns the problem with the plan, including a hint, or empty if this host can take and restore backups with it.
     */
    public Optional<String> obstacle(Deadline deadline) throws InterruptedException {
        return obstacle(Map.of(), deadline);
    }

    /** Works like {@link #obstacle(Deadline)} for a plan that is to replace that of the given cluster-wide parameters. */
    public Optional<String> obstacle(Map<String, String> before, Deadline deadline) throws InterruptedException {
        Optional<String> programProblem = programProblem(deadline);
        if (programProblem.isPresent()) {
            return programProblem;
        }
        try {
            new PgBackRest(context, plan).requireReachable(RepositoryTimeout.forFirstRequest(plan.timeout()));
            Optional<String> overridden = overriddenRepository(before, deadline);
            Optional<String> directoryProblem = overridden.isPresent() ? overridden : directoryProblem(deadline);
            return directoryProblem.isPresent() ? directoryProblem : stanzaProblem(deadline);
        } catch (IOException | OperationFailed e) {
            String message = FailureText.of(e);
            return Optional.of(
                    message.contains("sftp") && message.contains("not allowed")
                            ? "an SFTP repository needs pgBackRest " + WITH_SFTP + " or later (" + message + ")"
                            : message);
        }
    }

    private Optional<String> directoryProblem(Deadline deadline)
            throws IOException, OperationFailed, InterruptedException {
        PgBackRest tool = new PgBackRest(context, plan);
        if (tool.host(deadline).isPresent()) {
            return Optional.empty();
        }
        if (plan.directory().isEmpty()) {
            Optional<String> path = plan.repo() == 1 ? Optional.empty() : tool.localPath(deadline);
            return path.isPresent() ? unwritable(context, path.get(), deadline) : Optional.empty();
        }
        Optional<String> conflict = tool.directoryConflict(deadline);
        if (conflict.isPresent()) {
            // Earlier versions have created stanzas under such a prefix, and those remain usable.
            return tool.info(deadline).hasStanza() ? Optional.empty() : conflict;
        }
        return unwritable(context, plan.repository().get(), deadline);
    }

    /**
     * Returns a problem if the change names a configuration file that defines a repository, but the directory of the
     * previous plan would silently override that.
     *
     * @param before the cluster-wide parameters that are in effect
     */
    private Optional<String> overriddenRepository(Map<String, String> before, Deadline deadline)
            throws IOException, OperationFailed, InterruptedException {
        boolean isDirectoryInherited = plan.directory().isPresent()
                && plan.config().isPresent()
                && validPlan(before)
                        .filter(previous -> previous.repository().equals(plan.repository())
                                && !previous.config().equals(plan.config()))
                        .isPresent();
        if (!isDirectoryInherited) {
            return Optional.empty();
        }
        PgBackRest tool = new PgBackRest(context, plan);
        Optional<RepositoryHost> host = tool.host(deadline);
        if (host.isPresent() && !tool.info(deadline).hasStanza()) {
            return Optional.of(tool.conflict("repo1-host=" + host.get().name()));
        }
        return new PgBackRest(context, plan.withoutDirectory())
                .repositoryPath(deadline)
                .filter(path -> !Path.of(path).equals(Path.of(plan.repository().orElseThrow())))
                .map(path -> tool.conflict("repo1-path=" + path));
    }

    /**
     * Returns a problem if the stanza may belong to the cluster's present or former source. pgBackRest cannot detect that,
     * because both have the same system identifier.
     */
    public Optional<String> sourceConflict(Map<String, String> wanted, Deadline deadline)
            throws IOException, OperationFailed, InterruptedException {
        ClusterState state = context.cluster().get().orElse(ClusterState.EMPTY);
        boolean isPromoted = !state.isFollowing() && !state.isDemoting();
        if (state.standby().isEmpty() || (isPromoted && plan.isTakenOver(wanted))) {
            return Optional.empty();
        }
        BackupInfo info = new PgBackRest(context, plan).info(deadline);
        boolean isOwn =
                state.members().values().stream().map(Member::postgresAddress).anyMatch(info.servers()::contains);
        boolean isNamedAsSource = BackupPlan.ofSource(
                        state.standby().orElseThrow().source(), wanted)
                .filter(plan::mayShareStanzaWith)
                .isPresent();
        return isNamedAsSource || (info.hasStanza() && !isOwn)
                ? Optional.of("stanza \"" + plan.stanza()
                        + "\" may belong to the source of this cluster: choose another name with --stanza, or "
                        + (isPromoted ? "" : "promote the cluster and ")
                        + "run 'clusterctl backup setup --take-over' once the source no longer writes there")
                : Optional.empty();
    }

    private static Optional<BackupPlan> validPlan(Map<String, String> parameters) {
        return BackupPlan.errors(parameters).isEmpty() ? BackupPlan.of(parameters) : Optional.empty();
    }

    /**
     * Allows this node to create the stanza if the change of the parameters introduces a new one. A stanza that only
     * seems new, because the same repository is named differently while it is not mounted, gets no permission.
     *
     * @param before the cluster-wide parameters that are in effect
     * @param wanted the parameters of this plan
     */
    public void permitNewStanza(Map<String, String> before, Map<String, String> wanted, Deadline deadline)
            throws IOException, OperationFailed, InterruptedException {
        StanzaRecord stanza = new StanzaRecord(context, plan);
        if (new PgBackRest(context, plan).info(deadline).hasStanza()) {
            stanza.noteExisting(Optional.empty(), Instant.now());
            return;
        }
        Optional<BackupPlan> previous = validPlan(before).flatMap(all -> all.ifEnabled(plan.repo()));
        // "backup setup --off" leaves archive_command in place.
        boolean isResumed = plan.repo() == 1
                && previous.isEmpty()
                && before.containsKey(ARCHIVE_COMMAND)
                && Objects.equals(before.get(ARCHIVE_COMMAND), wanted.get(ARCHIVE_COMMAND));
        if (!isResumed && (previous.isEmpty() || differsFrom(previous.get(), deadline))) {
            stanza.permitCreation(Instant.now());
        }
    }

    /**
     * Returns true if this plan, whose stanza does not exist, cannot refer to an existing stanza of the previous plan.
     */
    private boolean differsFrom(BackupPlan previous, Deadline deadline) throws IOException, InterruptedException {
        if (!plan.mayShareStanzaWith(previous) || new StanzaRecord(context, previous).mayCreate(Instant.now())) {
            return true;
        }
        try {
            PgBackRest tool = new PgBackRest(context, previous);
            tool.requireReachable();
            return tool.info(deadline).hasStanza();
        } catch (IOException | OperationFailed unreadable) {
            // Without the permission the primary raises an alarm that names the explicit command.
            return false;
        }
    }

    /** Returns a problem if pgBackRest is not installed, or does not support this node's PostgreSQL major version. */
    public Optional<String> programProblem(Deadline deadline) throws InterruptedException {
        return programProblem(
                context, DataDirectoryProbe.majorVersion(context.files().data()).orElse(0), deadline);
    }

    /** Returns a problem if pgBackRest is not installed, or does not support the given PostgreSQL major version. */
    public static Optional<String> programProblem(ServerContext context, int postgresVersion, Deadline deadline)
            throws InterruptedException {
        String missing =
                "pgBackRest is not installed (Debian, Ubuntu: apt install pgbackrest; RPM: dnf install pgbackrest)";
        try {
            ProgramRun run = printVersion(context, deadline);
            Matcher version = VERSION.matcher(run.output());
            return version.find()
                    ? tooOld(version.group(1), postgresVersion)
                    : Optional.of(missing + ": pgbackrest version " + run.summary());
        } catch (OperationFailed notStarted) {
            return Optional.of(missing);
        }
    }

    private static ProgramRun printVersion(ServerContext context, Deadline deadline)
            throws OperationFailed, InterruptedException {
        return context.programs().runExternal(List.of(PgBackRest.PROGRAM, "version"), deadline, line -> {});
    }

    /** Returns a warning if the installed pgBackRest ends an asynchronous archiving run at the first error of any repository. */
    static Optional<String> asyncArchivingWarning(ServerContext context, Deadline deadline)
            throws OperationFailed, InterruptedException {
        Matcher version = VERSION.matcher(printVersion(context, deadline).output());
        return version.find() ? asyncArchivingWarning(version.group(1)) : Optional.empty();
    }

    static Optional<String> asyncArchivingWarning(String installed) {
        return isAtLeast(installed, "2.59") && !isAtLeast(installed, ASYNC_FIXED)
                ? Optional.of("with pgBackRest " + installed + ", any outage of one repository stops WAL archiving and"
                        + " backups to the other, even with archive-async: install version " + ASYNC_FIXED
                        + " or later on every data node")
                : Optional.empty();
    }

    private static boolean isAtLeast(String version, String other) {
        return Arrays.compare(numbers(version), numbers(other)) >= 0;
    }

    static Optional<String> tooOld(String installed, int majorVersion) {
        String needed = MajorVersions.minimumPgBackRest(majorVersion);
        return isAtLeast(installed, needed)
                ? Optional.empty()
                : Optional.of("pgBackRest " + installed + " is installed, but "
                        + (needed.equals(MajorVersions.OLDEST_PGBACKREST) ? "Quorate" : "PostgreSQL " + majorVersion)
                        + " needs " + needed
                        + " or later: install it from the PostgreSQL project's package repository (PGDG)");
    }

    private static int[] numbers(String version) {
        return Arrays.stream(version.split("\\.", -1))
                .mapToInt(Integer::parseInt)
                .toArray();
    }

    /**
     * Returns a problem if the directory is not writable. A missing directory is not created, because its volume may
     * not be mounted.
     */
    public static Optional<String> unwritable(ServerContext context, String directory, Deadline deadline)
            throws OperationFailed, InterruptedException {
        List<String> command = List.of("/bin/sh", "-c", "test -d \"$0\" && test -w \"$0\"", directory);
        return context.programs().runExternal(command, deadline, line -> {}).isSuccess()
                ? Optional.empty()
                : Optional.of(directory
                        + " is not a directory that the PostgreSQL user can write to on this node; mount or create it");
    }

    private Optional<String> stanzaProblem(Deadline deadline)
            throws IOException, OperationFailed, InterruptedException {
        PgBackRest tool = new PgBackRest(context, plan);
        List<Long> systems = tool.info(deadline).systems();
        Optional<Long> own = DataDirectoryProbe.systemIdentifier(context.files());
        // The second repository may have been out of use during a major upgrade or a restore.
        boolean isOfEarlierData = plan.repo() != 1
                && context.cluster().get().orElse(ClusterState.EMPTY).replacements().stream()
                        .anyMatch(replacement -> systems.contains(replacement.before()));
        return systems.isEmpty() || own.isEmpty() || systems.contains(own.get()) || isOfEarlierData
                ? Optional.empty()
                : Optional.of(tool.foreignStanzaMessage(systems.getLast()));
    }
}
