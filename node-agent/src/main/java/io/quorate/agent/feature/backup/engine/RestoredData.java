package io.quorate.agent.feature.backup.engine;

import io.quorate.agent.feature.backup.model.Lineage;
import io.quorate.agent.feature.backup.model.RecoveryPlan;
import io.quorate.agent.feature.backup.model.RecoveryResult;
import io.quorate.agent.feature.backup.model.RecoveryResult.Loss;
import io.quorate.agent.feature.backup.model.RestorePoint;
import io.quorate.agent.os.RawText;
import io.quorate.agent.postgres.backup.StoredBackup;
import io.quorate.agent.postgres.config.ServerContext;
import io.quorate.agent.postgres.datadir.ConfigText;
import io.quorate.agent.postgres.datadir.DataDirectoryProbe;
import io.quorate.agent.postgres.datadir.Deadline;
import io.quorate.agent.postgres.datadir.OperationFailed;
import io.quorate.agent.postgres.datadir.OperationNotStarted;
import io.quorate.agent.postgres.datadir.ServerFiles;
import io.quorate.agent.postgres.wal.HistoryFiles;
import io.quorate.agent.postgres.wal.TimelineHistory;
import io.quorate.agent.postgres.wal.WalSegments;
import io.quorate.consensus.model.Lsn;
import io.quorate.consensus.model.Timeline;
import io.quorate.consensus.model.WalPosition;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.time.OffsetDateTime;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.stream.Stream;

/**
 * Restores a backup into a directory next to the current data, recovers it to the target, and checks that the target
 * was reached.
 */
public final class RestoredData {
    private static final DateTimeFormatter FOR_POSTGRES = DateTimeFormatter.ofPattern(
                    "yyyy-MM-dd HH:mm:ss.SSSSSS'+00'", Locale.ROOT)
            .withZone(ZoneOffset.UTC);
    private static final String HALF_DROPPED = "SELECT string_agg(datname, ', ') FROM pg_database"
            + " WHERE xmax::text <> '0' AND (datconnlimit = -2 OR pg_database_size(oid) = 0)";

    private final ServerContext context;
    private final RestorePoint point;
    private final ServerFiles files;
    private final PgBackRest tool;
    private final ScratchServer server;

    /**
     * Creates a restore into the given directory.
     *
     * @param directory the target directory, which must not exist yet
     */
    public RestoredData(ServerContext context, RestorePoint point, Path directory) {
        this.context = context;
        this.point = point;
        this.files = new ServerFiles(directory, context.files().state());
        this.tool = new PgBackRest(context, point.plan());
        this.server = new ScratchServer(context, directory, ScratchServer.Use.RESTORE);
    }

    /** Finds the data directories on this host. Their {@code pg_wal} has the segments that are not archived yet. */
    @FunctionalInterface
    public interface LocalData {
        Optional<ServerFiles> of(long system) throws IOException;
    }

    /**
     * The result of a recovery into a new database system.
     *
     * @param system the identifier of the new database system, unsigned
     */
    public record Recovered(long system, RecoveryResult result) {}

    /**
     * Chooses the backup and the timeline.
     *
     * @param retained the database systems whose data this host has retained
     * @throws OperationNotStarted if the target is in the future, ambiguous or unreachable
     */
    public RecoveryPlan plan(LocalData local, List<Long> retained, Consumer<String> phases, Deadline deadline)
            throws IOException, OperationFailed, InterruptedException {
        return plan(DataDirectoryProbe.systemIdentifier(context.files()), local, retained, phases, deadline);
    }

    /**
     * Works like the other method.
     *
     * @param present the database system of this node's running primary; empty if there is none
     */
    public RecoveryPlan plan(
            Optional<Long> present, LocalData local, List<Long> retained, Consumer<String> phases, Deadline deadline)
            throws IOException, OperationFailed, InterruptedException {
        Optional<String> missing = new BackupPlanValidation(context, point.plan()).programProblem(deadline);
        if (missing.isPresent()) {
            throw new OperationNotStarted(missing.get());
        }
        Instant now = Instant.now();
        if (point.time().filter(time -> time.toInstant().isAfter(now)).isPresent()) {
            throw new OperationNotStarted(point + " is in the future (the time on this node is "
                    + now.truncatedTo(ChronoUnit.SECONDS) + "); specify an earlier time, or latest");
        }
        tool.requireReachable();
        BackupInfo info = tool.infoWithFileCheck(deadline);
        Optional<RecoveryPlanner.Running> running = present.isEmpty()
                ? Optional.empty()
                : Optional.of(new RecoveryPlanner.Running(
                        present.get(), lineageOf(context.files()).timeline()));
        List<Long> systems = Stream.of(
                        info.systems(), retained, present.stream().toList())
                .flatMap(List::stream)
                .toList();
        RecoveryPlan plan = new RecoveryPlanner(
                        point, info, systems, running, system -> wal(info, system, local.of(system), deadline))
                .plan(phases);
        return plan.withWarnings(
                RecoveryReport.unlogged(context.files()).stream().toList());
    }

    private SystemWal wal(BackupInfo info, long system, Optional<ServerFiles> local, Deadline deadline)
            throws IOException, OperationFailed, InterruptedException {
        return new SystemWal(ArchivedFiles.open(
                context,
                point.plan(),
                info.systems(),
                system,
                local.map(ServerFiles::wal),
                context.files().sibling(".reading-wal"),
                deadline));
    }

    private static Lineage lineageOf(ServerFiles data) throws IOException {
        return SystemWal.lineage(new HistoryFiles(data.data()).newest().orElseGet(TimelineHistory::first));
    }

    /**
     * Copies the backup while the cluster is still serving clients.
     *
     * @param tablespaceOptions the pgBackRest options that map the tablespaces
     */
    public void fetch(StoredBackup source, List<String> tablespaceOptions, Consumer<String> phases, Deadline deadline)
            throws IOException, OperationFailed, InterruptedException {
        context.writer().makeDirectory(files.data());
        List<String> more = new ArrayList<>(tablespaceOptions);
        // The target is set before the replay. Newer versions of pgBackRest refuse a backup that does not lead to the
        // latest timeline, and recovery options from its configuration file would remain in the restored data.
        more.addAll(List.of("--type=default", "--target-timeline=current", "--reset-recovery-option", "--no-delta"));
        tool.restore(source, files.data(), more, phases, deadline);
    }

    /**
     * Replays WAL from the archive up to the target and shuts the server down. The data keeps its system identifier.
     */
    public RecoveryResult recover(RecoveryPlan plan, boolean hasOtherTablespaces, Deadline deadline)
            throws IOException, OperationFailed, InterruptedException {
        try (SystemWal wal = wal(tool.info(deadline), plan.backup().system(), Optional.empty(), deadline)) {
            copyHistories(wal);
            WalSupply supply = new WalSupply(
                    point.plan(), lastSegment(wal, plan.lineage()), Optional.empty(), hasOtherTablespaces);
            RecoveryEnd end = replay(plan, plan.lineage(), supply, Optional.empty(), wal, deadline);
            end.correctHistory(new HistoryFiles(files.data()));
            // The recovery has archived nothing, and a later one needs the history file of the new timeline.
            new WalSegments(files.wal()).enqueue(context.writer(), TimelineHistory.fileName(end.started()));
            return result(plan, end, lastCommit(wal, plan.lineage(), end), Optional.empty());
        } finally {
            server.stopAndCleanUp();
        }
    }

    /**
     * Makes the result of {@link #recover} a database system of its own, whose WAL no stanza or cluster accepts.
     *
     * @return the parameters with which it runs on a private socket, without archiving or background work
     */
    public Map<String, String> separate(Deadline deadline) throws IOException, OperationFailed, InterruptedException {
        Map<String, String> settings = server.isolation(server.programs(deadline), deadline);
        var _ = new NewIdentity(context.writer(), server.programs(deadline)).assignTo(files, deadline);
        return settings;
    }

    /** Returns a database that accepts connections. Valid after {@link #recover}. */
    public String maintenanceDatabase() {
        return server.maintenanceDatabase();
    }

    /**
     * Makes the recovery start a timeline that the archive does not have yet, and keeps the cluster from archiving placeholders under the
     * names of timelines that earlier restores have started.
     */
    private void copyHistories(SystemWal wal) throws IOException, OperationFailed, InterruptedException {
        HistoryFiles histories = new HistoryFiles(files.data());
        for (Timeline timeline : wal.histories()) {
            histories.write(timeline, wal.history(timeline));
            new WalSegments(files.wal()).markArchived(context.writer(), TimelineHistory.fileName(timeline));
        }
        Optional<Timeline> newest = Stream.concat(wal.histories().stream(), wal.timelines().stream())
                .max(Comparator.naturalOrder());
        if (newest.isPresent()) {
            var _ = histories.reserve(new Timeline(newest.get().number() + 1));
        }
    }

    /**
     * Replays WAL up to the target, and makes the result a new database system.
     *
     * @param origin the data from which the backup was taken, shut down cleanly; empty if it no longer exists. It has
     *     the WAL that the archive lacks
     * @param replaced the data that was in use until now, shut down cleanly
     * @param hasOtherTablespaces true if other data on this host has tablespaces
     */
    public Recovered recoverAsNew(
            RecoveryPlan plan,
            Optional<ServerFiles> origin,
            ServerFiles replaced,
            boolean hasOtherTablespaces,
            Deadline deadline)
            throws IOException, OperationFailed, InterruptedException {
        Instant stopped = Files.getLastModifiedTime(replaced.control()).toInstant();
        try (SystemWal wal = wal(tool.info(deadline), plan.backup().system(), origin, deadline)) {
            Optional<Lineage> lineage = plan.lineage();
            Optional<WalPosition> shutdown = Optional.empty();
            if (origin.isPresent()) {
                shutdown = Optional.of(server.programs(deadline)
                        .controlData(origin.get().data(), deadline)
                        .checkpoint());
                // A restart during the copy has continued the planned timeline with a new one.
                Lineage own = lineageOf(origin.get());
                if (point.isLatest()
                        && point.timeline().isEmpty()
                        && own.timelines().contains(lineage.orElseThrow().timeline())) {
                    lineage = Optional.of(own);
                }
            }
            Optional<Timeline> target = lineage.map(Lineage::timeline);
            Optional<WalPosition> known = shutdown.filter(last -> target.equals(Optional.of(last.timeline())));
            WalSupply supply = new WalSupply(
                    point.plan(), lastSegment(wal, lineage), origin.map(ServerFiles::wal), hasOtherTablespaces);
            RecoveryEnd end = replay(plan, lineage, supply, known, wal, deadline);
            Optional<Instant> lastCommit = lastCommit(wal, lineage, end);
            Loss estimate = new Loss(lostSince(plan, lastCommit), stopped, Optional.empty());
            Optional<Loss> loss =
                    origin.filter(same -> same.data().equals(replaced.data())).isEmpty()
                            ? Optional.of(estimate)
                            : RecoveryReport.loss(
                                    wal,
                                    lineageOf(replaced),
                                    end.position(),
                                    shutdown.orElseThrow().lsn(),
                                    estimate,
                                    point.time().isPresent());
            return asNewSystem(result(plan, end, lastCommit, loss), supply, deadline);
        } finally {
            server.stopAndCleanUp();
        }
    }

    /**
     * Works like {@link #recoverAsNew} when no primary has been shut down, so that it is unknown where its WAL ended and
     * how much is lost.
     *
     * @param origin a data directory of the backup's database system, of which only {@code pg_wal} is read
     */
    public Recovered recoverWithoutPrimary(
            RecoveryPlan plan, Optional<ServerFiles> origin, boolean hasOtherTablespaces, Deadline deadline)
            throws IOException, OperationFailed, InterruptedException {
        try (SystemWal wal = wal(tool.info(deadline), plan.backup().system(), origin, deadline)) {
            Optional<Lineage> lineage = plan.lineage();
            // A local segment is usually incomplete, so recovery has ended correctly if it has passed the last record.
            Optional<WalPosition> last = point.isLatest() && origin.isPresent()
                    ? wal.last(lineage.orElseThrow(), Lineage.START, Lineage.END, record -> true)
                            .map(record -> new WalPosition(lineage.get().timeline(), record.start()))
                    : Optional.empty();
            WalSupply supply = new WalSupply(
                    point.plan(), lastSegment(wal, lineage), origin.map(ServerFiles::wal), hasOtherTablespaces);
            RecoveryEnd end = replay(plan, lineage, supply, last, wal, deadline);
            Optional<Instant> lastCommit = lastCommit(wal, lineage, end);
            Loss loss = new Loss(lostSince(plan, lastCommit), Instant.now(), Optional.empty());
            return asNewSystem(result(plan, end, lastCommit, Optional.of(loss)), supply, deadline);
        } finally {
            server.stopAndCleanUp();
        }
    }

    private Instant lostSince(RecoveryPlan plan, Optional<Instant> lastCommit) {
        return point.time()
                .map(OffsetDateTime::toInstant)
                .or(() -> lastCommit)
                .orElse(plan.backup().end());
    }

    private Recovered asNewSystem(RecoveryResult result, WalSupply supply, Deadline deadline)
            throws IOException, OperationFailed, InterruptedException {
        long system = new NewIdentity(context.writer(), server.programs(deadline)).assignTo(files, deadline);
        // pg_resetwal records a wal_level with which no start behind the fence is possible. Running the server once
        // records its own value.
        server.serve(supply, "could not start a server on the restored data", deadline);
        server.shutDown(deadline);
        return new Recovered(system, result);
    }

    private Optional<String> lastSegment(SystemWal wal, Optional<Lineage> lineage)
            throws IOException, OperationFailed, InterruptedException {
        return point.isLatest() ? wal.lastSegment(lineage.orElseThrow()) : Optional.empty();
    }

    /**
     * Replays WAL up to the target, checks the result, and shuts the server down.
     *
     * @param shutdown the last record that was ever written on the lineage, if that is known
     */
    private RecoveryEnd replay(
            RecoveryPlan plan,
            Optional<Lineage> lineage,
            WalSupply supply,
            Optional<WalPosition> shutdown,
            SystemWal wal,
            Deadline deadline)
            throws IOException, OperationFailed, InterruptedException {
        setTarget(plan, lineage);
        server.serve(supply, point + " cannot be reached with the WAL in the archive", deadline);
        new HistoryFiles(files.data()).removeInheritedPlaceholder();
        RecoveryEnd end = RecoveryEnd.of(
                files,
                server.programs(deadline).controlData(files.data(), deadline).walSegmentBytes());
        end.require(point, plan, lineage);
        Lsn reached = end.position().lsn();
        if (point.isLatest()
                && !shutdown.map(last -> reached.isAfter(last.lsn())).orElseGet(server::hasReplayedAll)) {
            throw new OperationFailed("the archive has a gap: its last segment is "
                    + supply.last().orElse("unknown") + ", but recovery ended at LSN " + reached + "; use --to lsn:"
                    + reached + " to restore everything before the gap");
        }
        if (point.time().isPresent() || plan.stop().isPresent()) {
            requireNoPartialDrop(lastCommit(wal, lineage, end), deadline);
        }
        server.shutDown(deadline);
        return end;
    }

    /** Replaces all recovery target settings, including those that the backup has in {@code postgresql.auto.conf}. */
    private void setTarget(RecoveryPlan plan, Optional<Lineage> lineage) throws IOException {
        Optional<Timeline> ofBackup = plan.backup().walEnd().map(WalPosition::timeline);
        Map<String, String> settings = new TreeMap<>();
        settings.put("recovery_target_action", "promote");
        // A number requires a history file, which the archive may lack for the backup's own timeline.
        settings.put(
                "recovery_target_timeline",
                lineage.map(Lineage::timeline)
                        .filter(timeline -> !ofBackup.equals(Optional.of(timeline)))
                        .map(timeline -> String.valueOf(timeline.number()))
                        .orElse("current"));
        if (plan.stop().isPresent()) {
            settings.put("recovery_target_lsn", plan.stop().get().start().toString());
            settings.put("recovery_target_inclusive", plan.stop().get().isInclusive() ? "on" : "off");
        } else if (point.time().isPresent()) {
            settings.put(
                    "recovery_target_time", FOR_POSTGRES.format(point.time().get()));
            settings.put("recovery_target_inclusive", "off");
        } else if (!point.isLatest()) {
            settings.put("recovery_target", "immediate");
        }
        Path file = files.data().resolve(ServerFiles.AUTO_CONFIG);
        StringBuilder text = new StringBuilder();
        ConfigText.lines(RawText.read(file)).stream()
                .filter(line -> !ConfigText.nameIn(line).orElse("").startsWith("recovery_target"))
                .forEach(line -> text.append(line.endsWith("\n") ? line : line + "\n"));
        settings.forEach((name, value) -> text.append(ConfigText.setting(name, value)));
        context.writer().write(file, RawText.bytes(text.toString()));
    }

    private static Optional<Instant> lastCommit(SystemWal wal, Optional<Lineage> lineage, RecoveryEnd end)
            throws IOException, OperationFailed, InterruptedException {
        WalPosition position = end.position();
        return RecoveryReport.lastCommit(
                wal, lineage.orElseGet(() -> new Lineage(position.timeline(), List.of())), position.lsn());
    }

    private RecoveryResult result(RecoveryPlan plan, RecoveryEnd end, Optional<Instant> lastCommit, Optional<Loss> loss)
            throws IOException {
        List<String> warnings = Stream.of(
                        plan.warnings().stream(),
                        RecoveryReport.unlogged(files).stream(),
                        RecoveryReport.prepared(files).stream())
                .flatMap(each -> each)
                .distinct()
                .toList();
        return new RecoveryResult(end.position(), lastCommit, loss, warnings);
    }

    /**
     * Fails if a DROP DATABASE is in progress at the recovery point, because it has already removed the database's
     * files. One that began before the backup was aborted, and is ignored.
     */
    private void requireNoPartialDrop(Optional<Instant> lastCommit, Deadline deadline)
            throws IOException, OperationFailed, InterruptedException {
        String dropped = server.runQuery(
                        HALF_DROPPED + " AND age(xmax) <= age('" + server.firstTransaction() + "'::xid)", deadline)
                .orElseThrow(() -> new OperationFailed("could not list the databases in the restored data"));
        if (!dropped.isEmpty()) {
            throw new OperationFailed("the next commit after the target drops database " + dropped
                    + ", and PostgreSQL cannot stop between the removal of its files and that commit: "
                    + lastCommit
                            .map(time -> "--to '" + time
                                    + "' stops just before the preceding commit, which is then lost too")
                            .orElse("pass the backup's label to --to, because nothing was committed since"));
        }
    }
}
