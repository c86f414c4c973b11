package io.quorate.agent.api.http;

import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.quorate.agent.core.observation.NodeRole;
import io.quorate.agent.core.observation.NodeState;
import io.quorate.agent.core.observation.NodeStatus;
import io.quorate.agent.core.observation.SeenStatus;
import io.quorate.agent.core.observation.ServerVersion;
import io.quorate.consensus.model.Lsn;
import io.quorate.consensus.model.Timeline;
import java.time.Duration;
import java.time.Instant;

/**
 * Describes this node in the format of Patroni's {@code /patroni}. The key {@code quorate} adds the values on which the
 * health checks depend.
 */
final class StatusDocument {
    /**
     * The Patroni version that has all fields of these documents. Patroni's tools use it to interpret the values, and
     * require three components.
     */
    static final String PATRONI_VERSION = "4.0.0";

    private static final double MILLIS = 1000.0;

    private StatusDocument() {}

    static String of(NodeSnapshot snapshot) {
        ObjectNode json = JsonNodeFactory.instance.objectNode();
        json.put("state", PatroniState.of(snapshot.status()).label);
        json.put("role", role(snapshot));
        snapshot.status().ifPresent(status -> server(json, status));
        if (snapshot.isStandby() && snapshot.isInSyncSet(snapshot.node())) {
            json.put(snapshot.isSynchronous(snapshot.node()) ? "sync_standby" : "quorum_standby", true);
        }
        if (snapshot.status()
                .filter(reported -> reported.remarks().isRestartPending())
                .isPresent()) {
            json.put("pending_restart", true);
        }
        PatroniSchedule.addRestart(json, snapshot, snapshot.node());
        if (!snapshot.isLoadBalanced()) {
            json.putObject("tags").put("noloadbalance", true);
        }
        if (snapshot.isPaused()) {
            json.put("pause", true);
        }
        if (snapshot.isUnlocked()) {
            json.put("cluster_unlocked", true);
        }
        snapshot.leaderSeen().map(Instant::getEpochSecond).ifPresent(seen -> json.put("dcs_last_seen", seen));
        snapshot.state()
                .systemIdentifier()
                .ifPresent(number -> json.put("database_system_identifier", Long.toUnsignedString(number)));
        json.putObject("patroni")
                .put("version", PATRONI_VERSION)
                .put("scope", snapshot.identity().cluster())
                .put("name", snapshot.node().name());
        quorate(json.putObject("quorate"), snapshot);
        return json.toString();
    }

    private static String role(NodeSnapshot snapshot) {
        return switch (snapshot.status().map(NodeStatus::role).orElse(NodeRole.UNKNOWN)) {
            case PRIMARY -> "primary";
            case STANDBY -> snapshot.isStandbyLeader(snapshot.node()) ? "standby_leader" : "replica";
            case WITNESS -> "witness";
            case UNKNOWN -> "unknown";
        };
    }

    private static void server(ObjectNode json, NodeStatus status) {
        int version = ServerVersion.number(status.postgresVersion());
        if (version > 0) {
            json.put("server_version", version);
        }
        if (status.role() == NodeRole.PRIMARY) {
            ObjectNode wal = json.putObject("xlog");
            status.lsn().map(Lsn::value).ifPresent(lsn -> wal.put("location", lsn));
        } else if (status.role() == NodeRole.STANDBY) {
            ObjectNode wal = json.putObject("xlog");
            status.lsn().map(Lsn::value).ifPresent(lsn -> wal.put("received_location", lsn));
            status.replayLsn().map(Lsn::value).ifPresent(lsn -> wal.put("replayed_location", lsn));
            wal.put("paused", status.replayPaused());
        }
        status.timeline().map(Timeline::number).ifPresent(number -> json.put("timeline", number));
        if (status.state() == NodeState.STREAMING) {
            json.put("replication_state", "streaming");
        }
    }

    private static void quorate(ObjectNode json, NodeSnapshot snapshot) {
        json.put("version", snapshot.identity().agentVersion());
        json.put("epoch", snapshot.state().lastEpoch().number());
        json.put("primary", snapshot.isPrimary());
        snapshot.leaseRemaining().map(StatusDocument::seconds).ifPresent(left -> json.put("lease_seconds", left));
        snapshot.own()
                .map(SeenStatus::status)
                .flatMap(NodeStatus::admitsClients)
                .ifPresent(admits -> json.put("admits_clients", admits));
        snapshot.own().map(SeenStatus::age).ifPresent(age -> json.put("status_age_seconds", seconds(age)));
    }

    private static double seconds(Duration duration) {
        return duration.toMillis() / MILLIS;
    }
}
