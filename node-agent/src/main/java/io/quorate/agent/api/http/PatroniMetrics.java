package io.quorate.agent.api.http;

import io.prometheus.metrics.model.snapshots.Labels;
import io.quorate.agent.core.observation.NodeRole;
import io.quorate.agent.core.observation.NodeStatus;
import io.quorate.agent.core.observation.ServerVersion;
import io.quorate.common.ProblemCode;
import io.quorate.consensus.model.Lsn;
import io.quorate.consensus.model.Timeline;
import java.time.Instant;
import java.util.Optional;

/**
 * Exports metrics with the names, labels and values that Patroni uses. As in Patroni, 0 also means "not applicable" or
 * "unknown", so alerts should use Quorate's own metrics.
 */
final class PatroniMetrics {
    private final Gauges gauges;
    private final Labels labels;
    private final NodeSnapshot snapshot;
    private final NodeRole role;

    private PatroniMetrics(NodeSnapshot snapshot, Gauges gauges) {
        this.gauges = gauges;
        this.snapshot = snapshot;
        this.labels = Labels.of(
                "scope", snapshot.identity().cluster(), "name", snapshot.node().name());
        this.role = snapshot.status().map(NodeStatus::role).orElse(NodeRole.UNKNOWN);
    }

    static void add(NodeSnapshot snapshot, Gauges gauges) {
        PatroniMetrics metrics = new PatroniMetrics(snapshot, gauges);
        metrics.role();
        metrics.wal();
        metrics.server();
        metrics.cluster();
    }

    private void role() {
        boolean isInSyncSet = snapshot.isStandby() && snapshot.isInSyncSet(snapshot.node());
        boolean isSynchronous = isInSyncSet && snapshot.isSynchronous(snapshot.node());
        add("patroni_primary", "1 if this node accepts writes from clients.", snapshot.isPrimary());
        add("patroni_standby_leader", "1 if /standby-leader passes.", snapshot.isStandbyLeader(snapshot.node()));
        add("patroni_replica", "1 if this node is a standby.", role == NodeRole.STANDBY);
        add("patroni_sync_standby", "1 if this standby has every acknowledged write.", isSynchronous);
        add("patroni_quorum_standby", "1 if this standby takes part in quorum commit.", isInSyncSet && !isSynchronous);
    }

    private void wal() {
        boolean isStandby = role == NodeRole.STANDBY;
        Optional<Lsn> end = snapshot.status().flatMap(NodeStatus::lsn);
        Optional<Lsn> replayed = snapshot.status().flatMap(NodeStatus::replayLsn);
        add(
                "patroni_xlog_location",
                "Current WAL position of the primary.",
                value(end.filter(lsn -> role == NodeRole.PRIMARY)));
        add(
                "patroni_xlog_received_location",
                "WAL position up to which this standby has received.",
                value(end.filter(lsn -> isStandby)));
        add(
                "patroni_xlog_replayed_location",
                "WAL position up to which this standby has replayed.",
                value(replayed.filter(lsn -> isStandby)));
        add(
                "patroni_xlog_paused",
                "1 if WAL replay is paused.",
                snapshot.status().filter(NodeStatus::replayPaused).isPresent());
    }

    private void server() {
        PatroniState state = PatroniState.of(snapshot.status());
        add(
                "patroni_postgres_running",
                "1 if PostgreSQL responds.",
                role == NodeRole.PRIMARY || role == NodeRole.STANDBY);
        add(
                "patroni_postgres_state",
                "State of PostgreSQL: 4 creating replica, 5 running, 6 starting, 12 stopped, -1 unknown.",
                state.number);
        add(
                "patroni_postgres_timeline",
                "Timeline of this node.",
                snapshot.status()
                        .flatMap(NodeStatus::timeline)
                        .map(Timeline::number)
                        .orElse(0L));
        add("patroni_postgres_streaming", "1 if this standby is streaming.", snapshot.isStreaming());
        add(
                "patroni_postgres_in_archive_recovery",
                "1 if this standby is catching up from the WAL archive.",
                snapshot.status()
                        .flatMap(reported -> reported.remarks().cause())
                        .filter(cause -> cause.code() == ProblemCode.ARCHIVE_CATCH_UP)
                        .isPresent());
        add(
                "patroni_postgres_server_version",
                "PostgreSQL version number, such as 150013 for 15.13.",
                snapshot.status()
                        .map(status -> ServerVersion.number(status.postgresVersion()))
                        .orElse(0));
        add(
                "patroni_pending_restart",
                "1 if PostgreSQL parameter changes are pending a restart.",
                snapshot.status()
                        .filter(reported -> reported.remarks().isRestartPending())
                        .isPresent());
    }

    private void cluster() {
        add(
                "patroni_cluster_unlocked",
                "1 if no node holds the lease, except in a standby cluster.",
                snapshot.isUnlocked());
        add("patroni_failsafe_mode_is_active", "Always 0, because Quorate needs no failsafe mode.", false);
        add(
                "patroni_dcs_last_seen",
                "Unix time at which this node last knew a Raft leader.",
                snapshot.leaderSeen().map(Instant::getEpochSecond).orElse(0L));
        add("patroni_is_paused", "1 if the cluster is paused, which disables automatic actions.", snapshot.isPaused());
    }

    private static long value(Optional<Lsn> lsn) {
        return lsn.map(Lsn::value).orElse(0L);
    }

    private void add(String name, String help, Number value) {
        gauges.add(labels, name, help, value);
    }

    private void add(String name, String help, boolean value) {
        gauges.add(labels, name, help, value);
    }
}
