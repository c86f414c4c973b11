package io.quorate.agent.core.decision.sync;

import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.NodeId;
import io.quorate.consensus.model.SitePolicy;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;

/**
 * Restricts the synchronous standbys so that every commit reaches another site. {@code synchronous_standby_names} is one
 * list with one count, so it forces a remote copy exactly if it has fewer local standbys than a commit needs.
 */
public record SiteSelection(ClusterState state, NodeId primary) {
    /** Returns true if the node is in another site than the primary, and the policy takes sites into account. */
    public boolean isRemote(NodeId node) {
        return state.settings().sites().synchronousSite() != SitePolicy.SynchronousSite.ANY
                && state.layout().areRemote(primary, node);
    }

    /**
     * Returns the remote standbys among the available ones, and as many local standbys as {@code acknowledgements} needs in
     * addition. Without a remote standby, the policy decides between all standbys and none.
     */
    public Set<NodeId> select(Collection<NodeId> available) {
        Set<NodeId> selected = available.stream().filter(this::isRemote).collect(Collectors.toCollection(TreeSet::new));
        if (selected.isEmpty()) {
            return state.settings().sites().requiresRemote() ? selected : new TreeSet<>(available);
        }
        available.stream()
                .filter(node -> !isRemote(node))
                .sorted(Comparator.comparing((NodeId node) -> !state.isReliedOn(node))
                        .thenComparing(Comparator.naturalOrder()))
                .limit(Math.max(0, state.settings().acknowledgements() - selected.size()))
                .forEach(selected::add);
        return selected;
    }

    /** Returns the recorded standbys that could acknowledge a commit by themselves although the policy forbids that. */
    public List<NodeId> forbidden() {
        List<NodeId> local = state.established().stream()
                .flatMap(record -> record.members().keySet().stream())
                .filter(node -> !isRemote(node))
                .toList();
        return state.settings().sites().requiresRemote()
                        && local.size() >= state.settings().acknowledgements()
                ? local
                : List.of();
    }

    /** Returns how many of the available standbys commits could use, which is none if a required remote one is missing. */
    public int usable(Collection<NodeId> available) {
        return select(available).isEmpty() ? 0 : available.size();
    }
}
