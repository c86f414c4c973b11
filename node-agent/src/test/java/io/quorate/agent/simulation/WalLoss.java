package io.quorate.agent.simulation;

import io.quorate.agent.core.observation.NodeStatus;
import io.quorate.consensus.command.ClusterCommand;
import io.quorate.consensus.command.ClusterCommand.GrantLease;
import io.quorate.consensus.command.ClusterCommand.RenewLease;
import io.quorate.consensus.command.ClusterCommand.RenewLeaseFor;
import io.quorate.consensus.command.ClusterCommand.ReportPromoted;
import io.quorate.consensus.command.Evidence;
import io.quorate.consensus.command.Promise;
import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.Epoch;
import io.quorate.consensus.model.Lease;
import io.quorate.consensus.model.NodeId;
import io.quorate.consensus.model.Vacancy;
import io.quorate.consensus.model.WalPosition;
import java.util.EnumSet;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/**
 * Checks that the cluster does not rely on a node while there is evidence that it has lost WAL, and that the other nodes
 * keep their copies of the acknowledged writes. Also determines which writes the other invariants cannot demand.
 */
final class WalLoss implements Invariant {
    private final World world;
    private final Set<WalLossOutcome> outcomes = EnumSet.noneOf(WalLossOutcome.class);
    private final Map<Wal, NodeId> acknowledgedBy = new LinkedHashMap<>();
    private final Set<Wal> withoutCopy = new HashSet<>();
    private final Set<NodeId> mayDiscard = new HashSet<>();
    private Optional<ShortenedWal> loss = Optional.empty();

    /** The loss, until the node is cloned or has legitimately continued from its shorter WAL. */
    private Optional<ShortenedWal> unrepaired = Optional.empty();

    private Optional<WalPosition> renewed = Optional.empty();
    private Optional<Promise> elected = Optional.empty();
    private boolean isForced;

    /** True if the WAL was lost after the check of the current promotion, so that only the fork can show the loss. */
    private boolean isAfterCheck;

    WalLoss(World world) {
        this.world = world;
    }

    void occurred(Host host, Wal before, boolean isDuringPromotion) {
        loss = Optional.of(new ShortenedWal(world, host, before));
        unrepaired = loss;
        isAfterCheck = isDuringPromotion;
        ClusterState state = world.newest();
        if (state.lease().filter(lease -> lease.holder().equals(host.id())).isEmpty()) {
            outcomes.add(WalLossOutcome.LOST_BY_STANDBY);
        } else {
            outcomes.add(
                    state.primary().isPresent() ? WalLossOutcome.LOST_BY_PRIMARY : WalLossOutcome.LOST_BY_ELECTED_NODE);
        }
        before.beyond(host.postgres().disk.wal).stream()
                .filter(record -> world.others(host.id()).stream()
                        .noneMatch(other -> !other.disk.isHalfCopied && record.isPrefixOf(other.disk.flushedWal())))
                .forEach(withoutCopy::add);
    }

    boolean hasOccurred() {
        return loss.isPresent();
    }

    Set<WalLossOutcome> outcomes() {
        return Set.copyOf(outcomes);
    }

    void reinitRequested(NodeId node) {
        mayDiscard.add(node);
    }

    boolean isReinitRequested(NodeId node) {
        return mayDiscard.contains(node);
    }

    /** Returns true if the loss explains that the given primary lacks the record. */
    boolean excuses(SimPostgres primary, Wal record) {
        return loss.filter(wal -> wal.includes(record)).isPresent()
                && (withoutCopy.contains(record)
                        || outcomes.contains(WalLossOutcome.USED_WITHOUT_EVIDENCE)
                        || (isAfterCheck && unrepairedOn(primary.node).isPresent() && !primary.admitsClients()));
    }

    @Override
    public void check() {
        unrepaired.ifPresent(ShortenedWal::forgetUnreachable);
        for (Host host : world.hosts()) {
            if (host.postgres().disk.isMarkedDamaged) {
                if (loss.filter(wal -> wal.host == host).isEmpty()) {
                    throw new Violation(host.id() + " is marked as damaged, but has lost no WAL: " + host);
                }
                outcomes.add(WalLossOutcome.DETECTED);
            }
        }
    }

    @Override
    public void published(NodeStatus status) {
        if (status.isRewindRefused()) {
            SimPostgres server = world.host(status.node()).postgres();
            if (loss.filter(wal -> wal.isPartlyOn(server)).isEmpty() && !mayDiscard.contains(server.node)) {
                throw new Violation(server.node + " refuses a rewind, but has no WAL that was lost: " + server);
            }
            outcomes.add(WalLossOutcome.REWIND_REFUSED);
        }
    }

    @Override
    public void acknowledged(SimPostgres primary, Wal write) {
        acknowledgedBy.put(write, primary.node);
    }

    @Override
    public void committed(ClusterCommand command) {
        if (command instanceof RenewLease renewal) {
            renewed = renewal.position().or(() -> renewed);
        } else if (command instanceof RenewLeaseFor renewal) {
            renewed = renewal.position().or(() -> renewed);
        } else if (command instanceof GrantLease grant) {
            granted(grant);
        } else if (command instanceof ReportPromoted report) {
            unrepairedOn(report.holder())
                    .filter(wal -> report.timeline().isAfter(wal.kept.timeline()))
                    .filter(wal -> wal.host.postgres().disk.wal.timeline().equals(report.timeline()))
                    .ifPresent(wal -> {
                        if (!isForced) {
                            requireNoEvidence(wal, "is recorded as the primary", false);
                        }
                        unrepaired = Optional.empty();
                    });
            renewed =
                    renewed.filter(any -> world.newest().primary().orElseThrow().number() > 1);
        }
    }

    private void granted(GrantLease grant) {
        isForced = grant.evidence() instanceof Evidence.OperatorChoice;
        if (isForced) {
            outcomes.add(WalLossOutcome.FORCED_FAILOVER);
        }
        Lease lease = world.newest().lease().orElseThrow();
        boolean arePromisesCounted =
                lease.predecessor().filter(Vacancy::positionIsFinal).isEmpty();
        List<Promise> promises = grant.evidence() instanceof Evidence.Promises given ? given.promises() : List.of();
        for (Promise promise : promises) {
            unrepairedOn(promise.node())
                    .filter(wal -> arePromisesCounted
                            && promise.incarnation().equals(wal.incarnation)
                            && !wal.includes(promise.position()))
                    .ifPresent(wal -> requireNoEvidence(wal, "has its promise counted", true));
        }
        elected = promises.stream()
                .filter(promise -> promise.node().equals(grant.holder())
                        && lease.completeness().isPresent())
                .findFirst();
        isAfterCheck = false;
    }

    @Override
    public void promotionCalled(NodeId node, Epoch epoch) {
        if (!isForced && !isAfterCheck) {
            unrepairedOn(node).ifPresent(wal -> requireNoEvidence(wal, "is promoted", true));
        }
    }

    /** Checks a server that begins to follow a primary or to be rewound. */
    void rejoins(SimPostgres server, String how) {
        unrepairedOn(server.node).ifPresent(wal -> {
            requireNoEvidence(wal, how, false);
            unrepaired = Optional.empty();
        });
    }

    /** Checks a clone or a rewind that begins to replace the server's WAL by that of the source. */
    void overwrites(SimPostgres server, Wal source) {
        unrepaired = unrepaired.filter(wal -> wal.host.postgres() != server);
        loss.filter(wal -> !mayDiscard.contains(server.node)).ifPresent(wal -> {
            Wal own = server.disk.flushedWal();
            for (Wal record : own.beyond(own.sharedWith(source))) {
                if (wal.host.id().equals(acknowledgedBy.get(record))
                        && world.guarantees().protects(record.epoch())) {
                    throw new Violation(
                            server.node + " discards its copy of the acknowledged " + record + ": " + server);
                }
            }
        });
    }

    private Optional<ShortenedWal> unrepairedOn(NodeId node) {
        return unrepaired.filter(wal -> wal.host.id().equals(node));
    }

    private void requireNoEvidence(ShortenedWal wal, String use, boolean mustAskStandbys) {
        Optional<String> evidence = evidence(wal, mustAskStandbys);
        if (evidence.isPresent()) {
            throw new Violation(wal.host.id() + " " + use + " although " + evidence.get()
                    + " shows that it has lost the WAL after " + wal.kept + ": " + wal.host.postgres());
        }
        outcomes.add(WalLossOutcome.USED_WITHOUT_EVIDENCE);
    }

    private Optional<String> evidence(ShortenedWal wal, boolean mustAskStandbys) {
        if (wal.host.postgres().disk.isMarkedDamaged) {
            return Optional.of("its mark");
        }
        if (wal.isInOwnRecord()) {
            return Optional.of("its flush record");
        }
        Stream<WalPosition> forks = wal.host.raft().applied().state().history().stream()
                .map(promotion -> new WalPosition(promotion.parentTimeline(), promotion.forkLsn()));
        if (Stream.concat(renewed.stream(), forks).anyMatch(wal::wasWrittenAsPrimary)
                || elected.filter(promise ->
                                promise.incarnation().equals(wal.incarnation) && wal.includes(promise.position()))
                        .isPresent()) {
            return Optional.of("the Raft log");
        }
        return Optional.of("a reachable standby").filter(any -> mustAskStandbys && wal.isOnReachableStandby());
    }
}
