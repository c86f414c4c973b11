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

/** What must hold after every command, whatever the guards let through. */
public final class Invariants {
    private Invariants() {}

    /** Sentences that name what is broken; empty when all is well. Pure. */
    public static List<String> violations(ClusterState before, ClusterState after) {
        Violations found = new Violations();
        checkFounding(before, after, found);
        found.unless(
                after.formatVersion() >= before.formatVersion(),
                "the format went from " + before.formatVersion() + " to " + after.formatVersion());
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
            found.unless(after.members().values().stream().anyMatch(Member::isData), "no member has a PostgreSQL");
        } else {
            found.unless(
                    after.lastEpoch().equals(ClusterState.EMPTY.lastEpoch()),
                    "an epoch was granted before the cluster was founded");
        }
        if (before.systemIdentifier().isPresent()) {
            found.unless(
                    after.systemIdentifier().equals(before.systemIdentifier()) || isReplaced(before, after),
                    "the system identifier has changed");
        }
    }

    /** By the holder of the lease, in one step from the old database system to the new one. */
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

    /** One joins, one leaves, or one takes another's place; whoever comes has a Raft identity that nobody ever had. */
    private static void checkMembers(ClusterState before, ClusterState after, Violations found) {
        Map<NodeId, Integer> come = raftIdentities(after);
        come.entrySet().removeAll(raftIdentities(before).entrySet());
        Map<NodeId, Integer> gone = raftIdentities(before);
        gone.entrySet().removeAll(raftIdentities(after).entrySet());
        found.unless(come.size() <= 1 && gone.size() <= 1, "several members have changed at once");
        found.unless(
                after.lastRaftIncarnation() == before.lastRaftIncarnation() + come.size()
                        && come.values().stream().allMatch(number -> number == after.lastRaftIncarnation()),
                "a member has a Raft incarnation that is not its own");
        gone.keySet()
                .forEach(node -> found.unless(
                        after.sync()
                                .filter(sync -> sync.holder().equals(node)
                                        || sync.members().containsKey(node))
                                .isEmpty(),
                        "the promise of " + node + " counts, which has left"));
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
                "the settings went from version " + last + " to "
                        + after.postgresSettings().number());
    }

    private static void checkEpochs(ClusterState before, ClusterState after, Violations found) {
        boolean isSame = after.lastEpoch().equals(before.lastEpoch());
        boolean isNext = after.lastEpoch().equals(before.lastEpoch().next());
        found.unless(isSame || isNext, "the epoch went from " + before.lastEpoch() + " to " + after.lastEpoch());
        if (isNext) {
            found.unless(
                    before.lease().isEmpty() || before.doubtedAt().isPresent(),
                    "an epoch was granted over a live lease");
            found.unless(before.pause().kind() == Kind.RUNNING, "an epoch was granted in a pause");
            found.unless(after.lease().isPresent(), "an epoch was granted to nobody");
        }
        if (isSame && before.lease().isEmpty()) {
            found.unless(after.lease().isEmpty(), "an ended lease has come back");
        }
    }

    private static void checkHolder(ClusterState after, Violations found) {
        if (after.lease().isEmpty()) {
            return;
        }
        Lease lease = after.lease().get();
        Member holder = after.members().get(lease.holder());
        found.unless(holder != null && holder.isData(), "the holder " + lease.holder() + " is not a data member");
        found.unless(
                holder == null || !holder.isMaintenanceAsked(), "the holder " + lease.holder() + " is in maintenance");
        found.unless(
                lease.epoch().equals(after.lastEpoch()),
                "the lease is of epoch " + lease.epoch() + ", the last epoch is " + after.lastEpoch());
        found.unless(!lease.duration().isNegative() && !lease.duration().isZero(), "the lease has no duration");
        found.unless(lease.renewals() >= 0, "the lease has " + lease.renewals() + " renewals");
        found.unless(lease.possibleLossBytes() >= 0, "the possible loss is " + lease.possibleLossBytes() + " bytes");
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
                "epoch " + now.epoch() + " has two holders, " + old.holder() + " and " + now.holder());
        found.unless(
                now.renewals() == old.renewals() || now.renewals() == old.renewals() + 1,
                "the renewals went from " + old.renewals() + " to " + now.renewals());
        found.unless(
                now.duration().compareTo(old.duration()) >= 0
                        || (now.renewals() > old.renewals()
                                && after.formatVersion() >= ClusterCommand.RENEWAL_FORMAT
                                && now.duration().compareTo(after.settings().leaseDuration()) >= 0),
                "the lease was shortened within its epoch");
        found.unless(
                now.possibleLossBytes() == old.possibleLossBytes()
                        && (now.predecessor().equals(old.predecessor()) || isReplaced(before, after)),
                "the terms of the grant have changed");
    }

    /** Standbys take the count of renewals for the only sign that a doubt is over. */
    private static void checkDoubt(ClusterState before, ClusterState after, Violations found) {
        found.unless(
                !after.settings().eagerFailover() || after.formatVersion() >= EagerFormat.VERSION,
                "eager failover is on in a format that does not know it");
        if (after.doubtedAt().isPresent()) {
            found.unless(
                    after.settings().eagerFailover()
                            && after.established().isPresent()
                            && after.pause().kind() == Kind.RUNNING,
                    "a lease is doubted without eager failover, before its epoch is established, or in a pause");
        }
        if (before.doubtedAt().isPresent() && after.lastEpoch().equals(before.lastEpoch())) {
            found.unless(
                    after.lease()
                            .filter(lease -> lease.isDoubted()
                                    == (lease.renewals() > before.doubtedAt().get()))
                            .isEmpty(),
                    "a doubt has ended without a renewal, or has outlived one");
        }
    }

    private static void checkVacancy(ClusterState after, Violations found) {
        boolean wasGranted = after.lastEpoch().number() > 0;
        found.unless(
                after.vacancy().isPresent() == (wasGranted && after.lease().isEmpty()),
                "lease and vacancy do not exclude each other");
        if (after.vacancy().isPresent()) {
            Vacancy vacancy = after.vacancy().get();
            found.unless(
                    vacancy.epoch().equals(after.lastEpoch()),
                    "the vacancy is of epoch " + vacancy.epoch() + ", the last epoch is " + after.lastEpoch());
            found.unless(
                    vacancy.position().isPresent() || !vacancy.positionIsFinal(),
                    "the vacancy's position is final and missing");
        }
    }

    private static void checkPause(ClusterState before, ClusterState after, Violations found) {
        found.unless(after.pause().resumeNumber() >= before.pause().resumeNumber(), "the resume number has shrunk");
        found.unless(
                after.pause().kind() != Kind.RESUMING || after.lease().isPresent(),
                "a resume waits for a holder, and there is none");
    }

    private static void checkSwitchovers(ClusterState before, ClusterState after, Violations found) {
        found.unless(after.lastSwitchoverId() >= before.lastSwitchoverId(), "the switchovers' count has shrunk");
        Optional<Switchover> pending = after.switchover();
        found.unless(
                pending.isEmpty() || pending.get().id() == after.lastSwitchoverId(),
                "the pending switchover is not the last one");
        found.unless(
                after.lastSwitchover().isEmpty()
                        || after.lastSwitchover().get().switchover().id() <= after.lastSwitchoverId(),
                "a switchover has ended that never began");
        found.unless(pending.isEmpty() || after.pause().kind() != Kind.PAUSED, "a switchover is pending in a pause");
    }

    /** While a cluster ends, the lease is its holder's or nobody's, and once it has ended it stays so. */
    private static void checkRelease(ClusterState before, ClusterState after, Violations found) {
        found.unless(
                !before.isReleased()
                        || (after.release().equals(before.release())
                                && after.lastEpoch().equals(before.lastEpoch())),
                "the cluster goes on after its release");
        after.release().ifPresent(release -> {
            found.unless(
                    release.isFinished()
                            ? after.lease().isEmpty()
                            : after.lease()
                                    .filter(lease -> lease.isHeldBy(release.holder(), release.epoch()))
                                    .isPresent(),
                    "the cluster is released with the data of " + release.holder() + ", and the lease is "
                            + after.lease().map(lease -> lease.holder() + "'s").orElse("nobody's"));
            found.unless(
                    after.pause().kind() == Kind.RUNNING && after.switchover().isEmpty(),
                    "a cluster that is released has a pause or a switchover");
        });
    }

    private static void checkTimelines(ClusterState before, ClusterState after, Violations found) {
        found.unless(
                after.unreported().size() <= ClusterState.MAX_HISTORY,
                after.unreported().size() + " reserved timelines are kept");
        if (before.lastTimeline().isPresent()) {
            ReservedTimeline old = before.lastTimeline().get();
            found.unless(
                    after.lastTimeline()
                            .filter(now -> now.equals(old) || now.timeline().isAfter(old.timeline()))
                            .isPresent(),
                    "the last reserved timeline went from " + before.lastTimeline() + " to " + after.lastTimeline());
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
        found.unless(after.sync().isPresent(), "the record of the last established epoch is gone");
        found.unless(
                after.established().isPresent() && after.primary().isPresent(),
                "somebody else than the promoted holder of the lease has changed whose promises count");
        after.sync()
                .ifPresent(sync -> sync.members().keySet().forEach(node -> {
                    Member member = after.members().get(node);
                    found.unless(
                            member != null && member.isData(),
                            "the promise of " + node + " counts, which is no standby");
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
                    "epoch " + now.epoch() + " of " + now.holder() + " replaces epoch " + old.epoch() + " of "
                            + old.holder());
        }
    }

    /** Collects what is broken. */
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
