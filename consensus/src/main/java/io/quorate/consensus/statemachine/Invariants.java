package io.quorate.consensus.statemachine;

import io.quorate.consensus.command.ClusterCommand;
import io.quorate.consensus.command.EagerFormat;
import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.Lease;
import io.quorate.consensus.model.Member;
import io.quorate.consensus.model.NodeId;
import io.quorate.consensus.model.PauseState.Kind;
import io.quorate.consensus.model.ReservedTimeline;
import io.quorate.consensus.model.Switchover;
import io.quorate.consensus.model.SyncReplication;
import io.quorate.consensus.model.Vacancy;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Checks the invariants of the cluster state after every command, independently of the command's preconditions. */
public final class Invariants {
    private Invariants() {}

    /**
     * Returns a description of each violated invariant, or an empty list if all invariants hold. This method has no
     * side effects.
     */
    public static List<String> violations(ClusterState before, ClusterState after) {
        Violations violations = new Violations();
        checkBootstrap(before, after, violations);
        violations.addUnless(
                after.formatVersion() >= before.formatVersion(),
                "the format version decreased from " + before.formatVersion() + " to " + after.formatVersion());
        if (!before.isBootstrapped() && after.recovery() > 0) {
            checkVacancy(after, violations);
            HistoryInvariants.checkAll(after.history(), violations);
            violations.addAll(QuorumRecovery.violations(after));
            return violations.messages();
        }
        checkEpochs(before, after, violations);
        checkHolder(after, violations);
        checkSameLease(before, after, violations);
        checkSuspicion(before, after, violations);
        checkVacancy(after, violations);
        checkPause(before, after, violations);
        checkSwitchovers(before, after, violations);
        checkTimelines(before, after, violations);
        checkSync(before, after, violations);
        checkSettings(before, after, violations);
        checkPolicy(before, after, violations);
        checkDetach(before, after, violations);
        HistoryInvariants.check(before, after, violations);
        return violations.messages();
    }

    private static void checkBootstrap(ClusterState before, ClusterState after, Violations violations) {
        if (before.isBootstrapped()) {
            violations.addUnless(after.cluster().equals(before.cluster()), "the cluster's name has changed");
            checkMembers(before, after, violations);
        }
        if (after.isBootstrapped()) {
            violations.addUnless(
                    after.members().values().stream().anyMatch(Member::isData), "no member runs PostgreSQL");
        } else {
            violations.addUnless(
                    after.lastEpoch().equals(ClusterState.EMPTY.lastEpoch()),
                    "a lease was granted before the cluster was created");
        }
        if (before.systemIdentifier().isPresent()) {
            violations.addUnless(
                    after.systemIdentifier().equals(before.systemIdentifier()) || isReplaced(before, after),
                    "the system identifier has changed");
        }
    }

    /**
     * Returns true if the lease holder has recorded a database replacement that leads directly from the old system
     * identifier to the new one.
     */
    private static boolean isReplaced(ClusterState before, ClusterState after) {
        if (after.replacements().equals(before.replacements())) {
            return false;
        }
        return after.lastReplacement()
                .filter(last -> {
                    boolean leadsFromOldToNew = before.systemIdentifier().equals(Optional.of(last.before()))
                            && after.systemIdentifier().equals(Optional.of(last.after()));
                    boolean isByHolder = after.lease()
                            .filter(lease -> lease.isHeldBy(last.holder(), last.epoch()))
                            .isPresent();
                    return leadsFromOldToNew && isByHolder;
                })
                .isPresent();
    }

    /**
     * Checks that at most one member was added, removed or replaced, and that a new member has a Raft incarnation that
     * was never used before.
     */
    private static void checkMembers(ClusterState before, ClusterState after, Violations violations) {
        Map<NodeId, Integer> added = raftIdentities(after);
        added.entrySet().removeAll(raftIdentities(before).entrySet());
        Map<NodeId, Integer> removed = raftIdentities(before);
        removed.entrySet().removeAll(raftIdentities(after).entrySet());
        violations.addUnless(added.size() <= 1 && removed.size() <= 1, "several members have changed at once");
        violations.addUnless(
                after.lastRaftIncarnation() == before.lastRaftIncarnation() + added.size()
                        && added.values().stream().allMatch(number -> number == after.lastRaftIncarnation()),
                "a member does not have a new, unique Raft incarnation");
        // A repaired member keeps its data, and with it its place in the record.
        after.members()
                .values()
                .forEach(member -> member.repair().ifPresent(repair -> removed.remove(member.id(), repair.replaced())));
        removed.keySet()
                .forEach(node -> violations.addUnless(
                        after.sync()
                                .filter(sync -> sync.holder().equals(node)
                                        || sync.members().containsKey(node))
                                .isEmpty(),
                        "removed member " + node + " is still in the synchronous replication record"));
    }

    private static Map<NodeId, Integer> raftIdentities(ClusterState state) {
        Map<NodeId, Integer> identities = new HashMap<>();
        state.members().forEach((node, member) -> identities.put(node, member.raftIncarnation()));
        return identities;
    }

    private static void checkSettings(ClusterState before, ClusterState after, Violations violations) {
        long last = before.postgresSettings().number();
        violations.addUnless(
                after.postgresSettings().equals(before.postgresSettings())
                        || after.postgresSettings().number() == last + 1,
                "the settings version changed from " + last + " to "
                        + after.postgresSettings().number() + " instead of increasing by one");
    }

    private static void checkPolicy(ClusterState before, ClusterState after, Violations violations) {
        violations.addUnless(
                after.desiredPolicy().settings().equals(after.settings()),
                "the settings differ from the last version of the policy");
        boolean keepsActivePolicy =
                after.policies().activeNumber() == before.policies().activeNumber();
        boolean activatesDesiredPolicy =
                after.policies().activeNumber() == before.policies().number();
        violations.addUnless(
                keepsActivePolicy
                        || (activatesDesiredPolicy && after.established().isPresent()),
                "a policy became active that was not desired, or outside an established epoch");
        violations.addUnless(
                !after.policies().isPending() || after.suspectedAtRenewal().isEmpty(),
                "the lease holder is suspected during a change of the policy");
    }

    private static void checkEpochs(ClusterState before, ClusterState after, Violations violations) {
        boolean isSame = after.lastEpoch().equals(before.lastEpoch());
        boolean isNext = after.lastEpoch().equals(before.lastEpoch().next());
        violations.addUnless(
                isSame || isNext,
                "the epoch changed from " + before.lastEpoch() + " to " + after.lastEpoch()
                        + " instead of increasing by one");
        boolean hasLeaseOrSyncRecord = after.lease().isPresent() || after.sync().isPresent();
        violations.addUnless(
                !after.isFollowing() || !hasLeaseOrSyncRecord,
                "a standby cluster has a lease holder or synchronous standbys");
        if (isNext && !after.isFollowing()) {
            violations.addUnless(
                    before.lease().isEmpty() || before.suspectedAtRenewal().isPresent(),
                    "a lease was granted while the previous lease was still held");
            violations.addUnless(!before.isLeasePaused(), "a lease was granted while the cluster was paused");
            violations.addUnless(after.lease().isPresent(), "a new epoch started without a lease holder");
        }
        if (isSame && before.lease().isEmpty()) {
            violations.addUnless(after.lease().isEmpty(), "a lease that had ended is held again");
        }
    }

    private static void checkHolder(ClusterState after, Violations violations) {
        if (after.lease().isEmpty()) {
            return;
        }
        Lease lease = after.lease().get();
        Member holder = after.members().get(lease.holder());
        violations.addUnless(
                holder != null && holder.isPromotable(),
                "the lease holder " + lease.holder() + " is not a data member");
        violations.addUnless(
                holder == null || !holder.isMaintenanceRequested(),
                "the lease holder " + lease.holder() + " is in maintenance mode");
        violations.addUnless(
                lease.epoch().equals(after.lastEpoch()),
                "the lease has epoch " + lease.epoch() + ", but the last epoch is " + after.lastEpoch());
        violations.addUnless(
                !lease.duration().isNegative() && !lease.duration().isZero(), "the lease duration is not positive");
        violations.addUnless(lease.renewals() >= 0, "the lease has a negative renewal count: " + lease.renewals());
        violations.addUnless(
                lease.possibleLossBytes() >= 0,
                "the possible WAL loss is negative: " + lease.possibleLossBytes() + " bytes");
    }

    private static void checkSameLease(ClusterState before, ClusterState after, Violations violations) {
        if (before.lease().isEmpty() || after.lease().isEmpty()) {
            return;
        }
        Lease old = before.lease().get();
        Lease now = after.lease().get();
        if (!old.epoch().equals(now.epoch())) {
            return;
        }
        violations.addUnless(
                now.holder().equals(old.holder()),
                "epoch " + now.epoch() + " has two lease holders, " + old.holder() + " and " + now.holder());
        violations.addUnless(
                now.renewals() == old.renewals() || now.renewals() == old.renewals() + 1,
                "the renewal count changed from " + old.renewals() + " to " + now.renewals()
                        + " instead of increasing by one");
        boolean isShortened = now.duration().compareTo(old.duration()) < 0;
        boolean mayBeShortened =
                now.renewals() > old.renewals() && after.formatVersion() >= ClusterCommand.RENEWAL_FORMAT;
        boolean lastsConfiguredDuration =
                now.duration().compareTo(after.settings().leaseDuration()) >= 0;
        violations.addUnless(
                !isShortened || (mayBeShortened && lastsConfiguredDuration),
                "the lease was shortened within its epoch");
        boolean hasValidPredecessor = now.predecessor().equals(old.predecessor()) || isReplaced(before, after);
        violations.addUnless(
                now.possibleLossBytes() == old.possibleLossBytes() && hasValidPredecessor,
                "the possible WAL loss or the predecessor of the lease changed within its epoch");
    }

    /**
     * Checks the invariants of eager failover. A suspicion must end exactly when the lease is renewed, because standbys
     * use the renewal count as the only sign that it has ended.
     */
    private static void checkSuspicion(ClusterState before, ClusterState after, Violations violations) {
        violations.addUnless(
                !after.settings().eagerFailover() || after.formatVersion() >= EagerFormat.VERSION,
                "eager failover is enabled in a format version that does not support it");
        if (after.suspectedAtRenewal().isPresent()) {
            violations.addUnless(
                    after.settings().eagerFailover()
                            && after.established().isPresent()
                            && after.pause().kind() == Kind.RUNNING,
                    "the lease holder is suspected although eager failover is disabled, the epoch is not established, or the cluster is paused");
        }
        if (before.suspectedAtRenewal().isPresent() && after.lastEpoch().equals(before.lastEpoch())) {
            after.lease().ifPresent(lease -> {
                boolean isRenewed =
                        lease.renewals() > before.suspectedAtRenewal().orElseThrow();
                boolean hasSuspicionEnded = !lease.isSuspected();
                violations.addUnless(
                        hasSuspicionEnded == isRenewed,
                        "a suspicion of the lease holder ended without a lease renewal, or continued after one");
            });
        }
    }

    private static void checkVacancy(ClusterState after, Violations violations) {
        boolean wasGranted = after.lastEpoch().number() > 0 && !after.isFollowing();
        violations.addUnless(
                after.vacancy().isPresent() == (wasGranted && after.lease().isEmpty()),
                "the record of the previous lease must exist exactly when a lease has ended and no node holds a new one");
        if (after.vacancy().isPresent()) {
            Vacancy vacancy = after.vacancy().get();
            violations.addUnless(
                    vacancy.epoch().equals(after.lastEpoch()),
                    "the previous lease has epoch " + vacancy.epoch() + ", but the last epoch is " + after.lastEpoch());
            violations.addUnless(
                    vacancy.position().isPresent() || !vacancy.positionIsFinal(),
                    "the WAL position of the previous lease is marked as final but is missing");
        }
    }

    private static void checkPause(ClusterState before, ClusterState after, Violations violations) {
        violations.addUnless(
                after.pause().resumeNumber() >= before.pause().resumeNumber(), "the resume number has decreased");
        violations.addUnless(
                !after.pause().isStopped() || after.pause().kind() == Kind.PAUSED,
                "the cluster is stopped but not paused");
        violations.addUnless(
                after.pause().kind() != Kind.RESUMING || after.lease().isPresent(),
                "the cluster is resuming, but there is no lease holder to complete the resume");
        boolean hadPausedLease = before.isLeasePaused() && before.lease().isPresent();
        boolean isSameLease =
                after.lease().map(Lease::epoch).equals(before.lease().map(Lease::epoch));
        boolean isReleased = after.vacancy().filter(Vacancy::released).isPresent();
        violations.addUnless(
                !hadPausedLease || isSameLease || isReleased,
                "a paused lease has ended although it was neither released nor declared down");
    }

    private static void checkSwitchovers(ClusterState before, ClusterState after, Violations violations) {
        violations.addUnless(
                after.lastSwitchoverId() >= before.lastSwitchoverId(), "the last switchover ID has decreased");
        Optional<Switchover> pending = after.switchover();
        violations.addUnless(
                pending.isEmpty() || pending.get().id() == after.lastSwitchoverId(),
                "the pending switchover does not have the latest ID");
        violations.addUnless(
                after.lastSwitchover().isEmpty()
                        || after.lastSwitchover().get().switchover().id() <= after.lastSwitchoverId(),
                "a switchover finished that was never started");
        if (pending.isPresent() && after.pause().kind() == Kind.PAUSED) {
            boolean isAllowedInPause = after.formatVersion() >= ClusterCommand.PAUSE_FORMAT
                    && pending.get().kind() == Switchover.Kind.SWITCHOVER
                    && !after.pause().isStopped();
            violations.addUnless(isAllowedInPause, "a switchover is pending while the cluster is paused");
        }
    }

    /**
     * Checks that the node being detached holds the lease until the detach has finished, that no node holds it
     * afterwards, and that a finished detach is never undone.
     */
    private static void checkDetach(ClusterState before, ClusterState after, Violations violations) {
        boolean isUnchanged =
                after.release().equals(before.release()) && after.lastEpoch().equals(before.lastEpoch());
        violations.addUnless(
                !before.isDetached() || isUnchanged, "the cluster state changed after the cluster was detached");
        after.release().ifPresent(release -> {
            violations.addUnless(
                    release.isFinished()
                            ? after.lease().isEmpty()
                            : after.lease()
                                    .filter(lease -> lease.isHeldBy(release.holder(), release.epoch()))
                                    .isPresent(),
                    "the cluster is detached or being detached with the data of " + release.holder()
                            + ", but the lease holder is "
                            + after.lease().map(lease -> lease.holder().name()).orElse("none"));
            violations.addUnless(
                    after.pause().kind() == Kind.RUNNING && after.switchover().isEmpty(),
                    "a cluster that is detached or being detached is paused or has a pending switchover");
        });
    }

    private static void checkTimelines(ClusterState before, ClusterState after, Violations violations) {
        violations.addUnless(
                after.unreported().size() <= ClusterState.MAX_HISTORY,
                "too many unreported timeline reservations are retained: "
                        + after.unreported().size());
        if (before.lastTimeline().isPresent()) {
            ReservedTimeline old = before.lastTimeline().get();
            violations.addUnless(
                    after.lastTimeline()
                            .filter(now -> now.equals(old) || now.timeline().isAfter(old.timeline()))
                            .isPresent(),
                    "the last reserved timeline did not increase: it changed from " + before.lastTimeline() + " to "
                            + after.lastTimeline());
        }
        violations.addUnless(
                after.lastTimeline()
                        .filter(now -> now.epoch().compareTo(after.lastEpoch()) > 0)
                        .isEmpty(),
                "a timeline is reserved in an epoch that was not granted");
    }

    /** Checks that after a replacement of the database, an election can count only on the node that has the new one. */
    private static void checkReplacement(ClusterState before, ClusterState after, Violations violations) {
        Lease lease = after.lease().orElseThrow();
        boolean recordsOnlyHolder = after.sync()
                .filter(sync -> sync.isAlone() && sync.holder().equals(lease.holder()))
                .isPresent();
        boolean hasNoOldPositions =
                lease.position().isEmpty() && lease.predecessor().isEmpty();
        violations.addUnless(
                recordsOnlyHolder && hasNoOldPositions, "the cluster still relies on the replaced database");
        if (!after.lastEpoch().equals(before.lastEpoch())) {
            violations.addUnless(
                    before.lease().isEmpty()
                            && after.established().isEmpty()
                            && after.sync().map(SyncReplication::incarnation).equals(lease.incarnation()),
                    "a restore without a primary ended a lease, established its epoch or recorded other data");
        }
    }

    private static void checkSync(ClusterState before, ClusterState after, Violations violations) {
        if (isReplaced(before, after)) {
            checkReplacement(before, after, violations);
            if (before.lease().isEmpty()) {
                return;
            }
        }
        if (after.sync().equals(before.sync()) || before.isFollowing() != after.isFollowing()) {
            return;
        }
        violations.addUnless(
                after.sync().isPresent(),
                "the synchronous replication record of the last established epoch was removed");
        violations.addUnless(
                after.established().isPresent() && after.primary().isPresent(),
                "the synchronous replication record was changed by a node other than the promoted lease holder");
        after.sync()
                .ifPresent(sync -> sync.members().keySet().forEach(node -> {
                    Member member = after.members().get(node);
                    violations.addUnless(
                            member != null && member.isData(),
                            node + " is in the synchronous replication record but is not a data member");
                }));
        if (before.sync().isPresent() && after.sync().isPresent()) {
            SyncReplication old = before.sync().get();
            SyncReplication now = after.sync().get();
            boolean isOfLaterEpoch = now.epoch().compareTo(old.epoch()) > 0;
            boolean isNextRevision = now.revision() == old.revision() + 1
                    && now.epoch().equals(old.epoch())
                    && now.holder().equals(old.holder())
                    && now.incarnation().equals(old.incarnation());
            violations.addUnless(
                    isOfLaterEpoch || isNextRevision,
                    "the synchronous replication record of " + old.holder() + " in epoch " + old.epoch()
                            + " was replaced out of order by that of " + now.holder() + " in epoch " + now.epoch());
        }
    }

    /** Collects the descriptions of violated invariants. */
    static final class Violations {
        private final List<String> messages = new ArrayList<>();

        void addUnless(boolean holds, String message) {
            if (!holds) {
                messages.add(message);
            }
        }

        void addAll(List<String> more) {
            messages.addAll(more);
        }

        List<String> messages() {
            return List.copyOf(messages);
        }
    }
}
