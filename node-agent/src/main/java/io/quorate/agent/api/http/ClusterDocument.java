package io.quorate.agent.api.http;

import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.quorate.agent.core.observation.NodeState;
import io.quorate.agent.core.observation.NodeStatus;
import io.quorate.consensus.model.Lease;
import io.quorate.consensus.model.Member;
import io.quorate.consensus.model.Promotion;
import io.quorate.consensus.model.Timeline;
import java.util.Optional;

/** Lists the nodes that run PostgreSQL, in the format of Patroni's {@code /cluster}. */
final class ClusterDocument {
    private static final long FIRST_TIMELINE = 1;

    private ClusterDocument() {}

    static String of(NodeSnapshot snapshot) {
        ObjectNode json = JsonNodeFactory.instance.objectNode();
        var members = json.putArray("members");
        PrimaryWal primary = PrimaryWal.of(snapshot);
        snapshot.state().members().values().stream()
                .filter(Member::isData)
                .forEach(member -> member(members.addObject(), member, snapshot, primary));
        json.put("scope", snapshot.identity().cluster());
        if (snapshot.isPaused()) {
            json.put("pause", true);
        }
        PatroniSchedule.addSwitchover(json, snapshot);
        return json.toString();
    }

    private static void member(ObjectNode json, Member member, NodeSnapshot snapshot, PrimaryWal primary) {
        Optional<NodeStatus> status = snapshot.statusOf(member.id());
        boolean isLeader = snapshot.state()
                .lease()
                .map(Lease::holder)
                .filter(member.id()::equals)
                .isPresent();
        json.put("name", member.id().name());
        json.put("role", isLeader ? "leader" : standbyRole(member, snapshot));
        json.put("state", state(status));
        status.flatMap(NodeStatus::httpUrl)
                .filter(url ->
                        MemberUrls.leadsTo(member, url, snapshot.identity().node()))
                .ifPresent(url -> json.put("api_url", url + "/patroni"));
        int colon = member.postgresAddress().lastIndexOf(':');
        json.put("host", member.postgresAddress().substring(0, colon).replaceAll("[\\[\\]]", ""));
        json.put("port", Integer.parseInt(member.postgresAddress().substring(colon + 1)));
        json.put("timeline", timeline(member, snapshot));
        if (status.filter(reported -> reported.remarks().isRestartPending()).isPresent()) {
            json.put("pending_restart", true);
        }
        PatroniSchedule.addRestart(json, snapshot, member.id());
        if (!isLeader) {
            status.flatMap(primary::notReplayed)
                    .ifPresentOrElse(lag -> json.put("lag", lag), () -> json.put("lag", "unknown"));
        }
    }

    /**
     * Returns the timeline of the member. For a node that is not reporting, this is the last known timeline, because
     * consumers expect a number.
     */
    private static long timeline(Member member, NodeSnapshot snapshot) {
        return snapshot.lastStatusOf(member.id())
                .flatMap(NodeStatus::timeline)
                .or(() -> snapshot.state().history().stream()
                        .reduce((earlier, later) -> later)
                        .map(Promotion::timeline))
                .map(Timeline::number)
                .orElse(FIRST_TIMELINE);
    }

    private static String standbyRole(Member member, NodeSnapshot snapshot) {
        if (!snapshot.isInSyncSet(member.id())) {
            return snapshot.isStandbyLeader(member.id()) ? "standby_leader" : "replica";
        }
        return snapshot.isSynchronous(member.id()) ? "sync_standby" : "quorum_standby";
    }

    private static String state(Optional<NodeStatus> status) {
        boolean isStreaming = status.map(NodeStatus::state)
                .filter(state -> state == NodeState.STREAMING)
                .isPresent();
        return isStreaming ? "streaming" : PatroniState.of(status).label;
    }
}
