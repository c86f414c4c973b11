package io.quorate.agent.postgres.rejoin;

import io.quorate.agent.core.decision.operator.CloneSources;
import io.quorate.agent.core.observation.ClusterView;
import io.quorate.agent.core.server.Upstream;
import io.quorate.agent.postgres.config.ServerContext;
import io.quorate.agent.postgres.datadir.DataDirectoryProbe;
import io.quorate.agent.postgres.datadir.OperationFailed;
import io.quorate.agent.postgres.datadir.OperationNotStarted;
import io.quorate.agent.postgres.fetch.RestoreCommand;
import io.quorate.agent.postgres.health.KnownDamage;
import io.quorate.agent.postgres.rejoin.RebuildRecord.Kind;
import io.quorate.common.CloneOptions;
import io.quorate.common.host.FailureText;
import io.quorate.consensus.model.Layout;
import io.quorate.consensus.model.NodeId;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Chooses the source of one rebuild. An automatic choice tries the backup repository, the standbys and the primary in
 * turn, and omits a kind of source whose last copy never streamed. An operator's choice is never replaced.
 */
final class RebuildRun {
    private static final Logger LOG = LoggerFactory.getLogger(RebuildRun.class);

    private final ServerContext context;
    private final CloneRun.OwnershipCheck ownership;
    private final CloneSettings.Backups backups;
    private final ClusterView cluster;
    private final NodeId self;
    private final Upstream primary;
    private final RebuildRecord record;
    private final boolean isInPlace;
    private final boolean discards;
    private final long maxRate;
    private boolean hasStarted;

    /** A source to try. Its node is the primary if it is the repository. */
    private record Candidate(Kind kind, NodeId node) {}

    RebuildRun(
            ServerContext context,
            CloneRun.OwnershipCheck ownership,
            CloneSettings settings,
            ClusterView cluster,
            Optional<CloneOptions> request)
            throws IOException {
        this.context = context;
        this.ownership = ownership;
        this.backups = settings.backups();
        this.cluster = cluster;
        this.self = context.settings().node();
        this.primary = Upstream.of(cluster.state(), cluster.statuses());
        this.record = request.isPresent() ? RebuildRecord.of(request.get()) : storedRecord(context, ownership);
        this.isInPlace =
                request.isPresent() ? request.get().isInPlace() : InPlaceRebuild.isInterrupted(context.files());
        this.discards = request.filter(CloneOptions::discardsOldData).isPresent();
        String rate = record.options().maxRate();
        this.maxRate = rate.isEmpty() ? settings.maxRate() : CloneOptions.bytesPerSecond(rate);
    }

    /** Ignores the source of a complete copy that an upgrade or a restore has made obsolete before it could stream. */
    private static RebuildRecord storedRecord(ServerContext context, CloneRun.OwnershipCheck ownership)
            throws IOException {
        RebuildRecord stored = RebuildRecord.read(context.files().state());
        return stored.copied().isEmpty() || new CloneRun(context, ownership).isSameSystem()
                ? stored
                : RebuildRecord.of(new CloneOptions("", stored.options().maxRate(), false));
    }

    void run(Runnable onStart, Duration stallLimit)
            throws IOException, SQLException, OperationFailed, InterruptedException {
        if (isInPlace || !record.options().from().isEmpty()) {
            if (!copy(chosen(), onStart, stallLimit)) {
                throw new OperationNotStarted(
                        "the cluster has no backup repository: run 'clusterctl backup setup', or 'clusterctl reinit "
                                + self + "' to clone another node");
            }
            return;
        }
        for (Candidate candidate : preferred()) {
            try {
                if (copy(candidate, onStart, stallLimit)) {
                    return;
                }
            } catch (IOException | SQLException | OperationFailed e) {
                if (Thread.currentThread().isInterrupted()) {
                    throw e;
                }
                LOG.atWarn()
                        .addKeyValue("node", self)
                        .log(
                                "could not clone from {}, trying the next source: {}",
                                candidate.kind == Kind.BACKUP ? "a backup" : candidate.node,
                                FailureText.of(e));
            }
        }
        var _ = copy(new Candidate(Kind.PRIMARY, primary.node()), onStart, stallLimit);
    }

    private List<Candidate> preferred() throws IOException {
        // A damaged primary keeps taking backups, and a restored backup is not compared with an intact node.
        boolean mayBeDamaged = !new KnownDamage(context).issues().isEmpty()
                || cluster.state().members().keySet().stream().anyMatch(cluster::isDamaged);
        Layout layout = cluster.state().layout();
        return Stream.concat(
                        Stream.of(new Candidate(Kind.BACKUP, primary.node())),
                        CloneSources.standbys(cluster, self).stream().map(node -> new Candidate(Kind.STANDBY, node)))
                .sorted(Comparator.comparing(candidate ->
                        candidate.kind != Kind.STANDBY || !layout.isInSite(candidate.node, layout.siteOf(self))))
                .filter(candidate -> !record.copied().contains(candidate.kind))
                .filter(candidate -> candidate.kind != Kind.BACKUP || !mayBeDamaged)
                .toList();
    }

    private Candidate chosen() throws IOException, OperationNotStarted {
        boolean isFromPrimary =
                record.options().node().equals(Optional.of(primary.node().name()));
        if (!isFromPrimary
                && !record.copied().isEmpty()
                && !DataDirectoryProbe.isEmpty(context.files().data())) {
            throw new OperationNotStarted("the data that was copied with --from "
                    + record.options().from() + " cannot catch up with the primary: run " + resetHint()
                    + "'clusterctl reinit " + self
                    + " --from " + primary.node() + "'");
        }
        if (isInPlace || record.options().isFromBackup()) {
            return new Candidate(Kind.BACKUP, primary.node());
        }
        NodeId node = new NodeId(record.options().from());
        Optional<String> refusal = CloneSources.refusal(cluster, self, node);
        if (refusal.isPresent()) {
            throw new OperationNotStarted(refusal.get() + "; run 'clusterctl reinit " + self + "' to allow any source");
        }
        return new Candidate(node.equals(primary.node()) ? Kind.PRIMARY : Kind.STANDBY, node);
    }

    /** Names the cheaper repair for a restored backup that may not read the repository's WAL. */
    private String resetHint() {
        boolean readsArchive = RestoreCommand.of(cluster.state()).isPresent();
        return readsArchive || !record.copied().contains(Kind.BACKUP)
                ? ""
                : "'clusterctl settings set --reset " + RestoreCommand.PARAMETER + "', or ";
    }

    /** Returns false if the candidate is the repository and the cluster has none. */
    private boolean copy(Candidate candidate, Runnable onStart, Duration stallLimit)
            throws IOException, SQLException, OperationFailed, InterruptedException {
        context.writer().makeDirectory(context.files().state());
        Optional<CloneSource> source = candidate.kind == Kind.BACKUP
                ? backups.newest(context, cluster.state(), primary, maxRate)
                : Optional.of(new BaseBackup(
                        context, Upstream.of(candidate.node, cluster.state(), cluster.statuses()), primary, maxRate));
        if (source.isEmpty()) {
            return false;
        }
        CloneRun.Start start = () -> {
            LOG.atInfo()
                    .addKeyValue("node", self)
                    .log(
                            "building this standby {}from {}",
                            isInPlace ? "in place " : "",
                            source.get().name());
            if (!hasStarted) {
                record.write(context.files().state(), context.writer());
                hasStarted = true;
                onStart.run();
                if (Thread.currentThread().isInterrupted()) {
                    throw new InterruptedIOException("interrupted before the copy began");
                }
            }
        };
        if (isInPlace) {
            new InPlaceRebuild(context, ownership).run(source.get(), primary, start, stallLimit);
        } else {
            CloneSource checked = candidate.kind == Kind.PRIMARY
                    ? source.get()
                    : new PrimaryCheckedSource(context, source.get(), otherServers());
            new CloneRun(context, ownership).run(checked, primary, discards, start, stallLimit);
        }
        if (candidate.kind != Kind.BACKUP) {
            inheritDamage(candidate.node);
        }
        record.afterCopyOf(candidate.kind).write(context.files().state(), context.writer());
        return true;
    }

    /** Keeps the copy of a damaged node from appearing to be intact. */
    private void inheritDamage(NodeId source) throws IOException {
        KnownDamage damage = new KnownDamage(context);
        cluster.seen(source).flatMap(seen -> seen.status().remarks().health()).stream()
                .flatMap(report -> report.missingData().stream())
                .filter(missing -> missing.node().equals(source))
                .forEach(damage::learn);
        damage.issues().forEach(issue -> LOG.atWarn().log("the copy of {} has its damage: {}", source, issue.detail()));
    }

    private List<Upstream> otherServers() {
        return Stream.concat(
                        Stream.of(primary).filter(Upstream::isSource),
                        cluster.dataMembersExcept(Optional.of(self)).stream()
                                .map(member -> Upstream.of(member.id(), cluster.state(), cluster.statuses())))
                .toList();
    }
}
