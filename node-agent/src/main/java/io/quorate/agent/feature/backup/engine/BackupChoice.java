package io.quorate.agent.feature.backup.engine;

import io.quorate.agent.core.server.Upstream;
import io.quorate.agent.postgres.backup.BackupPlan;
import io.quorate.agent.postgres.backup.StoredBackup;
import io.quorate.agent.postgres.config.ServerContext;
import io.quorate.agent.postgres.datadir.Deadline;
import io.quorate.agent.postgres.datadir.OperationFailed;
import io.quorate.agent.postgres.datadir.OperationNotStarted;
import io.quorate.agent.postgres.fetch.RestoreCommand;
import io.quorate.agent.postgres.rejoin.CloneSource;
import io.quorate.agent.postgres.session.ServerSession;
import io.quorate.common.host.FailureText;
import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.Epoch;
import io.quorate.consensus.model.Timeline;
import io.quorate.consensus.model.WalHistory;
import java.io.IOException;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/** Chooses the backup from which a standby is built. */
public final class BackupChoice {
    private static final Duration CONNECT = Duration.ofSeconds(5);

    private BackupChoice() {}

    /** Implements {@link io.quorate.agent.postgres.rejoin.CloneSettings.Backups}. */
    public static Optional<CloneSource> newest(
            ServerContext context, ClusterState state, Upstream primary, long maxRate)
            throws IOException, SQLException, OperationFailed, InterruptedException {
        Optional<BackupPlan> plan = planOf(state);
        if (plan.isEmpty()) {
            return Optional.empty();
        }
        // The primary is read before the repository, so that a segment that is archived meanwhile is not a gap.
        PrimaryFacts facts;
        try (ServerSession session = context.sessions()
                .openUpstream(primary, context.secrets().replicationPassword(), Deadline.in(CONNECT))) {
            facts = PrimaryFacts.read(session);
        }
        Deadline deadline = Deadline.afterIdleProgram(plan.get().timeout());
        PgBackRest tool = new PgBackRest(context, plan.get());
        tool.requireReachable();
        BackupInfo info;
        try {
            info = tool.infoWithFileCheck(deadline);
        } catch (IOException e) {
            throw new OperationNotStarted("could not read the backup repository: " + FailureText.of(e));
        }
        ArchivedWal wal = new ArchivedWal(facts.segmentBytes());
        tool.listArchive(info, wal, deadline);
        ArchiveContinuity.Backup backup = choose(info, wal, state, facts);
        requireWalSource(state, backup, wal, facts);
        if (tool.containsFence(backup.stored(), deadline)) {
            throw unusable("backup " + backup.stored().label()
                    + " was taken without pgBackRest's options exclude=recovery.signal and exclude=standby.signal");
        }
        Map<String, String> tablespaces = new TreeMap<>(tool.tablespaces(backup.stored(), deadline));
        if (!tablespaces.keySet().containsAll(facts.tablespaces().keySet())) {
            // The replay of CREATE TABLESPACE would write into the directory of the data that is being replaced.
            throw unusable(
                    "a tablespace was created after backup " + backup.stored().label());
        }
        tablespaces.putAll(facts.tablespaces());
        return Optional.of(new StandbyRestore(context, tool, backup, primary, facts, tablespaces, maxRate));
    }

    /** Checks that the standby can get the WAL after the backup. Without a restore command, only the primary supplies it. */
    private static void requireWalSource(
            ClusterState state, ArchiveContinuity.Backup backup, ArchivedWal wal, PrimaryFacts primary)
            throws OperationNotStarted {
        boolean readsArchive = RestoreCommand.of(state).isPresent();
        if (!readsArchive && primary.oldestSegment() > wal.number(backup.stopSegment()) + 1) {
            throw new OperationNotStarted("no backup can be used: " + RestoreCommand.PARAMETER
                    + " is off, and the primary has removed the WAL after backup "
                    + backup.stored().label()
                    + "; run 'clusterctl settings set --reset " + RestoreCommand.PARAMETER
                    + "', or clone another node");
        }
    }

    private static Optional<BackupPlan> planOf(ClusterState state) throws OperationNotStarted {
        try {
            return BackupPlan.forStandbys(state);
        } catch (IllegalArgumentException e) {
            throw new OperationNotStarted(String.valueOf(e.getMessage()));
        }
    }

    private static ArchiveContinuity.Backup choose(
            BackupInfo info, ArchivedWal wal, ClusterState state, PrimaryFacts primary) throws OperationNotStarted {
        List<ArchiveContinuity.Backup> newestFirst = new ArrayList<>(info.withWal(primary.history()));
        newestFirst.removeIf(backup -> !isOnRecordedHistory(backup.stored(), state));
        Collections.reverse(newestFirst);
        List<String> reasons = new ArrayList<>();
        for (ArchiveContinuity.Backup backup : newestFirst) {
            String label = backup.stored().label();
            long end = Math.max(primary.archivedUntil(), wal.number(backup.stopSegment()) + 1);
            Optional<String> reason = info.damage(label)
                    .map(BackupInfo.Damage::description)
                    .or(() -> backup.stored().isDamaged() ? Optional.of("is damaged") : Optional.empty())
                    .or(() -> wal.missing(primary.history(), wal.number(backup.startSegment()), end).stream()
                            .findFirst()
                            .map(gap -> "needs WAL segment " + wal.name(primary.history(), gap.first())
                                    + ", which is missing from the archive"));
            if (reason.isEmpty()) {
                return backup;
            }
            reasons.add("backup " + label + " " + reason.get());
        }
        throw unusable(
                reasons.isEmpty()
                        ? "none belongs to the current database system and its timeline history"
                        : reasons.get(0));
    }

    /** Also rejects a backup from before the cluster's first promotion, which lacks the roles that the agent needs. */
    private static boolean isOnRecordedHistory(StoredBackup backup, ClusterState state) {
        Timeline tip = state.followed().orElseThrow().timeline();
        return state.systemIdentifier().equals(Optional.of(backup.system()))
                && backup.walEnd()
                        .filter(end -> state.relationTo(tip, end) == WalHistory.Relation.IN_LINE)
                        .filter(end -> state.isFollowing()
                                || !state.walHistory().epochOf(end.timeline()).equals(Epoch.NONE))
                        .isPresent();
    }

    private static OperationNotStarted unusable(String reason) {
        return new OperationNotStarted(
                "no backup can be used: " + reason + "; take a new one with 'clusterctl backup now'");
    }
}
