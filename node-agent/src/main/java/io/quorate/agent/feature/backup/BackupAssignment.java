package io.quorate.agent.feature.backup;

import io.quorate.agent.core.observation.BackupReport;
import io.quorate.agent.core.observation.NodeState;
import io.quorate.agent.core.observation.RepositoryReport;
import io.quorate.agent.core.observation.SeenStatus;
import io.quorate.agent.feature.backup.model.KnownBackups.Verification;
import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.DatabaseReplacement;
import io.quorate.consensus.model.Member;
import io.quorate.consensus.model.NodeId;
import io.quorate.consensus.model.Promotion;
import java.time.Duration;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.stream.Collectors;

/**
 * Determines which backup work is assigned to this node, based on the cluster state and the status of the other nodes.
 * This class has no side effects.
 *
 * @param statuses the latest status of every node, including this one
 * @param repo the number of the repository to which the reports of the other nodes refer
 */
record BackupAssignment(NodeId self, ClusterState state, Map<NodeId, SeenStatus> statuses, int repo) {
    /** If a node has not reported for this long, the next standby takes over the verification of backups. */
    private static final Duration ABSENCE_LIMIT = Duration.ofMinutes(1);

    private static final Duration REPORTING = Duration.ofSeconds(5);

    BackupAssignment(NodeId self, ClusterState state, Map<NodeId, SeenStatus> statuses) {
        this(self, state, statuses, 1);
    }

    BackupAssignment inRepo(int number) {
        return new BackupAssignment(self, state, statuses, number);
    }

    /** Returns what a node reports about this repository. */
    BackupReport reportOf(SeenStatus seen) {
        BackupReport first = seen.status().remarks().backups();
        return repo == 1 ? first : first.repo2().orElse(BackupReport.NONE);
    }

    /**
     * Returns true if this node is the primary and is not in maintenance mode. Only such a node takes backups and
     * dumps.
     */
    boolean isPrimary() {
        return primary().equals(Optional.of(self)) && !state.isInMaintenance(self);
    }

    private Optional<NodeId> primary() {
        return state.primary().map(Promotion::holder);
    }

    /**
     * Returns true if this node should verify backups. A test restore is heavy on I/O, so it runs on the first
     * streaming standby by name. The primary runs it only if the cluster has no other data node.
     */
    boolean shouldVerifyBackups() {
        List<NodeId> others = state.members().values().stream()
                .filter(Member::isPromotable)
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
                        .filter(seen ->
                                seen.isFresh(ABSENCE_LIMIT) && seen.status().state() == NodeState.STREAMING)
                        .isPresent();
    }

    /** Returns true if any other node reports damage. pgBackRest chooses the standby itself, so none may then be used. */
    boolean hasDamagedStandby() {
        return statuses.values().stream()
                .map(SeenStatus::status)
                .anyMatch(status -> !status.node().equals(self)
                        && state.members().containsKey(status.node())
                        && status.remarks().reportsDamage());
    }

    /** Returns true if the primary reports a backup of the cluster's current data. */
    boolean hasCurrentBackup() {
        return primary()
                .map(statuses::get)
                .flatMap(seen -> age(seen, BackupReport::backupAge))
                .isPresent();
    }

    /** Returns the time since another node last verified a backup of the cluster's current data. */
    Optional<Duration> peerVerificationAge() {
        return statuses.values().stream()
                .filter(seen -> !seen.status().node().equals(self))
                .flatMap(seen -> age(seen, BackupReport::verificationAge).stream())
                .min(Duration::compareTo);
    }

    /** Returns the last verification by another node that names its backup. */
    Optional<Verification> peerVerification(Instant now) {
        return statuses.values().stream()
                .filter(seen -> !seen.status().node().equals(self))
                .flatMap(seen -> verificationBy(seen, now).stream())
                .max(Comparator.comparing(Verification::at));
    }

    private Optional<Verification> verificationBy(SeenStatus seen, Instant now) {
        return age(seen, BackupReport::verificationAge)
                .flatMap(age -> reportOf(seen)
                        .repository()
                        .verifiedBackup()
                        .flatMap(label -> state.systemIdentifier()
                                .map(system -> new Verification(label, system, now.minus(age)))));
    }

    private Optional<Duration> age(SeenStatus seen, Function<BackupReport, Optional<Duration>> which) {
        return seen.status().systemIdentifier().equals(state.systemIdentifier())
                ? which.apply(reportOf(seen)).map(seen.age()::plus)
                : Optional.empty();
    }

    /** Returns the statuses of the other nodes that have reported recently and have backups configured. */
    Map<NodeId, SeenStatus> reportingPeers() {
        Map<NodeId, SeenStatus> peers = new TreeMap<>(statuses);
        peers.remove(self);
        peers.values()
                .removeIf(seen -> !seen.isFresh(REPORTING) || !reportOf(seen).areEnabled());
        return peers;
    }

    /** Returns the primary's view of the repository, if the primary is another node and has found this stanza. */
    Optional<RepositoryReport> repositoryOfPrimary(String stanzaId) {
        return primary()
                .map(reportingPeers()::get)
                .map(seen -> reportOf(seen).repository())
                .filter(report -> report.stanzaId().equals(Optional.of(stanzaId)));
    }

    /** Returns the system identifiers that the cluster had before its current one, as unsigned numbers. */
    Set<Long> previousSystemIdentifiers() {
        return state.replacements().stream().map(DatabaseReplacement::before).collect(Collectors.toSet());
    }
}
