package io.quorate.agent.backup;

import io.quorate.agent.observation.BackupReport;
import io.quorate.agent.observation.NodeState;
import io.quorate.agent.observation.RepositoryReport;
import io.quorate.agent.observation.SeenStatus;
import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.DatabaseReplacement;
import io.quorate.consensus.model.Member;
import io.quorate.consensus.model.NodeId;
import io.quorate.consensus.model.Promotion;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.stream.Collectors;

/**
 * What falls to this node, by what it knows of the others. Pure.
 *
 * @param statuses the last of every node, this one included
 */
record Duties(NodeId self, ClusterState state, Map<NodeId, SeenStatus> statuses) {
    /** A node that is away for so long gives the proof up to the next one. */
    private static final Duration AWAY = Duration.ofMinutes(1);

    private static final Duration REPORTING = Duration.ofSeconds(5);

    /** Backups and dumps are the primary's. */
    boolean isPrimary() {
        return primary().equals(Optional.of(self)) && !state.isInMaintenance(self);
    }

    private Optional<NodeId> primary() {
        return state.primary().map(Promotion::holder);
    }

    /** The first standby that streams can spare it best; the primary only where no other node has data. */
    boolean isProver() {
        List<NodeId> others = state.members().values().stream()
                .filter(Member::isData)
                .map(Member::id)
                .filter(node -> !primary().equals(Optional.of(node)))
                .sorted()
                .toList();
        return others.isEmpty()
                ? isPrimary()
                : others.stream().filter(this::streams).findFirst().equals(Optional.of(self));
    }

    private boolean streams(NodeId node) {
        return !state.isInMaintenance(node)
                && Optional.ofNullable(statuses.get(node))
                        .filter(seen -> seen.isFresh(AWAY) && seen.status().state() == NodeState.STREAMING)
                        .isPresent();
    }

    /** The primary knows of one of the present data. */
    boolean isThereBackup() {
        return primary()
                .map(statuses::get)
                .flatMap(seen -> age(seen, BackupReport::backupAge))
                .isPresent();
    }

    /** Since another node has proved one of the present data. */
    Optional<Duration> proofOfOthers() {
        return statuses.values().stream()
                .filter(seen -> !seen.status().node().equals(self))
                .flatMap(seen -> age(seen, BackupReport::proofAge).stream())
                .min(Duration::compareTo);
    }

    private Optional<Duration> age(SeenStatus seen, Function<BackupReport, Optional<Duration>> which) {
        return seen.status().systemIdentifier().equals(state.systemIdentifier())
                ? which.apply(seen.status().remarks().backups()).map(seen.age()::plus)
                : Optional.empty();
    }

    /** Returns the backup reports of the other nodes that are up to date, with their ages. */
    Map<NodeId, SeenStatus> reportingPeers() {
        Map<NodeId, SeenStatus> peers = new TreeMap<>(statuses);
        peers.remove(self);
        peers.values()
                .removeIf(seen -> !seen.isFresh(REPORTING)
                        || !seen.status().remarks().backups().areWanted());
        return peers;
    }

    /** Returns what the primary sees in the repository, if it is another node and has found this stanza. */
    Optional<RepositoryReport> repositoryOfPrimary(String stanzaId) {
        return primary()
                .map(reportingPeers()::get)
                .map(seen -> seen.status().remarks().backups().repository())
                .filter(report -> report.stanzaId().equals(Optional.of(stanzaId)));
    }

    /** Identifiers of the database systems that the cluster had before, unsigned. */
    Set<Long> earlierSystems() {
        return state.replacements().stream().map(DatabaseReplacement::before).collect(Collectors.toSet());
    }
}
