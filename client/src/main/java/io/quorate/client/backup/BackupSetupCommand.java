package io.quorate.client.backup;

import io.quorate.client.ClusterClient;
import io.quorate.client.Outcome;
import io.quorate.client.invocation.ExitCode;
import io.quorate.client.invocation.Invocation;
import io.quorate.client.invocation.LossOption;
import io.quorate.client.invocation.Requester;
import io.quorate.client.settings.BackupLocation;
import io.quorate.client.settings.RetainedSettings;
import io.quorate.client.settings.SettingsChange;
import io.quorate.client.settings.SettingsDraft;
import io.quorate.client.settings.SettingsLosses;
import io.quorate.common.status.SourceStatus;
import io.quorate.proto.v1.CheckNodeReply;
import io.quorate.proto.v1.ClusterStatus;
import io.quorate.proto.v1.GetBackupsReply;
import io.quorate.proto.v1.RunBackupRequest;
import io.quorate.proto.v1.SettingsHistory;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/** Enables, configures or disables backups for the whole cluster. */
@Command(
        name = "setup",
        sortOptions = false,
        description = {
            "Enable WAL archiving, scheduled backups and test restores with pgBackRest, which must be installed on each node.",
            "Settings that you do not specify stay unchanged. They appear in 'clusterctl settings' with the prefix backup."
        },
        footer = {
            "  clusterctl backup setup --repository /mnt/backups",
            "  clusterctl backup setup --keep 4 --verify '0 4 * * 6'"
        })
public final class BackupSetupCommand implements Callable<Integer> {
    private static final Duration QUERY_TIMEOUT = Duration.ofSeconds(3);
    private static final Duration LISTING = Duration.ofSeconds(10);

    private final Invocation invocation;

    @Spec
    private CommandSpec spec = CommandSpec.create();

    @Option(
            names = "--repository",
            paramLabel = "DIRECTORY",
            description = {
                "Directory for the backups. It must be shared by all nodes and writable by the PostgreSQL user.",
                "Without a directory, the pgBackRest configuration file on each node defines the repository. An empty value removes an earlier directory."
            })
    private @Nullable String repository;

    @Option(
            names = "--stanza",
            paramLabel = "NAME",
            description = "Name of the pgBackRest stanza. Default: the cluster name.")
    private @Nullable String stanza;

    @Option(
            names = "--pgbackrest-config",
            paramLabel = "FILE",
            description =
                    "pgBackRest configuration file on each node, for S3, SFTP, keys and encryption. Default, or if empty: pgBackRest's default.")
    private @Nullable String config;

    @Option(
            names = "--from-standby",
            paramLabel = "on|off",
            description =
                    "Back up from a standby if pgBackRest can reach one. Its configuration file must list the other nodes. Default: off.")
    private @Nullable String fromStandby;

    @Option(
            names = "--full",
            paramLabel = "CRONTAB",
            description = "Schedule for full backups. Default: '0 1 * * 0' (Sundays at 01:00).")
    private @Nullable String full;

    @Option(
            names = "--incremental",
            paramLabel = "CRONTAB",
            description = "Schedule for incremental backups. Default: '0 1 * * 1-6'.")
    private @Nullable String incremental;

    @Option(
            names = "--verify",
            paramLabel = "CRONTAB",
            description = "Schedule for verifying the newest backup with a test restore. Default: '0 4 * * 0'.")
    private @Nullable String verificationSchedule;

    /** The former name of {@code --verify}. */
    @Option(names = "--proof", paramLabel = "CRONTAB", hidden = true)
    private @Nullable String formerVerifyOption;

    @Option(
            names = "--keep",
            paramLabel = "N",
            description = {
                "Number of full backups to keep. While verifications are scheduled, the last verified backup is kept too.",
                "Default: at least 2, and enough for 7 days, for a new --repository; otherwise the value in the pgBackRest configuration file."
            })
    private @Nullable String keep;

    @Option(
            names = "--repo2-full",
            paramLabel = "CRONTAB",
            description = {
                "Schedule for full backups to a second repository. The pgBackRest configuration file defines it as repo2, with its retention.",
                "--verify applies to both repositories. An empty value ends these backups."
            })
    private @Nullable String repo2Full;

    @Option(
            names = "--create-stanza",
            description = {
                "Create the stanza again after the repository was lost. Check first that the repository is mounted.",
                "A new repository or stanza name does not need this option."
            })
    private boolean createsStanza;

    @Option(
            names = "--take-over",
            description =
                    "After the promotion of a standby cluster, continue in the stanza of its former source, which must not write there again. After a restore without this option, let old backups and dumps expire.")
    private boolean takesOver;

    @Option(names = "--off", description = "Disable backups. The repository and the WAL archive are left unchanged.")
    private boolean isOff;

    @Mixin
    private final SettingsChange.Options options = new SettingsChange.Options();

    @Mixin
    private final LossOption loss = new LossOption();

    public BackupSetupCommand(Invocation invocation) {
        this.invocation = invocation;
    }

    @Override
    public Integer call() {
        if (isOff && createsStanza) {
            throw new ParameterException(spec.commandLine(), "--create-stanza cannot be combined with --off");
        }
        if (verificationSchedule != null && formerVerifyOption != null) {
            throw new ParameterException(
                    spec.commandLine(), "--proof is the former name of --verify: specify only --verify");
        }
        try (ClusterClient client = invocation.connect()) {
            Outcome<ClusterStatus> status = invocation.statusBeforeChange(client, QUERY_TIMEOUT);
            return invocation.report(status, known -> setUp(client, known)).number();
        }
    }

    private ExitCode setUp(ClusterClient client, ClusterStatus status) {
        boolean isApplied = !isOff && !options.isDryRun();
        if (createsStanza && status.getPrimary().isEmpty()) {
            invocation.progress("clusterctl: refused: "
                    + SourceStatus.whyNoPrimary(status, "there is no primary that could create the stanza"));
            return ExitCode.REFUSED;
        }
        ExitCode result = change(client, status);
        if (result == ExitCode.OK && isApplied && createsStanza) {
            result = createStanza(client, status);
        }
        if (result == ExitCode.OK && isApplied) {
            report(client, status);
            printNextCommand(client, status);
        }
        return result;
    }

    /** Prints what the operator should know about the repository after backups have been set up. */
    public void report(ClusterClient client, ClusterStatus status) {
        if (!status.getPrimary().isEmpty()) {
            for (int repo : hasRepo2(client) ? List.of(1, 2) : List.of(1)) {
                client.backups()
                        .list(status, Set.of(status.getPrimary()), repo, invocation.timeout(LISTING))
                        .values()
                        .forEach(answer -> reportRepository(repo, answer));
            }
        }
        if (SourceStatus.isFollowing(status)) {
            invocation.progress("clusterctl: WAL archiving and backups begin when this standby cluster is promoted");
        }
    }

    private boolean hasRepo2(ClusterClient client) {
        Outcome<SettingsHistory> answer = client.settings(invocation.timeout(LISTING));
        answer.obstacle()
                .ifPresent(why -> invocation.progress("clusterctl: warning: could not read the new settings: " + why));
        return answer instanceof Outcome.Done<SettingsHistory> done
                && SettingsDraft.of(RetainedSettings.of(done.value()).last())
                        .parameters()
                        .containsKey(BackupSettings.REPO2_FULL);
    }

    private void printNextCommand(ClusterClient client, ClusterStatus status) {
        if ("".equals(repo2Full)) {
            invocation.progress(
                    "clusterctl: WAL is still archived to repo2 while pgBackRest's configuration file defines it."
                            + " Next, remove the repo2 options from that file on every data node");
            return;
        }
        if (SourceStatus.isFollowing(status)) {
            return;
        }
        boolean needsRestart = client.check(status, invocation.timeout(QUERY_TIMEOUT)).values().stream()
                .anyMatch(node -> node.outcome() instanceof Outcome.Done<CheckNodeReply> done
                        && done.value().getServer().getPendingRestartsList().stream()
                                .anyMatch(pending -> pending.getParameter().equals(BackupLocation.ARCHIVE_MODE)));
        invocation.progress("clusterctl: next, "
                + (needsRestart ? "run 'clusterctl restart --pending' to turn on archive_mode. Then " : "")
                + "test a restore with 'clusterctl backup verify"
                + (repo2Full == null ? "" : "' and 'clusterctl backup verify --repo 2") + "'");
    }

    private ExitCode createStanza(ClusterClient client, ClusterStatus status) {
        RunBackupRequest request = RunBackupRequest.newBuilder()
                .setCreateStanza(true)
                .setOnlyIfDue(true)
                .setRequestedBy(Requester.name())
                .build();
        return invocation.report(
                client.backups()
                        .run(
                                status,
                                status.getPrimary(),
                                request,
                                progress -> {
                                    if (!progress.getFinished()) {
                                        invocation.progress(status.getPrimary() + " " + progress.getPhase());
                                    }
                                },
                                invocation.timeout(SettingsChange.REPOSITORY_WAIT)),
                end -> ExitCode.OK);
    }

    /**
     * Prints warnings about the repository. The settings have already been changed at this point, so an unavailable
     * repository is not a failure.
     */
    private void reportRepository(int repo, Outcome<GetBackupsReply> answer) {
        String name = repo == 1 ? "the repository" : "repo" + repo;
        if (answer instanceof Outcome.Unknown) {
            invocation.progress("clusterctl: the primary has not listed " + name + " yet; to wait for that, run"
                    + " 'clusterctl backup list" + (repo == 1 ? "" : " --repo " + repo) + "'");
            return;
        }
        answer.obstacle()
                .ifPresent(why -> invocation.progress("clusterctl: warning: could not read " + name + ": " + why));
        if (answer instanceof Outcome.Done<GetBackupsReply> done) {
            done.value().getWarningsList().forEach(warning -> invocation.progress("clusterctl: warning: " + warning));
        }
        if (answer instanceof Outcome.Done<GetBackupsReply> done
                && !done.value().getExternalHost().isEmpty()) {
            invocation.progress("clusterctl: Quorate cannot start backups on repository host "
                    + done.value().getExternalHost()
                    + ", because pgBackRest's TLS server accepts no commands. Schedule 'pgbackrest backup' on that host"
                    + " for the times of "
                    + (repo == 1 ? "--full and --incremental, with" : "--repo2-full, with --repo=2")
                    + " --exclude=recovery.signal --exclude=standby.signal,"
                    + " and configure retention there. Quorate monitors, verifies and restores those backups.");
        }
    }

    private ExitCode change(ClusterClient client, ClusterStatus status) {
        Map<String, String> changes = new TreeMap<>();
        putIfGiven(changes, BackupSettings.REPOSITORY, repository);
        putIfGiven(changes, BackupSettings.STANZA, stanza);
        putIfGiven(changes, BackupSettings.CONFIG, config);
        putIfGiven(changes, BackupSettings.FROM_STANDBY, fromStandby);
        putIfGiven(changes, BackupSettings.FULL, full);
        putIfGiven(changes, BackupSettings.INCREMENTAL, incremental);
        putIfGiven(
                changes,
                BackupSettings.VERIFICATION,
                verificationSchedule != null ? verificationSchedule : formerVerifyOption);
        putIfGiven(changes, BackupSettings.KEEP, keep);
        putIfGiven(changes, BackupSettings.REPO2_FULL, repo2Full);
        putIfGiven(changes, BackupSettings.TAKE_OVER, takesOver ? "" : null);
        return new SettingsChange(invocation, spec.commandLine(), options, loss, SettingsLosses::ofArchive)
                .run(client, kept -> {
                    BackupSettings settings = BackupSettings.of(kept.last());
                    return isOff ? settings.off() : enabled(settings, changes, status);
                });
    }

    private SettingsDraft enabled(BackupSettings before, Map<String, String> changes, ClusterStatus status) {
        SettingsDraft changed = before.with(changes, status.getCluster());
        // In a standby cluster, the restore command reads the archive of the source.
        boolean isFollowing = SourceStatus.isFollowing(status);
        SettingsDraft after = isFollowing ? changed : before.withoutStaleRestoreCommand(changed);
        String name = BackupSettings.RESTORE_COMMAND;
        if (new BackupSettings(after).hasOwnRestoreCommand()) {
            invocation.progress("clusterctl: standbys fetch WAL with " + name
                    + "; to use the repository instead, run 'clusterctl settings set --reset " + name + "'"
                    + (isFollowing ? " after the promotion" : ""));
        } else if (before.hasOwnRestoreCommand()) {
            invocation.progress(
                    "clusterctl: this change resets " + name + ", so that standbys fetch WAL from the repository");
        }
        return after;
    }

    static void putIfGiven(Map<String, String> changes, String name, @Nullable String value) {
        if (value != null) {
            changes.put(name, value);
        }
    }
}
