package io.quorate.agent.feature.upgrade.check;

import io.quorate.agent.feature.upgrade.model.Findings;
import io.quorate.agent.feature.upgrade.model.Replacement;
import io.quorate.agent.postgres.config.ServerContext;
import io.quorate.agent.postgres.datadir.DataDirectoryProbe;
import io.quorate.agent.postgres.datadir.Deadline;
import io.quorate.agent.postgres.datadir.OperationFailed;
import io.quorate.agent.postgres.rejoin.RetainedDirectories;
import io.quorate.agent.postgres.session.ServerSession;
import io.quorate.agent.postgres.staging.RetainedData;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** Checks on one node whether the cluster can return to retained data, for {@code restore --undo} and {@code upgrade-server --back}. */
final class RollbackCheck {
    private static final Duration QUERIES = Duration.ofSeconds(30);

    private final ServerContext context;
    private final boolean isUndo;
    private final long system;
    private final int present;

    RollbackCheck(ServerContext context, Replacement.Rollback order, int presentVersion) {
        this.context = context;
        this.isUndo = order.isUndo();
        this.system = order.system();
        this.present = presentVersion;
    }

    /**
     * Checks a standby. It will be cloned, so it needs only the programs. Their version is taken from the copy that its
     * last clone has retained.
     */
    Findings checkStandby(Deadline deadline) throws IOException, OperationFailed, InterruptedException {
        if (wasReplacedHere()
                && new RetainedDirectories(context.files()).replaced(system).isEmpty()) {
            return notFound();
        }
        Optional<Path> copy = new RetainedDirectories(context.files()).copyOf(system);
        Optional<Integer> version = copy.flatMap(DataDirectoryProbe::majorVersion);
        if (version.isPresent()) {
            return Findings.of(UpgradeCheck.versionObstacles(context, version.get(), copy.orElseThrow(), deadline));
        }
        String unknown =
                "this node has no copy of the retained data, so it could not check that the required version of"
                        + " PostgreSQL is installed; make sure that it is";
        return new Findings(List.of(), List.of(new Findings.Warning(unknown, false)), Optional.empty());
    }

    /** Returns true if this node was the primary when the data was last replaced, so that no other node can return to it. */
    private boolean wasReplacedHere() {
        return context.cluster().get().stream()
                .flatMap(state -> state.replacements().stream())
                .filter(replacement -> replacement.before() == system)
                .reduce((earlier, later) -> later)
                .filter(last -> last.holder().equals(context.settings().node()))
                .isPresent();
    }

    private Findings notFound() {
        return Findings.of(List.of("the retained data (system identifier " + Long.toUnsignedString(system)
                + ") was not found next to " + context.files().data() + ": it was removed"
                + (isUndo ? ", or has no pg_control" : ", or shared its files with the new data (--link)")
                + ". Restore that state from a backup with 'clusterctl restore --to'"));
    }

    Findings checkPrimary(Deadline deadline) throws IOException, SQLException, OperationFailed, InterruptedException {
        Optional<Path> found = new RetainedDirectories(context.files()).replaced(system);
        if (found.isEmpty()) {
            return notFound();
        }
        Path path = found.get();
        int version = DataDirectoryProbe.majorVersion(path)
                .orElseThrow(() -> new OperationFailed("the retained data in " + path + " has no PG_VERSION"));
        if (isUndo && version < present && !RetainedDirectories.isRetainedByRestore(path)) {
            return Findings.of(List.of("there is no restore to undo: the current data comes from the upgrade from"
                    + " PostgreSQL " + version + " to " + present
                    + ". Use 'clusterctl upgrade-server --back' to roll back an upgrade"));
        }
        RetainedData data = new RetainedData(context, path);
        List<String> obstacles = new ArrayList<>(UpgradeCheck.versionObstacles(context, version, path, deadline));
        List<String> defects = data.defects();
        if (!defects.isEmpty()) {
            obstacles.add(
                    "the retained data in " + path + " cannot be used: " + String.join(", and ", defects)
                            + ". Correct this (check that all volumes are mounted), or restore that state from a backup with 'clusterctl restore --to'");
        }
        List<Findings.Warning> warnings = new ArrayList<>(subscriptions(deadline));
        if (defects.isEmpty()) {
            data.outdatedSlots()
                    .forEach(slot -> warnings.add(new Findings.Warning(
                            "the logical slot " + slot
                                    + " is dropped, because its consumer may have received changes that the"
                                    + " retained data lacks; afterwards, give the consumer a new slot and a new copy of the data",
                            false)));
        }
        return new Findings(
                obstacles,
                warnings,
                Optional.of(new Findings.Retained(path, system, version, present, data.stoppedAt())));
    }

    /**
     * Returns a warning for each subscription, because a publisher does not resend changes that its subscriber has
     * confirmed.
     */
    private List<Findings.Warning> subscriptions(Deadline deadline) throws SQLException {
        try (ServerSession session = context.sessions().open(deadline.atMost(QUERIES))) {
            return session.rows("SELECT DISTINCT quote_ident(subname) FROM pg_subscription ORDER BY 1").stream()
                    .map(row -> new Findings.Warning(
                            "the publisher of subscription " + row.get(0).orElseThrow()
                                    + " will not resend the changes that the current data has received; after the rollback, drop the"
                                    + " subscription, truncate its tables and create it again",
                            false))
                    .toList();
        }
    }
}
