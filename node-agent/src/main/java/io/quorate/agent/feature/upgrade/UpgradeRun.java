package io.quorate.agent.feature.upgrade;

import io.quorate.agent.core.fencing.StandingFence;
import io.quorate.agent.feature.upgrade.check.UpgradeCheck;
import io.quorate.agent.feature.upgrade.check.UserFileCopier;
import io.quorate.agent.feature.upgrade.model.Findings;
import io.quorate.agent.feature.upgrade.model.Replacement;
import io.quorate.agent.os.ProgramRun;
import io.quorate.agent.postgres.config.ServerContext;
import io.quorate.agent.postgres.datadir.DataDirectoryProbe;
import io.quorate.agent.postgres.datadir.Deadline;
import io.quorate.agent.postgres.datadir.OperationFailed;
import io.quorate.agent.postgres.datadir.PostgresPrograms;
import io.quorate.agent.postgres.datadir.ServerFiles;
import io.quorate.agent.postgres.datadir.Staging;
import io.quorate.agent.postgres.format.ControlData;
import io.quorate.agent.postgres.format.MajorVersions;
import io.quorate.agent.postgres.session.ServerSession;
import io.quorate.agent.postgres.slots.SlotFiles;
import io.quorate.agent.postgres.staging.ReplacementDirectories;
import io.quorate.agent.postgres.staging.UpgradeServerConfig;
import io.quorate.agent.postgres.standbyupgrade.StandbyImage;
import io.quorate.consensus.model.Lsn;
import java.io.IOException;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;

/** Creates the data for another major version next to the current data, using pg_upgrade. */
public final class UpgradeRun extends ReplacementRun {
    private static final Duration CONNECT = Duration.ofSeconds(5);
    private static final int MOST_JOBS = 8;

    private final Replacement.Upgrade order;
    private final ServerFiles old;

    public UpgradeRun(ServerContext context, Replacement.Upgrade order) {
        super(context, Staging.UPGRADE);
        this.order = order;
        this.old = new ServerFiles(
                Staging.UPGRADE.outgoing(context.files()), context.files().state());
    }

    @Override
    Findings check(Deadline deadline) throws IOException, SQLException, OperationFailed, InterruptedException {
        return new UpgradeCheck(context).ofUpgrade(order, deadline);
    }

    @Override
    Findings prepare(Findings checked, boolean isDryRun, Consumer<String> phases, Deadline deadline)
            throws IOException, SQLException, OperationFailed, InterruptedException {
        return new Findings(prepare(deadline), checked.warnings(), Optional.empty());
    }

    /**
     * Prepares the upgrade and runs {@code pg_upgrade --check} while the primary is running. Returns pg_upgrade's
     * errors, or an empty list if the upgrade can begin.
     */
    public List<String> prepare(Deadline deadline)
            throws IOException, SQLException, OperationFailed, InterruptedException {
        ReplacementDirectories.clear(context);
        PostgresPrograms later = context.programs().forMajorVersion(order.majorVersion(), deadline);
        try (ServerSession session = context.sessions().open(deadline.atMost(CONNECT))) {
            new EmptySystem(context, order.majorVersion()).create(session, deadline);
            new UpgradeServerConfig(context).write(session, order.majorVersion());
        }
        List<String> arguments = arguments(context.files().data(), deadline);
        arguments.add("--check");
        ProgramRun run = later.runIn(fresh, "pg_upgrade", arguments, deadline);
        if (!run.isSuccess()
                && !run.isTimedOut()
                && !context.sessions().loginRole().equals(context.settings().superuser())) {
            run = runWithReservedSuperuser(later, arguments, deadline);
        }
        return PgUpgradeErrors.of(run, fresh);
    }

    /**
     * Runs pg_upgrade while Quorate's rule for the superuser precedes the user's {@code local} rules, which may ask for a
     * password. pg_upgrade accepts no other role.
     */
    private ProgramRun runWithReservedSuperuser(PostgresPrograms later, List<String> arguments, Deadline deadline)
            throws IOException, SQLException, OperationFailed, InterruptedException {
        try {
            try (ServerSession session = context.sessions().open(deadline.atMost(CONNECT))) {
                context.live().reserveSuperuser(true);
                context.live().reload(session, deadline);
            }
            return later.runIn(fresh, "pg_upgrade", arguments, deadline);
        } finally {
            context.live().reserveSuperuser(false);
            context.programs().reload(Deadline.in(CONNECT));
        }
    }

    /** Writes the standby image. Returns a warning if that fails, because the standbys can still be cloned. */
    @Override
    List<String> finish(ControlData before, FileTime stoppedAt, Deadline deadline)
            throws OperationFailed, InterruptedException {
        if (!order.keepsStandbys()) {
            return List.of();
        }
        ControlData after = context.programs()
                .forMajorVersion(order.majorVersion(), deadline)
                .controlData(fresh, deadline);
        try {
            new StandbyImage(context).capture(before, stoppedAt, after);
            return List.of();
        } catch (IOException e) {
            if (Thread.interrupted()) {
                throw new InterruptedException(e.toString());
            }
            return List.of("could not write the standby image, so all standbys are cloned: " + e);
        }
    }

    @Override
    Created create(Findings prepared, Deadline deadline) throws IOException, OperationFailed, InterruptedException {
        PostgresPrograms later = context.programs().forMajorVersion(order.majorVersion(), deadline);
        List<String> arguments = arguments(old.data(), deadline);
        directories.begin(Optional.of(order.majorVersion()));
        directories.moveOld();
        // pg_upgrade needs a server that has left recovery. That server listens only on a private socket, and nothing
        // else starts a server at this path.
        StandingFence fence = new StandingFence(old.data());
        fence.removePermanently();
        try {
            prepareLogicalSlots(deadline);
            SubscriptionTransfer subscriptions = SubscriptionTransfer.read(context, old.data(), deadline);
            ProgramRun run = later.runIn(fresh, "pg_upgrade", arguments, deadline);
            List<String> errors = PgUpgradeErrors.of(run, fresh);
            if (!errors.isEmpty()) {
                throw new OperationFailed(String.join("; ", errors));
            }
            subscriptions.writeTo(UpgradeServer.ofNewData(context, later, fresh), deadline);
        } finally {
            try {
                var _ = context.programs().killLeftOver();
            } finally {
                fence.restore();
            }
        }
        new UserFileCopier(context.writer()).copy(old.data(), fresh);
        new UpgradeServerConfig(context).keepOriginLimit(fresh);
        long system = DataDirectoryProbe.systemIdentifier(
                        new ServerFiles(fresh, context.files().state()))
                .orElseThrow(() -> new OperationFailed("pg_upgrade did not create pg_control in " + fresh));
        return new Created(system, Optional.empty());
    }

    /** Fails unless pg_upgrade can keep every logical slot, including one that was created after the check. */
    private void prepareLogicalSlots(Deadline deadline) throws IOException, OperationFailed, InterruptedException {
        List<String> slots = new SlotFiles(old.data(), context.writer()).logicalSlots();
        if (slots.isEmpty()) {
            return;
        }
        if (DataDirectoryProbe.majorVersion(old.data())
                .filter(MajorVersions::upgradeKeepsLogicalSlots)
                .isEmpty()) {
            throw new OperationFailed("the upgrade does not preserve these logical slots: " + String.join(", ", slots));
        }
        Lsn shutdown = context.programs()
                .controlData(old.data(), deadline)
                .checkpoint()
                .lsn();
        new PendingChanges(context, old.data()).skipOrRefuse(shutdown, deadline);
    }

    private List<String> arguments(Path from, Deadline deadline) throws OperationFailed, InterruptedException {
        List<String> arguments = new ArrayList<>(List.of(
                "--old-bindir=" + context.programs().directory(),
                "--new-bindir="
                        + context.programs()
                                .forMajorVersion(order.majorVersion(), deadline)
                                .directory(),
                "--old-datadir=" + from,
                "--new-datadir=" + fresh,
                "--username=" + context.settings().superuser(),
                "--socketdir=" + context.files().socketDirectory(),
                "--old-options=" + UpgradeServerConfig.options(UpgradeServerConfig.oldServerConfig(context.files())),
                "--new-options=" + UpgradeServerConfig.options(UpgradeServerConfig.newServerConfig(context.files())),
                "--jobs=" + Math.min(MOST_JOBS, Runtime.getRuntime().availableProcessors())));
        if (order.isLinked()) {
            arguments.add("--link");
        }
        return arguments;
    }
}
