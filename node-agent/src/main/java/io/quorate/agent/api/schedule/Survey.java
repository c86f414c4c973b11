package io.quorate.agent.api.schedule;

import io.quorate.agent.core.decision.operator.SwitchoverLosses;
import io.quorate.common.status.PendingSettings;
import io.quorate.consensus.model.NodeId;
import io.quorate.proto.v1.CheckNodeReply;
import io.quorate.proto.v1.PendingRestart;
import io.quorate.proto.v1.ServerFigures;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * The clocks and the pending parameters of the members that responded to one round of requests.
 *
 * @param losses what a switchover would lose; determined only if the survey is for a plan or for a switchover step
 */
record Survey(Map<NodeId, CheckNodeReply> replies, SwitchoverLosses losses) {
    private static final Duration MAX_CLOCK_DIFFERENCE = Duration.ofSeconds(30);

    static final String NO_TIME = "could not find a majority of the members whose clocks agree within "
            + MAX_CLOCK_DIFFERENCE.toSeconds() + " s: run 'clusterctl check clock'";

    /**
     * Returns the latest time that a majority of agreeing clocks has reached, or empty if there is no such majority. A
     * minority of wrong clocks can therefore never start an operation early.
     */
    Optional<Long> timeMs(int members) {
        List<Long> clocks = replies.values().stream()
                .map(CheckNodeReply::getClockMs)
                .sorted()
                .toList();
        int others = members / 2;
        for (int first = clocks.size() - 1 - others; first >= 0; first--) {
            if (clocks.get(first + others) - clocks.get(first) <= MAX_CLOCK_DIFFERENCE.toMillis()) {
                return Optional.of(clocks.get(first));
            }
        }
        return Optional.empty();
    }

    Survey with(SwitchoverLosses found) {
        return new Survey(replies, found);
    }

    /** Returns the report of the node's PostgreSQL server, or empty if the agent or the server did not respond. */
    Optional<ServerFigures> server(NodeId node) {
        return Optional.ofNullable(replies.get(node))
                .filter(CheckNodeReply::hasServer)
                .map(CheckNodeReply::getServer);
    }

    PendingSettings pending() {
        Map<String, List<PendingRestart>> byNode = new HashMap<>();
        replies.keySet()
                .forEach(node ->
                        server(node).ifPresent(server -> byNode.put(node.name(), server.getPendingRestartsList())));
        return new PendingSettings(byNode);
    }
}
