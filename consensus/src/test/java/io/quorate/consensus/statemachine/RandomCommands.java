package io.quorate.consensus.statemachine;

import static io.quorate.consensus.model.ClusterStates.NODE_A;
import static io.quorate.consensus.model.ClusterStates.NODE_B;
import static io.quorate.consensus.model.ClusterStates.NODE_C;
import static io.quorate.consensus.model.ClusterStates.WITNESS;
import static io.quorate.consensus.model.ClusterStates.data;
import static io.quorate.consensus.model.ClusterStates.healthy;
import static io.quorate.consensus.model.ClusterStates.incarnation;
import static io.quorate.consensus.model.ClusterStates.witness;

import io.quorate.consensus.command.ActivatePolicy;
import io.quorate.consensus.command.ChangePolicy;
import io.quorate.consensus.command.ClusterCommand;
import io.quorate.consensus.command.CommandSamples;
import io.quorate.consensus.command.DoubtLease;
import io.quorate.consensus.command.Evidence;
import io.quorate.consensus.command.Promise;
import io.quorate.consensus.command.RecordCertificate;
import io.quorate.consensus.command.RecordKeptWal;
import io.quorate.consensus.command.RepairVoter;
import io.quorate.consensus.command.RevokeAccess;
import io.quorate.consensus.command.SourceCommand;
import io.quorate.consensus.command.UpdateRotation;
import io.quorate.consensus.command.UseEagerFailover;
import io.quorate.consensus.model.AccessSamples;
import io.quorate.consensus.model.AccessState;
import io.quorate.consensus.model.AuthorityRotation;
import io.quorate.consensus.model.ClusterSettings;
import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.ClusterStates;
import io.quorate.consensus.model.DatabaseReplacement;
import io.quorate.consensus.model.Durability;
import io.quorate.consensus.model.Epoch;
import io.quorate.consensus.model.Incarnation;
import io.quorate.consensus.model.Lease;
import io.quorate.consensus.model.LoggedDecision;
import io.quorate.consensus.model.Lsn;
import io.quorate.consensus.model.Member;
import io.quorate.consensus.model.NodeId;
import io.quorate.consensus.model.PolicyVersion;
import io.quorate.consensus.model.ReservedTimeline;
import io.quorate.consensus.model.Revocation;
import io.quorate.consensus.model.ScheduledOperations;
import io.quorate.consensus.model.Switchover;
import io.quorate.consensus.model.SyncReplication;
import io.quorate.consensus.model.SyncSet;
import io.quorate.consensus.model.Timeline;
import io.quorate.consensus.model.WalPosition;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * Generates random commands that a cluster might propose. Most are valid for the state, and many are slightly wrong.
 */
final class RandomCommands {
    private static final List<NodeId> NODES = List.of(NODE_A, NODE_B, NODE_C, WITNESS, new NodeId("unknown"));
    private static final List<NodeId> DATA = List.of(NODE_A, NODE_B, NODE_C);
    private static final int KINDS = 21;

    private final Random random;

    RandomCommands(Random random) {
        this.random = random;
    }

    ClusterCommand next(ClusterState state) {
        boolean isUnderWay = state.release().isPresent() && !state.isDetached();
        boolean isSettled = state.established().isPresent() && state.primary().isPresent();
        if ((isUnderWay || isSettled) && random.nextInt(8) == 0) {
            return isUnderWay
                    ? new ClusterCommand.CancelClusterRelease("ops")
                    : new ClusterCommand.ReleaseCluster(holder(state), state.lastEpoch(), "ops");
        }
        if (isSettled && state.systemIdentifier().isPresent() && random.nextInt(30) == 0) {
            return replace(state, state.systemIdentifier().get());
        }
        return state.settings().eagerFailover() && random.nextInt(4) == 0 ? eager(state) : usual(state);
    }

    /** Returns a command like {@link #next}, or one that changes or activates the policy. */
    ClusterCommand withPolicy(ClusterState state) {
        long number = state.policies().number() + random.nextInt(8) / 7;
        return switch (random.nextInt(12)) {
            case 0 -> new ChangePolicy(new PolicyVersion(number + 1, policy(), "ops", 1));
            case 1, 2 ->
                new ActivatePolicy(
                        holder(state),
                        epoch(state),
                        number,
                        state.sync().map(SyncReplication::revision).orElse(1L));
            default -> next(state);
        };
    }

    /** Returns a command like {@link #withPolicy} or {@link #withRestores}, or one for standby clusters. */
    ClusterCommand withSource(ClusterState state) {
        return switch (random.nextInt(state.isFollowing() ? 12 : 80)) {
            case 0 -> new SourceCommand.Follow(epoch(state), ClusterStates.SOURCE, random.nextBoolean());
            case 1 -> new SourceCommand.Forget(epoch(state));
            case 2 ->
                new SourceCommand.Report(
                        epoch(state),
                        state.systemIdentifier().orElse(1L) + random.nextInt(8) / 7,
                        ClusterStates.sourceServer(
                                random.nextBoolean(), timeline(state).number() + random.nextInt(3)));
            case 3 ->
                new SourceCommand.Promote(
                        epoch(state),
                        Stream.generate(this::node)
                                .limit(random.nextInt(4))
                                .map(node -> new Promise(
                                        node,
                                        position(state),
                                        incarnation(node),
                                        state.lastEpoch().next()))
                                .toList(),
                        random.nextBoolean(),
                        0,
                        "ops");
            case 4 -> withRestores(state);
            default -> withPolicy(state);
        };
    }

    private ClusterSettings policy() {
        return new ClusterSettings(
                Duration.ofSeconds(5L + random.nextInt(3)),
                Duration.ofSeconds(1),
                Duration.ofSeconds(1),
                List.of(Durability.values()).get(random.nextInt(3)),
                1 + random.nextInt(2),
                1L << 30,
                random.nextBoolean());
    }

    private ClusterCommand eager(ClusterState state) {
        return random.nextInt(10) == 0 ? new UseEagerFailover() : new DoubtLease(epoch(state), renewals(state));
    }

    private ClusterCommand usual(ClusterState state) {
        return switch (random.nextInt(KINDS)) {
            case 0 -> random.nextInt(4) > 0 ? bootstrap() : recover();
            case 1, 2 ->
                new ClusterCommand.GrantLease(node(), near(state.lastEpoch().next()), evidence(state), "rule");
            case 3 -> random.nextInt(8) > 0 ? renew(state) : renewFor(state);
            case 4 ->
                new ClusterCommand.ReleaseLease(
                        holder(state), epoch(state), renewals(state), maybe(position(state)), maybe(node()), "reason");
            case 5 -> new ClusterCommand.ExpireLease(epoch(state), renewals(state));
            case 6, 7 -> reserve(state);
            case 8 -> report(state);
            case 9 -> new ClusterCommand.RecordSystemIdentifier(holder(state), epoch(state), 1L + random.nextInt(2));
            case 10 -> beginSwitchover(state);
            case 11 ->
                new ClusterCommand.EndSwitchover(
                        Math.max(0, state.lastSwitchoverId() - random.nextInt(2)), random.nextBoolean(), "done");
            case 12 -> establish(state);
            case 13, 14, 15 -> recordSync(state);
            case 16 -> random.nextBoolean() ? decided(state) : harmless(state);
            case 17 -> pauseOrResume(state);
            case 18 -> otherMembers(state);
            case 19 -> changeMember();
            default -> changeSettings(state);
        };
    }

    private ClusterCommand renew(ClusterState state) {
        return new ClusterCommand.RenewLease(holder(state), epoch(state), maybe(position(state)), resume(state));
    }

    private ClusterCommand renewFor(ClusterState state) {
        Duration duration = Duration.ofSeconds(random.nextBoolean() ? 30 : 1);
        return new ClusterCommand.RenewLeaseFor(
                holder(state), epoch(state), renewals(state), duration, maybe(position(state)));
    }

    private ClusterCommand replace(ClusterState state, long present) {
        long before = random.nextInt(6) == 0 ? present + 1 : present;
        return new ClusterCommand.ReplaceDatabase(
                new DatabaseReplacement(holder(state), epoch(state), before, before + 2, 18, "ops"));
    }

    /** Returns a restore without a primary in every tenth step, whatever the state is. */
    ClusterCommand withRestores(ClusterState state) {
        if (state.systemIdentifier().isEmpty() || random.nextInt(10) > 0) {
            return next(state);
        }
        long before = state.systemIdentifier().get() + (random.nextInt(6) == 0 ? 1 : 0);
        NodeId node = node();
        return new ClusterCommand.ReplaceDatabase(
                new DatabaseReplacement(node, near(state.lastEpoch().next()), before, before + 2, 18, "ops"),
                Optional.of(incarnation(node, 1 + random.nextInt(2))));
    }

    private ClusterCommand harmless(ClusterState state) {
        return state.formatVersion() < ClusterState.FORMAT_VERSION
                ? new ClusterCommand.UseFormat(ClusterState.FORMAT_VERSION)
                : random.nextInt(3) == 0 ? observeOrSchedule(state) : notReleased(state);
    }

    private static ClusterCommand observeOrSchedule(ClusterState state) {
        return state.decisions().count() % 2 == 0
                ? observeOrAccess(state)
                : ClusterCommand.UpdateSchedule.of(
                        state, ScheduledOperations.restart(state.schedule().lastId() + 1));
    }

    private static ClusterCommand observeOrAccess(ClusterState state) {
        AccessState access = state.access();
        if (access.certificates().isEmpty()) {
            return new RecordCertificate(AccessSamples.certificate("alice", 1, AccessSamples.OLD_AUTHORITY), 1);
        }
        if (access.revocations().isEmpty()) {
            return new RevokeAccess(new Revocation("alice", "", 2, "ops"));
        }
        return access.rotation().isEmpty()
                ? UpdateRotation.of(state, Optional.of(AccessSamples.rotation(AuthorityRotation.Step.PREPARING)))
                : new ClusterCommand.Observe();
    }

    /** Returns a detach command that never completes a detach in progress, because that would end the random walk. */
    private ClusterCommand notReleased(ClusterState state) {
        return random.nextBoolean() || state.release().isPresent()
                ? new ClusterCommand.CancelClusterRelease("ops")
                : new ClusterCommand.FinishClusterRelease(holder(state), epoch(state), maybe(position(state)));
    }

    private ClusterCommand otherMembers(ClusterState state) {
        NodeId node = NODES.stream()
                .filter(each -> random.nextInt(10) > 0 && !state.members().containsKey(each))
                .findFirst()
                .orElseGet(this::node);
        int incarnation = state.lastRaftIncarnation() + (random.nextInt(8) == 0 ? 0 : 1);
        Member member = (node.equals(WITNESS) ? witness(node) : data(node)).withRaftIncarnation(incarnation);
        return random.nextInt(8) == 0
                ? new ClusterCommand.RemoveMember(node(), "ops")
                : new ClusterCommand.AddMember(member, maybe(random.nextInt(3) > 0 ? node : node()), "ops");
    }

    private ClusterCommand changeMember() {
        Member.Change change = Member.Change.of(node());
        change = maybe(random.nextInt(4) * 25).map(change::withPriority).orElse(change);
        change = maybe(random.nextInt(4) > 0).map(change::withMayAcknowledge).orElse(change);
        change = maybe(random.nextInt(3) == 0).map(change::withMaintenance).orElse(change);
        return new ClusterCommand.ChangeMember(change, "ops");
    }

    private ClusterCommand bootstrap() {
        List<Member> members = new ArrayList<>(List.of(data(NODE_A), data(NODE_B), data(NODE_C), witness(WITNESS)));
        if (random.nextInt(4) > 0) {
            members.add(data(NODE_A));
        }
        return new ClusterCommand.FoundCluster("orders", members, ClusterSettings.DEFAULT);
    }

    /** Returns an invalid recovery command. After a valid one, no cluster could be created any more. */
    private static ClusterCommand recover() {
        return new ClusterCommand.RecoverCluster(healthy(), "ops", 4, 1234);
    }

    private ClusterCommand reserve(ClusterState state) {
        long last = state.lastTimeline()
                .map(reserved -> reserved.timeline().number())
                .orElse(1L);
        return new ClusterCommand.ReserveTimeline(holder(state), epoch(state), new Timeline(last + random.nextInt(3)));
    }

    private ClusterCommand report(ClusterState state) {
        Timeline timeline = random.nextInt(4) == 0
                ? timeline(state)
                : state.lastTimeline().map(ReservedTimeline::timeline).orElse(new Timeline(2));
        return new ClusterCommand.ReportPromoted(holder(state), epoch(state), timeline, timeline(state), lsn());
    }

    private ClusterCommand beginSwitchover(ClusterState state) {
        Switchover.Kind kind = random.nextBoolean() ? Switchover.Kind.SWITCHOVER : Switchover.Kind.FAILOVER;
        long id = state.lastSwitchoverId() + 1 + (random.nextInt(8) == 0 ? 1 : 0);
        return new ClusterCommand.BeginSwitchover(
                id, kind, maybe(holder(state)), node(), "ops", state.pause().blocksLeaseChanges());
    }

    private ClusterCommand decided(ClusterState state) {
        LoggedDecision decision = new LoggedDecision(node(), epoch(state), "rule", "decided", List.of(), "", 1);
        long after = Math.max(0, state.decisions().count() - random.nextInt(4) / 3);
        return new ClusterCommand.RecordDecisions(after, List.of(decision));
    }

    private ClusterCommand changeSettings(ClusterState state) {
        long last = state.postgresSettings().number();
        return new ClusterCommand.ChangeSettings(
                CommandSamples.settings(random.nextInt(4) == 0 ? Math.max(1, last) : last + 1));
    }

    private ClusterCommand pauseOrResume(ClusterState state) {
        return random.nextInt(3) == 0
                ? new ClusterCommand.PauseCluster("ops", state.pause().blocksLeaseChanges())
                : new ClusterCommand.ResumeCluster("ops");
    }

    private Evidence evidence(ClusterState state) {
        List<Promise> promises = new ArrayList<>();
        for (NodeId node : List.of(NODE_A, NODE_B, NODE_C)) {
            if (random.nextInt(3) > 0) {
                Epoch promised = random.nextInt(20) == 0
                        ? state.lastEpoch()
                        : state.lastEpoch().next();
                promises.add(new Promise(
                        node,
                        position(state),
                        incarnation(node, 1 + random.nextInt(8) / 7),
                        promised,
                        state.suspectedAtRenewal().map(count -> renewals(state))));
            }
        }
        return switch (random.nextInt(3)) {
            case 0 -> new Evidence.FirstPrimary();
            case 1 -> new Evidence.OperatorChoice(Math.max(1, state.lastSwitchoverId()), promises);
            default -> new Evidence.Promises(promises);
        };
    }

    private ClusterCommand establish(ClusterState state) {
        Map<NodeId, Incarnation> standbys = members(state);
        int acknowledgements = random.nextInt(5) == 0 ? random.nextInt(3) : Math.min(1, standbys.size());
        NodeId holder = holder(state);
        return new ClusterCommand.EstablishEpoch(
                holder,
                epoch(state),
                incarnation(holder),
                standbys,
                acknowledgements,
                state.policies().number());
    }

    /** Returns a sync record that is often valid: it has enough promises to overlap with the one acknowledgement. */
    private ClusterCommand recordSync(ClusterState state) {
        Map<NodeId, Incarnation> members = members(state);
        Set<NodeId> standbys = members(state).keySet();
        SyncSet inEffect = standbys.isEmpty() ? SyncSet.BLOCKED : new SyncSet(standbys, 1 + random.nextInt(8) / 7);
        int promises = random.nextInt(4) == 0 ? random.nextInt(3) : members.size();
        long revision = state.sync().map(SyncReplication::revision).orElse(1L) + random.nextInt(8) / 7;
        return new ClusterCommand.RecordSync(holder(state), epoch(state), members, promises, inEffect, revision);
    }

    private Map<NodeId, Incarnation> members(ClusterState state) {
        Map<NodeId, Incarnation> members = new TreeMap<>();
        for (NodeId node : NODES) {
            boolean isHolder =
                    state.lease().filter(lease -> lease.holder().equals(node)).isPresent();
            int oneIn = isHolder || !DATA.contains(node) || !state.members().containsKey(node) ? 30 : 2;
            if (random.nextInt(oneIn) == 0) {
                members.put(node, incarnation(node, 1 + random.nextInt(8) / 7));
            }
        }
        return members;
    }

    private NodeId node() {
        return NODES.get(random.nextInt(NODES.size()));
    }

    private NodeId holder(ClusterState state) {
        return random.nextInt(6) == 0
                ? node()
                : state.lease().map(Lease::holder).orElseGet(this::node);
    }

    private Epoch epoch(ClusterState state) {
        return near(state.lastEpoch());
    }

    private Epoch near(Epoch epoch) {
        return switch (random.nextInt(10)) {
            case 0 -> epoch.next();
            case 1 -> new Epoch(Math.max(0, epoch.number() - 1));
            default -> epoch;
        };
    }

    private long renewals(ClusterState state) {
        long renewals = state.lease().map(Lease::renewals).orElse(0L);
        return random.nextInt(4) == 0 ? Math.max(0, renewals - 1) : renewals;
    }

    private Optional<Long> resume(ClusterState state) {
        return maybe(state.pause().resumeNumber() + (random.nextInt(4) == 0 ? 1 : 0));
    }

    private WalPosition position(ClusterState state) {
        return new WalPosition(timeline(state), lsn());
    }

    private Timeline timeline(ClusterState state) {
        int size = state.history().size();
        return size == 0 || random.nextInt(8) == 0
                ? new Timeline(1L + random.nextInt(6))
                : state.history()
                        .get(size - 1 - random.nextInt(Math.min(3, size)))
                        .timeline();
    }

    private Lsn lsn() {
        return random.nextInt(50) == 0 ? new Lsn(random.nextLong()) : new Lsn(0x3000000L + random.nextInt(1 << 25));
    }

    private <T> Optional<T> maybe(T value) {
        return random.nextInt(3) == 0 ? Optional.empty() : Optional.of(value);
    }

    /** Returns the next command of a walk in which the Raft logs of the members are often damaged. */
    ClusterCommand withRepairs(ClusterState state) {
        return state.latestMember(node())
                .filter(_ -> random.nextInt(10) == 0)
                .<ClusterCommand>map(member -> random.nextBoolean()
                        ? new RecordKeptWal(
                                member.id(),
                                random.nextBoolean(),
                                state.walHistory().newest())
                        : new RepairVoter(
                                member.id(),
                                state.recovery(),
                                member.raftIncarnation() - random.nextInt(2),
                                member.raftAddress()))
                .orElseGet(() -> next(state));
    }
}
