package io.quorate.agent.upgrade;

import io.quorate.agent.backup.engine.RestoredData;
import io.quorate.agent.backup.restore.RestoreRun;
import io.quorate.agent.fencing.StandingFence;
import io.quorate.agent.os.ProgramRun;
import io.quorate.agent.postgres.config.ServerContext;
import io.quorate.agent.postgres.datadir.ControlData;
import io.quorate.agent.postgres.datadir.DataDirectoryLook;
import io.quorate.agent.postgres.datadir.Deadline;
import io.quorate.agent.postgres.datadir.NotBegun;
import io.quorate.agent.postgres.datadir.OperationFailed;
import io.quorate.agent.postgres.datadir.PostgresPrograms;
import io.quorate.agent.postgres.datadir.ServerFiles;
import io.quorate.agent.postgres.datadir.Staging;
import io.quorate.agent.postgres.rejoin.DirectoryPlaces;
import io.quorate.agent.postgres.session.ServerSession;
import io.quorate.agent.upgrade.check.FormerConfiguration;
import io.quorate.agent.upgrade.model.MajorUpgrade.NewSystem;
import io.quorate.agent.upgrade.model.UpgradeOrder;
import io.quorate.agent.upgrade.staging.BareConfig;
import io.quorate.agent.upgrade.staging.UpgradePlaces;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** Creates the data for another major version next to the current data, using pg_upgrade. */
public final class UpgradeRun {
    private static final Duration CONNECT = Duration.ofSeconds(5);
    private static final int MOST_JOBS = 8;
    private static final String EXTENSIONS = "update_extensions.sql";

    private final ServerContext on;
    private final UpgradeOrder order;
    private final UpgradePlaces places;
    private final ServerFiles old;
    private final Path fresh;

    public UpgradeRun(ServerContext on, UpgradeOrder order) {
        this.on = on;
        this.order = order;
        Staging staging = stagingOf(order);
        this.places = new UpgradePlaces(on, staging);
        this.old = new ServerFiles(staging.outgoing(on.files()), on.files().state());
        this.fresh = staging.incoming(on.files());
    }

    /**
     * Prepares the upgrade and runs {@code pg_upgrade --check} while the primary is running. Returns pg_upgrade's
     * errors, or an empty list if the upgrade can begin.
     */
    public List<String> prepare(Deadline deadline)
            throws IOException, SQLException, OperationFailed, InterruptedException {
        UpgradePlaces.clear(on);
        if (order.backTo().isPresent()) {
            return List.of();
        }
        PostgresPrograms later = on.programs().ofRelease(order.release(), deadline);
        try (ServerSession session = on.sessions().open(deadline.atMost(CONNECT))) {
            new EmptySystem(on, order.release()).make(session, deadline);
            new BareConfig(on).write(session, order.release());
        }
        List<String> arguments = arguments(on.files().data(), deadline);
        arguments.add("--check");
        return UpgradeComplaint.of(later.runIn(fresh, "pg_upgrade", arguments, deadline), fresh);
    }

    /** Removes everything that a dry run has created. */
    public void discard() throws IOException {
        places.discardNew();
    }

    /**
     * Creates the new data. The primary's server must be down. Until this method returns, the old data is unchanged
     * except for its path.
     */
    public NewSystem make(Deadline deadline) throws IOException, OperationFailed, InterruptedException {
        new DirectoryPlaces(on).requireRenamable();
        ControlData control = on.programs().controlData(on.files().data(), deadline);
        if (!control.isShutDownAsPrimary()) {
            throw new NotBegun(
                    "PostgreSQL was not shut down cleanly (its state is '" + control.state() + "'); try again");
        }
        Optional<RestoredData.Recovered> restored = order.restore().isPresent()
                ? Optional.of(new RestoreRun(on, order.restore().get())
                        .recover(order.recoveryPlan().orElseThrow(), deadline))
                : Optional.empty();
        long after = order.backTo().isPresent()
                ? bringBack(order.backTo().get())
                : restored.isPresent() ? restored.get().system() : upgrade(deadline);
        new StandingFence(fresh).restore();
        int release = DataDirectoryLook.majorVersion(fresh)
                .orElseThrow(() -> new OperationFailed("the new data in " + fresh + " has no PG_VERSION"));
        NewSystem made = new NewSystem(
                control.systemIdentifier(), after, release, extensions(), restored.map(RestoredData.Recovered::result));
        places.made();
        return made;
    }

    /**
     * Moves the script that updates extensions to the state directory, and returns its path. pg_upgrade writes its
     * scripts to its working directory; the one that would remove the old data is deleted.
     */
    private Optional<Path> extensions() throws IOException {
        on.writer().delete(fresh.resolve("delete_old_cluster.sh"));
        Path written = fresh.resolve(EXTENSIONS);
        if (Files.notExists(written)) {
            return Optional.empty();
        }
        Path kept = on.files().state().resolve(EXTENSIONS);
        on.writer().write(kept, Files.readAllBytes(written));
        on.writer().delete(written);
        return Optional.of(kept);
    }

    private long bringBack(long system) throws IOException, OperationFailed {
        Path kept = UpgradePlaces.kept(on, system)
                .orElseThrow(() -> new NotBegun("the data of database system " + Long.toUnsignedString(system) + " no longer exists next to " + on.files().data()));
        places.begin(Optional.empty());
        places.moveOld();
        on.writer().rename(kept, fresh);
        return system;
    }

    private long upgrade(Deadline deadline) throws IOException, OperationFailed, InterruptedException {
        PostgresPrograms later = on.programs().ofRelease(order.release(), deadline);
        List<String> arguments = arguments(old.data(), deadline);
        places.begin(Optional.of(order.release()));
        places.moveOld();
        // pg_upgrade needs a server that has left recovery. That server listens only on a private socket, and nothing
        // else starts a server at this path.
        StandingFence fence = new StandingFence(old.data());
        fence.removeForGood();
        try {
            ProgramRun run = later.runIn(fresh, "pg_upgrade", arguments, deadline);
            List<String> complaints = UpgradeComplaint.of(run, fresh);
            if (!complaints.isEmpty()) {
                throw new OperationFailed(String.join("; ", complaints));
            }
        } finally {
            List<Long> unused = on.programs().endLeftOver(deadline);
            fence.restore();
        }
        new FormerConfiguration(on.writer()).copy(old.data(), fresh);
        new BareConfig(on).keepOriginLimit(fresh);
        return DataDirectoryLook.systemIdentifier(
                        new ServerFiles(fresh, on.files().state()))
                .orElseThrow(() -> new OperationFailed("pg_upgrade did not create pg_control in " + fresh));
    }

    private List<String> arguments(Path from, Deadline deadline) throws OperationFailed, InterruptedException {
        List<String> arguments = new ArrayList<>(List.of(
                "--old-bindir=" + on.programs().directory(),
                "--new-bindir="
                        + on.programs().ofRelease(order.release(), deadline).directory(),
                "--old-datadir=" + from,
                "--new-datadir=" + fresh,
                "--username=" + on.settings().superuser(),
                "--socketdir=" + on.files().socketDirectory(),
                "--old-options=-c config_file='" + BareConfig.ofOld(on.files()) + "'",
                "--new-options=-c config_file='" + BareConfig.ofNew(on.files()) + "'",
                "--jobs=" + Math.min(MOST_JOBS, Runtime.getRuntime().availableProcessors())));
        if (order.isLinked()) {
            arguments.add("--link");
        }
        return arguments;
    }

    /** Returns the staging directories that the request uses. */
    private static Staging stagingOf(UpgradeOrder order) {
        return order.restore().isPresent() || order.backTo().isPresent() ? Staging.RESTORE : Staging.UPGRADE;
    }
}
