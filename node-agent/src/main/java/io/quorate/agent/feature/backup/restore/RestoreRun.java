package io.quorate.agent.feature.backup.restore;

import io.quorate.agent.feature.backup.engine.PgBackRest;
import io.quorate.agent.feature.backup.engine.RestoredData;
import io.quorate.agent.feature.backup.model.RecoveryPlan;
import io.quorate.agent.feature.backup.model.RecoveryTarget;
import io.quorate.agent.feature.backup.model.RestorePoint;
import io.quorate.agent.feature.upgrade.check.UpgradeCheck;
import io.quorate.agent.feature.upgrade.check.UserFileCopier;
import io.quorate.agent.feature.upgrade.model.Findings;
import io.quorate.agent.postgres.backup.StoredBackup;
import io.quorate.agent.postgres.config.ServerContext;
import io.quorate.agent.postgres.datadir.DataDirectoryProbe;
import io.quorate.agent.postgres.datadir.Deadline;
import io.quorate.agent.postgres.datadir.OperationFailed;
import io.quorate.agent.postgres.datadir.ServerFiles;
import io.quorate.agent.postgres.datadir.Staging;
import io.quorate.agent.postgres.rejoin.DiskSpaceCheck;
import io.quorate.agent.postgres.rejoin.RetainedDirectories;
import io.quorate.agent.postgres.rejoin.WalDescriptions;
import io.quorate.agent.postgres.session.ServerSession;
import io.quorate.agent.postgres.staging.ReplacementDirectories;
import io.quorate.agent.postgres.wal.TimelineHistory;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.time.OffsetDateTime;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;

/** Performs the steps of a restore on the primary: plans it and copies the backup while the server runs, and recovers it while it is down. */
public final class RestoreRun {
    private static final Duration QUERIES = Duration.ofSeconds(30);
    private static final String AT_WRAPAROUND_LIMIT = "54000";

    private final ServerContext context;
    private final RestorePoint point;
    private final ReplacementDirectories places;
    private final ServerFiles old;
    private final ServerFiles fresh;
    private final RestoredData restored;

    /** The cluster's system identifier if there is no primary. The data directory may then be damaged or missing. */
    private final Optional<Long> withoutPrimary;

    public RestoreRun(ServerContext context, RestorePoint point) {
        this(context, point, Staging.RESTORE.incoming(context.files()), Optional.empty());
    }

    /** Creates a restore into the given directory that neither needs a server nor changes the data directory. The caller removes the copy after a failure. */
    public static RestoreRun withoutPrimary(
            ServerContext context, RestorePoint point, Path directory, long clusterSystem) {
        return new RestoreRun(context, point, directory, Optional.of(clusterSystem));
    }

    private RestoreRun(ServerContext context, RestorePoint point, Path directory, Optional<Long> withoutPrimary) {
        this.withoutPrimary = withoutPrimary;
        this.context = context;
        this.point = point;
        this.places = new ReplacementDirectories(context, Staging.RESTORE);
        this.old = at(Staging.RESTORE.outgoing(context.files()));
        this.fresh = at(directory);
        this.restored = new RestoredData(context, point, fresh.data());
    }

    private ServerFiles at(Path data) {
        return new ServerFiles(data, context.files().state());
    }

    /** Chooses the backup and the timeline, and copies the backup unless this is a dry run. */
    public Findings prepare(boolean isDryRun, Consumer<String> phases, Deadline deadline)
            throws IOException, SQLException, OperationFailed, InterruptedException {
        List<String> subscriptions = List.of();
        if (withoutPrimary.isEmpty()) {
            ReplacementDirectories.clear(context);
            subscriptions = prepareServer(deadline);
        }
        List<Long> retained = new ArrayList<>(withoutPrimary.stream().toList());
        for (Path data : new RetainedDirectories(context.files()).moved()) {
            DataDirectoryProbe.systemIdentifier(at(data)).ifPresent(retained::add);
        }
        RecoveryPlan plan = withoutPrimary.isPresent()
                ? restored.plan(Optional.empty(), this::remainingWal, retained, phases, deadline)
                : restored.plan(system -> dataOf(system, context.files()), retained, phases, deadline);
        StoredBackup source = plan.backup();
        DiskSpaceCheck space = new DiskSpaceCheck();
        space.add(fresh.data(), source.databaseBytes());
        space.add(context.settings().reserved());
        Optional<String> shortage = space.shortage();
        if (shortage.isPresent()) {
            return Findings.of(List.of(
                    "not enough disk space for the restored data in addition to the current data: " + shortage.get()));
        }
        Optional<Path> copy = new RetainedDirectories(context.files()).copyOf(source.system());
        List<String> obstacles = copy.isPresent() ? versionObstacles(copy.get(), deadline) : List.of();
        if (!obstacles.isEmpty()) {
            return Findings.of(obstacles);
        }
        phases.accept("starting from backup " + source.label() + " (" + WalDescriptions.size(source.databaseBytes())
                + "), which ended at " + source.end()
                + plan.lineage()
                        .map(lineage -> ", and following timeline " + lineage.timeline())
                        .orElse(""));
        phases.accept(expectedLoss(plan));
        if (!keepsEverything(plan)) {
            plan = plan.withWarnings(subscriptions);
        }
        // Earlier client versions print only the phases before they ask for confirmation.
        plan.warnings().forEach(warning -> phases.accept("warning: " + warning));
        obstacles = isDryRun ? List.of() : fetch(source, phases, deadline);
        return obstacles.isEmpty() ? Findings.of(plan) : Findings.of(obstacles);
    }

    /**
     * Checks that the major version of this data starts with the current configuration. Otherwise no primary would be
     * left to undo the restore.
     */
    private List<String> versionObstacles(Path data, Deadline deadline)
            throws IOException, OperationFailed, InterruptedException {
        Optional<Integer> version = DataDirectoryProbe.majorVersion(data);
        if (withoutPrimary.isPresent()) {
            // There is no primary to lose, and no data directory with which to validate the settings.
            return List.of();
        }
        return version.isEmpty()
                ? List.of()
                : UpgradeCheck.versionObstacles(
                        context, version.get(), context.files().data(), deadline);
    }

    /** Ensures that recovery can find the target in the WAL, and returns a warning for each subscription. */
    private List<String> prepareServer(Deadline deadline) throws SQLException {
        try (ServerSession session = context.sessions().open(deadline.atMost(QUERIES))) {
            if (point.time().isPresent()) {
                commitAfterTarget(session);
            } else if (!point.isLatest() && !(point.target() instanceof RecoveryTarget.BackupEnd)) {
                // A restore point or an asynchronous commit may still be in the WAL buffers.
                var _ = session.text("SELECT pg_switch_wal()");
            }
            return session.rows("SELECT DISTINCT quote_ident(subname) FROM pg_subscription ORDER BY 1").stream()
                    .map(row -> "the publisher of subscription " + row.get(0).orElseThrow()
                            + " will not resend the changes that followed the target; after the restore, drop the"
                            + " subscription, truncate its tables and create it again")
                    .toList();
        }
    }

    /**
     * Commits a transaction, because recovery recognizes its target time by a later commit. A server at the wraparound
     * limit must rely on its existing commits.
     */
    private static void commitAfterTarget(ServerSession session) throws SQLException {
        try {
            var _ = session.text("SELECT txid_current()");
        } catch (SQLException e) {
            if (!AT_WRAPAROUND_LIMIT.equals(e.getSQLState())) {
                throw e;
            }
        }
    }

    private boolean keepsEverything(RecoveryPlan plan) throws IOException {
        return point.isLatest()
                && withoutPrimary.isEmpty()
                && DataDirectoryProbe.systemIdentifier(context.files())
                        .equals(Optional.of(plan.backup().system()))
                && point.timeline()
                        .map(context.history()
                                .newest()
                                .orElseGet(TimelineHistory::first)
                                .timeline()::equals)
                        .orElse(true);
    }

    private String expectedLoss(RecoveryPlan plan) throws IOException {
        if (keepsEverything(plan)) {
            return "no transaction in this node's WAL will be lost";
        }
        if (withoutPrimary.isPresent() && point.isLatest()) {
            return "transactions that are not in the archive"
                    + (remainingWal(plan.backup().system()).isPresent() ? " or in this node's WAL" : "")
                    + " will be lost";
        }
        String more = withoutPrimary.isPresent()
                ? ""
                : ", as will those committed until the backup has been copied; stop the clients now if that matters";
        if (point.isLatest() || plan.stop().isPresent()) {
            return "transactions committed after " + point + " will be lost" + more;
        }
        Instant since =
                point.time().map(OffsetDateTime::toInstant).orElse(plan.backup().end());
        Duration span = Duration.between(since, Instant.now());
        return "transactions committed after " + since + " (the last "
                + (span.toMinutes() < 2 ? span.toSeconds() + " s" : span.toMinutes() + " min") + " so far) will be lost"
                + more;
    }

    /** Copies the backup, and returns the problems that only the copy reveals. The copy is removed if there are any. */
    private List<String> fetch(StoredBackup source, Consumer<String> phases, Deadline deadline)
            throws IOException, OperationFailed, InterruptedException {
        boolean isUsable = false;
        try {
            List<String> tablespaceArguments = new RestoreLayout(context)
                    .arguments(new PgBackRest(context, point.plan()).tablespaces(source, deadline));
            restored.fetch(source, tablespaceArguments, phases, deadline);
            List<String> obstacles = versionObstacles(fresh.data(), deadline);
            isUsable = obstacles.isEmpty();
            return obstacles;
        } finally {
            if (!isUsable && withoutPrimary.isEmpty()) {
                places.discardNew();
            }
        }
    }

    /**
     * Recovers the copy. It gets the current configuration, because that of the backup may be older than what the
     * cluster relies on.
     */
    public RestoredData.Recovered recover(RecoveryPlan plan, Deadline deadline)
            throws IOException, OperationFailed, InterruptedException {
        if (withoutPrimary.isPresent()) {
            // The configuration files in the data directory may be damaged too, so the copy keeps those of the backup.
            RestoredData.Recovered recovered = restored.recoverWithoutPrimary(
                    plan,
                    remainingWal(plan.backup().system()),
                    new RetainedDirectories(context.files()).haveTablespaces(),
                    deadline);
            new RestoreLayout(context).moveWal(context.files(), fresh);
            return recovered;
        }
        places.begin(DataDirectoryProbe.majorVersion(fresh.data()));
        places.moveOld();
        RestoredData.Recovered recovered = restored.recoverAsNew(
                plan,
                dataOf(plan.backup().system(), old),
                old,
                new RetainedDirectories(context.files()).haveTablespaces(),
                deadline);
        new RestoreLayout(context).moveWal(old, fresh);
        new UserFileCopier(context.writer()).copy(old.data(), fresh.data());
        return recovered;
    }

    /** Returns the data of a database system: either the current data, or data that an earlier restore has retained. */
    private Optional<ServerFiles> dataOf(long system, ServerFiles present) throws IOException {
        return DataDirectoryProbe.systemIdentifier(present).equals(Optional.of(system))
                ? Optional.of(present)
                : new RetainedDirectories(context.files()).replaced(system).map(this::at);
    }

    /**
     * Returns the data whose WAL may continue the archive, although it cannot be started. A data directory without the
     * fence may have been written to outside the cluster. One without pg_control is assumed to be the cluster's.
     */
    private Optional<ServerFiles> remainingWal(long system) throws IOException {
        ServerFiles present = context.files();
        boolean isOfSystem = DataDirectoryProbe.systemIdentifier(present)
                .or(() -> withoutPrimary)
                .equals(Optional.of(system));
        return isOfSystem && Files.isDirectory(present.wal()) && context.fence().isMarked()
                ? Optional.of(present)
                : new RetainedDirectories(context.files()).replaced(system).map(this::at);
    }
}
