package io.quorate.agent.postgres.rejoin;

import io.quorate.agent.core.observation.RelationPath;
import io.quorate.agent.core.server.Upstream;
import io.quorate.agent.postgres.config.ServerContext;
import io.quorate.agent.postgres.datadir.Deadline;
import io.quorate.agent.postgres.datadir.OperationFailed;
import io.quorate.agent.postgres.format.BackupLabel;
import io.quorate.agent.postgres.health.RelationUse;
import io.quorate.agent.postgres.rejoin.PrimaryFiles.Gap;
import io.quorate.agent.postgres.rewind.CloneRequired;
import io.quorate.agent.postgres.rewind.Fork;
import io.quorate.agent.postgres.rewind.SourceWal;
import io.quorate.agent.postgres.session.ServerSession;
import io.quorate.agent.postgres.wal.TimelineHistory;
import io.quorate.consensus.model.Lsn;
import io.quorate.consensus.model.WalPosition;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/**
 * Compares a rewound server with the primary once its recovery is consistent. The server must then have the data of every
 * relation in its own catalogs, whatever the WAL says about the file. Replay continues meanwhile.
 */
final class RewindResultCheck {
    private static final Duration CONNECT = Duration.ofSeconds(5);

    /** Lets the primary finish a removal or a truncation, because a standby can replay it first. */
    private static final Duration BEFORE_CONFIRMATION = Duration.ofSeconds(1);

    private final ServerContext context;
    private final Upstream upstream;
    private final Duration stallLimit;

    RewindResultCheck(ServerContext context, Upstream upstream, Duration stallLimit) {
        this.context = context;
        this.upstream = upstream;
        this.stallLimit = stallLimit;
    }

    /**
     * Runs the comparison.
     *
     * @throws CloneRequired if the server lacks data
     */
    void run() throws IOException, SQLException, OperationFailed, InterruptedException {
        Deadline deadline = Deadline.in(stallLimit);
        try (ServerSession local = context.sessions().open(deadline);
                ServerSession primary = context.sessions()
                        .openUpstream(upstream, context.secrets().replicationPassword(), deadline.atMost(CONNECT))) {
            primary.setTimeouts(deadline, true);
            Lsn replayed = Lsn.parse(local.text("SELECT pg_last_wal_replay_lsn()::text"));
            TimelineHistory own = context.history().newest().orElseGet(TimelineHistory::first);
            // A resumed rewind can have a newer primary, whose history this server has already left.
            Lsn common = Fork.between(
                            own, new WalPosition(own.timelineFrom(replayed), replayed), SourceWal.historyOf(primary))
                    .map(WalPosition::lsn)
                    .orElse(replayed);
            Lsn restartpoint = Lsn.parse(local.text("SELECT redo_lsn::text FROM pg_control_checkpoint()"));
            PrimaryFiles files = new PrimaryFiles(
                    primary,
                    context.files().data(),
                    Integer.parseInt(local.text("SHOW block_size")),
                    common,
                    restartpoint.isAfter(common) ? common : restartpoint,
                    recoveryStart());
            files.compare(gaps -> requireNone(gaps, files, local));
        }
    }

    /** Returns when pg_rewind wrote the label, which PostgreSQL renames at the start of the recovery. */
    private FileTime recoveryStart() throws IOException {
        Path label = context.files().data().resolve(BackupLabel.NAME + ".old");
        return Files.exists(label) ? Files.getLastModifiedTime(label) : FileTime.fromMillis(0);
    }

    private void requireNone(List<Gap> suspected, PrimaryFiles files, ServerSession local)
            throws IOException, SQLException, OperationFailed, InterruptedException {
        List<Gap> gaps = confirm(suspected, files, local);
        if (!gaps.isEmpty()) {
            Thread.sleep(BEFORE_CONFIRMATION.toMillis());
            gaps = confirm(gaps, files, local);
        }
        if (!gaps.isEmpty()) {
            throw new CloneRequired("the rewound server lacks data of "
                    + gaps.get(0).path() + " that the primary " + upstream.node() + " has. This node will be cloned");
        }
    }

    /** Reads the catalogs before the files, because replay may just have created the relation. */
    private List<Gap> confirm(List<Gap> suspected, PrimaryFiles files, ServerSession local)
            throws IOException, SQLException {
        List<Gap> logged = suspected.stream()
                .filter(gap -> !Files.exists(files.data().resolve(gap.path().initFork())))
                .toList();
        Map<RelationPath, RelationUse> uses =
                RelationUse.of(context, local, logged.stream().map(Gap::path).toList(), Deadline.in(stallLimit));
        List<Gap> confirmed = new ArrayList<>();
        for (Gap gap : logged) {
            RelationUse use = uses.getOrDefault(gap.path(), RelationUse.UNKNOWN);
            // A primary keeps the empty file of a dropped relation until its next checkpoint.
            boolean isNeeded = use == RelationUse.IN_USE || (use == RelationUse.UNKNOWN && files.hasUnchangedPage(gap));
            if (isNeeded) {
                files.gap(gap.path(), gap.primaryBytes()).ifPresent(confirmed::add);
            }
        }
        return confirmed;
    }
}
