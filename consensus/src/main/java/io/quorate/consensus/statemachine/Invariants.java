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
        Violations found = new Violations();
        checkFounding(before, after, found);
        found.unless(
                after.formatVersion() >= before.formatVersion(),
                "the format version decreased from " + before.formatVersion() + " to " + after.formatVersion());
        if (!before.isFounded() && after.recovery() > 0) {
            checkVacancy(after, found);
            HistoryInvariants.checkAll(after.history(), found);
            found.addAll(QuorumRecovery.violations(after));
            return found.sentences();
        }
        checkEpochs(before, after, found);
        checkHolder(after, found);
        checkSameLease(before, after, found);
        checkDoubt(before, after, found);
        checkVacancy(after, found);
        checkPause(before, after, found);
        checkSwitchovers(before, after, found);
        checkTimelines(before, after, found);
        checkSync(before, after, found);
        checkSettings(before, after, found);
        checkRelease(before, after, found);
        HistoryInvariants.check(before, after, found);
        return found.sentences();
    }

    private static void checkFounding(ClusterState before, ClusterState after, Violations found) {
        if (before.isFounded()) {
            found.unless(after.cluster().equals(before.cluster()), "the cluster's name has changed");
            checkMembers(before, after, found);
        }
        if (after.isFounded()) {
            found.unless(after.members().values().stream().anyMatch(Member::isData), "no member runs PostgreSQL");
        } else {
            found.unless(
                    after.lastEpoch().equals(ClusterState.EMPTY.lastEpoch()),
                    "a lease was granted before the cluster was created");
        }
        if (before.systemIdentifier().isPresent()) {
            found.unless(
                    after.systemIdentifier().equals(before.systemIdentifier()) || isReplaced(before, after),
                    "the system identifier has changed");
        }
    }

    /**
     * Returns true if the lease holder has recorded a database replacement that leads directly from the old system
     * identifier to the new one.
     */
    private static boolean isReplaced(ClusterState before, ClusterState after) {
        return !after.replacements().equals(before.replacements())
                && after.lastReplacement()
                        .filter(last -> before.systemIdentifier().equals(Optional.of(last.before()))
                                && after.systemIdentifier().equals(Optional.of(last.after()))
                                && after.lease()
                                        .filter(lease -> lease.isHeldBy(last.holder(), last.epoch()))
                                        .isPresent())
                        .isPresent();
    }

    /**
     * Checks that at most one member was added, removed or replaced, and that a new member has a Raft incarnation that
     * was never used before.
     */
    private static void checkMembers(ClusterState before, ClusterState after, Violations found) {
        Map<NodeId, Integer> come = raftIdentities(after);
        come.entrySet().removeAll(raftIdentities(before).entrySet());
        Map<NodeId, Integer> gone = raftIdentities(before);
        gone.entrySet().removeAll(raftIdentities(after).entrySet());
        found.unless(come.size() <= 1 && gone.size() <= 1, "several members have changed at once");
        found.unless(
                after.lastRaftIncarnation() == before.lastRaftIncarnation() + come.size()
                        && come.values().stream().allMatch(number -> number == after.lastRaftIncarnation()),
                "a member does not have a new, unique Raft incarnation");
        gone.keySet()
                .forEach(node -> found.unless(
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

    private static void checkSettings(ClusterState before, ClusterState after, Violations found) {
        long last = before.postgresSettings().number();
        found.unless(
                after.postgresSettings().equals(before.postgresSettings())
                        || after.postgresSettings().number() == last + 1,
                "the settings version changed from " + last + " to " + after.postgresSettings().number() + " instead of increasing by one");
    }

    private static void checkEpochs(ClusterState before, ClusterState after, Violations found) {
        boolean isSame = after.lastEpoch().equals(before.lastEpoch());
        boolean isNext = after.lastEpoch().equals(before.lastEpoch().next());
        found.unless(isSame || isNext, "the epoch changed from " + before.lastEpoch() + " to " + after.lastEpoch() + " instead of increasing by one");
        if (isNext) {
            found.unless(
                    before.lease().isEmpty() || before.doubtedAt().isPresent(),
                    "a lease was granted while the previous lease was still held");
            found.unless(before.pause().kind() == Kind.RUNNING, "a lease was granted while the cluster was paused");
            found.unless(after.lease().isPresent(), "a new epoch started without a lease holder");
        }
        if (isSame && before.lease().isEmpty()) {
            found.unless(after.lease().isEmpty(), "a lease that had ended is held again");
        }
    }

    private static void checkHolder(ClusterState after, Violations found) {
        if (after.lease().isEmpty()) {
            return;
        }
        Lease lease = after.lease().get();
        Member holder = after.members().get(lease.holder());
        found.unless(holder != null && holder.isData(), "the lease holder " + lease.holder() + " is not a data member");
        found.unless(
                holder == null || !holder.isMaintenanceAsked(), "the lease holder " + lease.holder() + " is in maintenance mode");
        found.unless(
                lease.epoch().equals(after.lastEpoch()),
                "the lease has epoch " + lease.epoch() + ", but the last epoch is " + after.lastEpoch());
        found.unless(!lease.duration().isNegative() && !lease.duration().isZero(), "the lease duration is not positive");
        found.unless(lease.renewals() >= 0, "the lease has a negative renewal count: " + lease.renewals());
        found.unless(lease.possibleLossBytes() >= 0, "the possible WAL loss is negative: " + lease.possibleLossBytes() + " bytes");
    }

    private static void checkSameLease(ClusterState before, ClusterState after, Violations found) {
        if (before.lease().isEmpty() || after.lease().isEmpty()) {
            return;
        }
        Lease old = before.lease().get();
        Lease now = after.lease().get();
        if (!old.epoch().equals(now.epoch())) {
            return;
        }
        found.unless(
                now.holder().equals(old.holder()),
                "epoch " + now.epoch() + " has two lease holders, " + old.holder() + " and " + now.holder());
        found.unless(
                now.renewals() == old.renewals() || now.renewals() == old.renewals() + 1,
                "the renewal count changed from " + old.renewals() + " to " + now.renewals() + " instead of increasing by one");
        found.unless(
                now.duration().compareTo(old.duration()) >= 0
                        || (now.renewals() > old.renewals()
                                && after.formatVersion() >= ClusterCommand.RENEWAL_FORMAT
                                && now.duration().compareTo(after.settings().leaseDuration()) >= 0),
                "the lease was shortened within its epoch");
        found.unless(
                now.possibleLossBytes() == old.possibleLossBytes()
                        && (now.predecessor().equals(old.predecessor()) || isReplaced(before, after)),
                "the possible WAL loss or the predecessor of the lease changed within its epoch");
    }

    /**
     * Checks the invariants of eager failover. A suspicion must end exactly when the lease is renewed, because standbys
     * use the renewal count as the only sign that it has ended.
     */
    private static void checkDoubt(ClusterState before, ClusterState after, Violations found) {
        found.unless(
                !after.settings().eagerFailover() || after.formatVersion() >= EagerFormat.VERSION,
                "eager failover is enabled in a format version that does not support it");
        if (after.doubtedAt().isPresent()) {
            found.unless(
                    after.settings().eagerFailover()
                            && after.established().isPresent()
                            && after.pause().kind() == Kind.RUNNING,
                    "the lease holder is suspected although eager failover is disabled, the epoch is not established, or the cluster is paused");
        }
        if (before.doubtedAt().isPresent() && after.lastEpoch().equals(before.lastEpoch())) {
            found.unless(
                    after.lease()
                            .filter(lease -> lease.isDoubted()
                                    == (lease.renewals() > before.doubtedAt().get()))
                            .isEmpty(),
                    "a suspicion of the lease holder ended without a lease renewal, or continued after one");
        }
    }

    private static void checkVacancy(ClusterState after, Violations found) {
        boolean wasGranted = after.lastEpoch().number() > 0;
        found.unless(
                after.vacancy().isPresent() == (wasGranted && after.lease().isEmpty()),
                "the record of the previous lease must exist exactly when a lease has ended and no node holds a new one");
        if (after.vacancy().isPresent()) {
            Vacancy vacancy = after.vacancy().get();
            found.unless(
                    vacancy.epoch().equals(after.lastEpoch()),
                    "the previous lease has epoch " + vacancy.epoch() + ", but the last epoch is " + after.lastEpoch());
            found.unless(
                    vacancy.position().isPresent() || !vacancy.positionIsFinal(),
                    "the WAL position of the previous lease is marked as final but is missing");
        }
    }

    private static void checkPause(ClusterState before, ClusterState after, Violations found) {
        found.unless(after.pause().resumeNumber() >= before.pause().resumeNumber(), "the resume number has decreased");
        found.unless(
                after.pause().kind() != Kind.RESUMING || after.lease().isPresent(),
                "the cluster is resuming, but there is no lease holder to complete the resume");
    }

    private static void checkSwitchovers(ClusterState before, ClusterState after, Violations found) {
        found.unless(after.lastSwitchoverId() >= before.lastSwitchoverId(), "the last switchover ID has decreased");
        Optional<Switchover> pending = after.switchover();
        found.unless(
                pending.isEmpty() || pending.get().id() == after.lastSwitchoverId(),
                "the pending switchover does not have the latest ID");
        found.unless(
                after.lastSwitchover().isEmpty()
                        || after.lastSwitchover().get().switchover().id() <= after.lastSwitchoverId(),
                "a switchover finished that was never started");
        found.unless(pending.isEmpty() || after.pause().kind() != Kind.PAUSED, "a switchover is pending while the cluster is paused");
    }

    /**
     * Checks that the node being detached holds the lease until the detach has finished, that no node holds it
     * afterwards, and that a finished detach is never undone.
     */
    private static void checkRelease(ClusterState before, ClusterState after, Violations found) {
        found.unless(
                !before.isReleased()
                        || (after.release().equals(before.release())
                                && after.lastEpoch().equals(before.lastEpoch())),
                "the cluster state changed after the cluster was detached");
        after.release().ifPresent(release -> {
            found.unless(
                    release.isFinished()
                            ? after.lease().isEmpty()
                            : after.lease()
                                    .filter(lease -> lease.isHeldBy(release.holder(), release.epoch()))
                                    .isPresent(),
                    "the cluster is detached or being detached with the data of " + release.holder() + ", but the lease holder is " + after.lease().map(lease -> lease.holder().name()).orElse("none"));
            found.unless(
                    after.pause().kind() == Kind.RUNNING && after.switchover().isEmpty(),
                    "a cluster that is detached or being detached is paused or has a pending switchover");
        });
    }

    private static void checkTimelines(ClusterState before, ClusterState after, Violations found) {
        found.unless(
                after.unreported().size() <= ClusterState.MAX_HISTORY,
                "too many unreported timeline reservations are retained: " + after.unreported().size());
        if (before.lastTimeline().isPresent()) {
            ReservedTimeline old = before.lastTimeline().get();
            found.unless(
                    after.lastTimeline()
                            .filter(now -> now.equals(old) || now.timeline().isAfter(old.timeline()))
                            .isPresent(),
                    "the last reserved timeline did not increase: it changed from " + before.lastTimeline() + " to " + after.lastTimeline());
        }
        found.unless(
                after.lastTimeline()
                        .filter(now -> now.epoch().compareTo(after.lastEpoch()) > 0)
                        .isEmpty(),
                "a timeline is reserved in an epoch that was not granted");
    }

    private static void checkSync(ClusterState before, ClusterState after, Violations found) {
        if (after.sync().equals(before.sync())) {
            return;
        }
        found.unless(after.sync().isPresent(), "the synchronous replication record of the last established epoch was removed");
        found.unless(
                after.established().isPresent() && after.primary().isPresent(),
                "the synchronous replication record was changed by a node other than the promoted lease holder");
        after.sync()
                .ifPresent(sync -> sync.members().keySet().forEach(node -> {
                    Member member = after.members().get(node);
                    found.unless(
                            member != null && member.isData(),
                            node + " is in the synchronous replication record but is not a data member");
                }));
        if (before.sync().isPresent() && after.sync().isPresent()) {
            SyncReplication old = before.sync().get();
            SyncReplication now = after.sync().get();
            found.unless(
                    now.epoch().compareTo(old.epoch()) > 0
                            || (now.revision() == old.revision() + 1
                                    && now.epoch().equals(old.epoch())
                                    && now.holder().equals(old.holder())
                                    && now.incarnation().equals(old.incarnation())),
                    "the synchronous replication record of " + old.holder() + " in epoch " + old.epoch() + " was replaced out of order by that of " + now.holder() + " in epoch " + now.epoch());
        }
    }

    /** Collects the descriptions of violated invariants. */
    static final class Violations {
        private final List<String> sentences = new ArrayList<>();

        void unless(boolean holds, String sentence) {
            if (!holds) {
                sentences.add(sentence);
            }
        }

        void addAll(List<String> more) {
            sentences.addAll(more);
        }

        List<String> sentences() {
            return List.copyOf(sentences);
        }
    }
}
