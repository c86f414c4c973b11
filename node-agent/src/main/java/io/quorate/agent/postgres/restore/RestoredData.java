package io.quorate.agent.postgres.restore;

import io.quorate.agent.postgres.RestorePoint;
import io.quorate.agent.postgres.StoredBackup;
import io.quorate.agent.postgres.access.ControlData;
import io.quorate.agent.postgres.access.DataDirectoryLook;
import io.quorate.agent.postgres.access.Deadline;
import io.quorate.agent.postgres.access.HistoryFiles;
import io.quorate.agent.postgres.access.NotBegun;
import io.quorate.agent.postgres.access.OperationFailed;
import io.quorate.agent.postgres.access.ServerFiles;
import io.quorate.agent.postgres.access.TimelineHistory;
import io.quorate.agent.postgres.access.WalSegments;
import io.quorate.agent.postgres.config.ServerContext;
import io.quorate.consensus.model.WalPosition;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.regex.Pattern;

/** A state of before, out of a backup and the WAL archive, beside the present data. */
public final class RestoredData {
    private static final DateTimeFormatter FOR_POSTGRES = DateTimeFormatter.ofPattern(
                    "yyyy-MM-dd HH:mm:ss.SSSSSS'+00'", Locale.ROOT)
            .withZone(ZoneOffset.UTC);
    private static final String HALF_DROPPED = "SELECT string_agg(datname, ', ') FROM pg_database"
            + " WHERE xmax::text <> '0' AND (datconnlimit = -2 OR pg_database_size(oid) = 0)";
    private static final Pattern LAST_COMMIT = Pattern.compile("last completed transaction was at log time (.*)");

    private final ServerContext on;
    private final RestorePoint point;
    private final ServerFiles files;
    private final PgBackRest tool;
    private final ScratchServer server;

    /** @param place must not be there yet */
    public RestoredData(ServerContext on, RestorePoint point, Path place) {
        this.on = on;
        this.point = point;
        this.files = new ServerFiles(place, on.files().state());
        this.tool = new PgBackRest(on, point.plan());
        this.server = new ScratchServer(on, place, ScratchServer.Use.RESTORE);
    }

    /**
     * The backup that it begins with.
     *
     * @throws NotBegun when there is none, or the time has not come yet
     */
    public StoredBackup source(Deadline deadline) throws IOException, OperationFailed, InterruptedException {
        Optional<String> missing = new BackupTrial(on, point.plan()).ofProgram(deadline);
        if (missing.isPresent()) {
            throw new NotBegun(missing.get());
        }
        Instant now = Instant.now();
        if (point.time().filter(time -> time.toInstant().isAfter(now)).isPresent()) {
            throw new NotBegun(point + " lies ahead, it is " + now.truncatedTo(ChronoUnit.SECONDS)
                    + " here: name an earlier time, or latest");
        }
        List<StoredBackup> backups = tool.info(deadline).backups();
        return point.source(backups, DataDirectoryLook.systemIdentifier(on.files()))
                .orElseThrow(() -> new NotBegun("there is no backup from which " + point + " can be restored; "
                        + backups.stream()
                                .findFirst()
                                .map(oldest -> "the oldest ended at " + oldest.end()
                                        + ", and the latest state needs one of the present data")
                                .orElse("the repository has none")));
    }

    /**
     * Copies the backup, while the cluster serves.
     *
     * @param places options of pgBackRest for what lies elsewhere
     */
    public void fetch(StoredBackup source, List<String> places, Consumer<String> phases, Deadline deadline)
            throws IOException, OperationFailed, InterruptedException {
        on.writer().makeDirectory(files.data());
        List<String> more = new ArrayList<>(places);
        point.time()
                .ifPresent(time -> more.addAll(
                        List.of("--type=time", "--target=" + FOR_POSTGRES.format(time), "--target-exclusive")));
        point.label().ifPresent(label -> more.add("--type=immediate"));
        if (!point.isLatest()) {
            more.add("--target-action=promote");
        }
        tool.restore(source, files.data(), more, phases, deadline);
    }

    /** Replays WAL up to the state that is wanted. The data are those of a server that was shut down in order then. */
    public void recover(Deadline deadline) throws IOException, OperationFailed, InterruptedException {
        try {
            replay(ofArchive(false, deadline), Optional.empty(), deadline);
        } finally {
            server.end();
        }
        // The recovery has begun a timeline, and archived nothing. Without its file the next recovery would end before
        // it.
        Optional<TimelineHistory> begun = new HistoryFiles(files.data()).newest();
        if (begun.isPresent()) {
            new WalSegments(files.wal())
                    .await(on.writer(), TimelineHistory.fileName(begun.get().timeline()));
        }
    }

    /**
     * The same, and makes a database system of its own of it.
     *
     * @param origin the data that the backup is of, shut down in order; empty where they are gone. They have what the archive lacks
     * @param isBesideTablespaces of the data that are replaced
     * @return its identifier, unsigned
     */
    public long recoverAsNew(Optional<ServerFiles> origin, boolean isBesideTablespaces, Deadline deadline)
            throws IOException, OperationFailed, InterruptedException {
        try {
            WalSupply supply;
            Optional<WalPosition> end = Optional.empty();
            if (origin.isPresent()) {
                ControlData control =
                        server.programs(deadline).controlData(origin.get().data(), deadline);
                Optional<String> last = Optional.ofNullable(control.fields().get("Latest checkpoint's REDO WAL file"));
                supply = new WalSupply(point.plan(), last, origin.map(ServerFiles::wal), isBesideTablespaces);
                end = Optional.of(control.checkpoint());
            } else {
                supply = ofArchive(isBesideTablespaces, deadline);
            }
            replay(supply, end, deadline);
            long system = new NewIdentity(on.writer(), server.programs(deadline)).giveTo(files, deadline);
            // pg_resetwal notes a wal_level with which no start behind the fence is possible. A server that runs notes
            // its own.
            server.serve(supply, "the restored data do not start", deadline);
            shutDown(deadline);
            return system;
        } finally {
            server.end();
        }
    }

    private WalSupply ofArchive(boolean isBesideTablespaces, Deadline deadline)
            throws IOException, OperationFailed, InterruptedException {
        Optional<String> last = point.isLatest() ? tool.info(deadline).lastSegment() : Optional.empty();
        return new WalSupply(point.plan(), last, Optional.empty(), isBesideTablespaces);
    }

    /** @param end the last record that was ever written, where that is known */
    private void replay(WalSupply supply, Optional<WalPosition> end, Deadline deadline)
            throws IOException, OperationFailed, InterruptedException {
        server.serve(supply, point + " cannot be reached with the WAL in the archive", deadline);
        if (point.isLatest() && !(end.isPresent() ? hasPassed(end.get()) : server.hasReplayedAll())) {
            throw new OperationFailed("the archive has a gap: the WAL goes up to "
                    + supply.last().orElse("nowhere") + ", and the recovery ended with "
                    + server.lastSegment().orElse("the backup")
                    + lastCommit()
                            .map(time -> "; what was committed before '" + time + "' can be restored with --to")
                            .orElse(""));
        }
        if (point.time().isPresent()) {
            requireWholeDatabases(deadline);
        }
        shutDown(deadline);
    }

    private boolean hasPassed(WalPosition end) throws IOException {
        return new HistoryFiles(files.data())
                .newest()
                .map(TimelineHistory::parent)
                .filter(fork ->
                        fork.timeline().equals(end.timeline()) && fork.lsn().isAfter(end.lsn()))
                .isPresent();
    }

    /** A recovery stops before the first commit after its time. A DROP DATABASE that is under way has done its work by then; one of before the backup was broken off. */
    private void requireWholeDatabases(Deadline deadline) throws IOException, OperationFailed, InterruptedException {
        String dropped = server.ask(
                        HALF_DROPPED + " AND age(xmax) <= age('" + server.firstTransaction() + "'::xid)", deadline)
                .orElseThrow(() -> new OperationFailed("the databases of the restored data cannot be listed"));
        if (!dropped.isEmpty()) {
            throw new OperationFailed("the next commit after that time drops the database " + dropped
                    + ", and PostgreSQL cannot stop between the two: "
                    + lastCommit()
                            .map(time -> "--to '" + time
                                    + "' stops before the last commit until then, and leaves that one out")
                            .orElse("name the backup's label with --to, nothing was committed since"));
        }
    }

    private Optional<String> lastCommit() throws IOException {
        return server.lastInLog(LAST_COMMIT);
    }

    private void shutDown(Deadline deadline) throws OperationFailed, InterruptedException {
        server.stop(deadline);
        if (!server.programs(deadline).controlData(files.data(), deadline).isShutDownAsPrimary()) {
            throw new OperationFailed("the restored data were not shut down in order");
        }
    }
}
