package io.quorate.client.server;

import io.quorate.proto.v1.PendingRestart;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * What takes effect on each node when its PostgreSQL is started the next time.
 *
 * @param byNode by the node's name; who does not answer is not there
 */
public record PendingSettings(Map<String, List<PendingRestart>> byNode) {
    public static final PendingSettings NONE = new PendingSettings(Map.of());

    public PendingSettings {
        byNode = Map.copyOf(byNode);
    }

    public List<PendingRestart> of(String node) {
        return byNode.getOrDefault(node, List.of());
    }

    /** The parameters of which this node, as the primary, gets less when it is restarted in place. */
    Set<String> lowered(String primary) {
        return of(primary).stream()
                .filter(PendingRestart::getPrimaryFirst)
                .map(PendingRestart::getParameter)
                .collect(Collectors.toSet());
    }

    /** Something that takes effect whatever the primary has. */
    boolean hasOthers(String node) {
        return of(node).stream().anyMatch(setting -> !setting.getPrimaryFirst());
    }

    /** It cannot have less of one of these before the primary has. */
    public boolean isLoweredWith(String node, Set<String> parameters) {
        return lowered(node).stream().anyMatch(parameters::contains);
    }

    /** A restart of this node changes something, if the primary is restarted before it where it has to be. */
    public boolean isWaiting(String node, String primary) {
        return hasOthers(node) || isLoweredWith(node, lowered(primary));
    }
}
