package io.quorate.consensus.command;

import io.quorate.consensus.model.Acknowledgements;
import io.quorate.consensus.model.ClusterSettings;
import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.DatabaseReplacement;
import io.quorate.consensus.model.Epoch;
import io.quorate.consensus.model.Incarnation;
import io.quorate.consensus.model.LoggedDecision;
import io.quorate.consensus.model.Lsn;
import io.quorate.consensus.model.Member;
import io.quorate.consensus.model.NodeId;
import io.quorate.consensus.model.Placement;
import io.quorate.consensus.model.ReasonFields;
import io.quorate.consensus.model.ScheduledOperation;
import io.quorate.consensus.model.SettingsVersion;
import io.quorate.consensus.model.Source;
import io.quorate.consensus.model.Switchover;
import io.quorate.consensus.model.SyncSet;
import io.quorate.consensus.model.Timeline;
import io.quorate.consensus.model.WalPosition;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/**
 * A command that can be proposed to the Raft log. See {@link io.quorate.consensus.statemachine.ClusterStateMachine} for
 * the preconditions and effects of each command.
 */
public sealed interface ClusterCommand {
    /** The first format version that supports detaching the cluster from Quorate. */
    int DETACH_FORMAT = 3;

    /** The first format version that supports replacing the cluster's database. */
    int REPLACEMENT_FORMAT = 4;

    /** The first format version that supports lease renewals with an explicit duration. */
    int RENEWAL_FORMAT = 5;

    /** The first format version that supports changing the policy, addresses and credentials, and scheduled operations. */
    int RECONFIGURATION_FORMAT = 7;

    /** The first format version that supports an operator's requests in a paused cluster. */
    int PAUSE_FORMAT = 8;

    /** The first format version that supports sites, cascading standbys and non-voting replicas. */
    int SITES_FORMAT = 9;

    /** The first format in which a member can get a new Raft identity and keep its data. */
    int REPAIR_FORMAT = 11;

    /** The first format version that supports switchovers away from a degraded primary. */
    int DEGRADED_FORMAT = 13;

    /** The first format version whose agents accept the client certificates of pool controllers. */
    int POOL_ROLE_FORMAT = 13;

    <R> R accept(CommandHandler<R> handler);

    /**
     * Returns the first format version that supports this command and all fields that are set in it. While the cluster
     * uses an earlier format, every agent rejects the command, whether or not the agent supports it, so that all agents
     * reach the same state.
     */
    default int formatVersion() {
        return EagerFormat.isNeededBy(this) ? EagerFormat.VERSION : ClusterState.FIRST_FORMAT_VERSION;
    }

    private static int formatOf(ReasonFields fields) {
        return fields.has(ReasonFields.Flag.DEGRADED) ? DEGRADED_FORMAT : Acknowledgements.FORMAT;
    }

    /** A command that changes the policy of a running cluster. */
    sealed interface Policy extends ClusterCommand permits ChangePolicy, ActivatePolicy {
        @Override
        default int formatVersion() {
            return RECONFIGURATION_FORMAT;
        }
    }

    /** A command that concerns client certificates or the certificate authority. */
    sealed interface Access extends ClusterCommand permits RecordCertificate, RevokeAccess, UpdateRotation {
        @Override
        default int formatVersion() {
            return RECONFIGURATION_FORMAT;
        }
    }

    /** A command that belongs to standby clusters. */
    sealed interface Standby extends ClusterCommand permits SourceCommand {}

    /** A command that belongs to eager failover. */
    sealed interface Eager extends ClusterCommand permits UseEagerFailover, DoubtLease {}

    /** Creates the cluster with its name, members and settings. This command is accepted only once. */
    record FoundCluster(String cluster, List<Member> members, ClusterSettings settings, Optional<Source> source)
            implements ClusterCommand {
        public FoundCluster(String cluster, List<Member> members, ClusterSettings settings) {
            this(cluster, members, settings, Optional.empty());
        }

        public FoundCluster {
            members = List.copyOf(members);
        }

        @Override
        public <R> R accept(CommandHandler<R> handler) {
            return handler.foundCluster(this);
        }
    }

    /**
     * Initializes a new Raft group that the surviving nodes formed after the majority was lost. It is the group's first
     * command and carries the cluster state of one survivor.
     *
     * @param state the state as prepared by {@link io.quorate.consensus.statemachine.QuorumRecovery}
     * @param logTerm the term of the last entry of the previous Raft group that this state includes
     * @param logIndex the index of that entry
     */
    record RecoverCluster(ClusterState state, String requestedBy, long logTerm, long logIndex)
            implements ClusterCommand {
        @Override
        public <R> R accept(CommandHandler<R> handler) {
            return handler.recoverCluster(this);
        }
    }

    /**
     * Grants the lease of the next epoch to a node. The node cannot use the lease until its first renewal is applied.
     */
    record GrantLease(NodeId holder, Epoch epoch, Evidence evidence, String reason, Optional<ReasonFields> fields)
            implements ClusterCommand {
        public GrantLease(NodeId holder, Epoch epoch, Evidence evidence, String reason) {
            this(holder, epoch, evidence, reason, Optional.empty());
        }

        @Override
        public int formatVersion() {
            return fields.isPresent() ? formatOf(fields.get()) : ClusterCommand.super.formatVersion();
        }

        @Override
        public <R> R accept(CommandHandler<R> handler) {
            return handler.grantLease(this);
        }
    }

    /**
     * Renews the lease, which increments its renewal count.
     *
     * @param position the holder's WAL position when it submits the renewal; empty if the holder is not yet primary
     * @param resumeNumber the number of the cluster resume that this renewal completes; empty if there is none
     * @param acknowledged see {@link Acknowledgements#position}
     */
    record RenewLease(
            NodeId holder,
            Epoch epoch,
            Optional<WalPosition> position,
            Optional<Long> resumeNumber,
            Optional<WalPosition> acknowledged)
            implements ClusterCommand {
        public RenewLease(NodeId holder, Epoch epoch, Optional<WalPosition> position, Optional<Long> resumeNumber) {
            this(holder, epoch, position, resumeNumber, Optional.empty());
        }

        @Override
        public int formatVersion() {
            return acknowledged.isPresent() ? Acknowledgements.FORMAT : ClusterState.FIRST_FORMAT_VERSION;
        }

        @Override
        public <R> R accept(CommandHandler<R> handler) {
            return handler.renewLease(this);
        }
    }

    /**
     * Renews the lease for an explicit duration: a long one before the holder's agent restarts, and the normal one
     * afterwards. Before the holder submits a renewal that shortens the lease, it makes sure that its own deadline is
     * no later than the deadline of that renewal.
     *
     * @param renewalsSeen the renewal count that the holder has seen. A renewal that shortens the lease is rejected if
     *     another renewal was applied since, because that one may have set a later deadline.
     * @param position see {@link RenewLease}
     */
    record RenewLeaseFor(
            NodeId holder,
            Epoch epoch,
            long renewalsSeen,
            Duration duration,
            Optional<WalPosition> position,
            Optional<WalPosition> acknowledged)
            implements ClusterCommand {
        public RenewLeaseFor(
                NodeId holder, Epoch epoch, long renewalsSeen, Duration duration, Optional<WalPosition> position) {
            this(holder, epoch, renewalsSeen, duration, position, Optional.empty());
        }

        @Override
        public int formatVersion() {
            return acknowledged.isPresent() ? Acknowledgements.FORMAT : RENEWAL_FORMAT;
        }

        @Override
        public <R> R accept(CommandHandler<R> handler) {
            return handler.renewLeaseFor(this);
        }
    }

    /**
     * Releases the lease. The holder accepts no writes from the moment it submits this command. The coordinator submits
     * it on the holder's behalf when an operator declares that the host of a paused primary is off.
     *
     * @param renewalsSeen the renewal count that the holder has seen; the command is rejected if another renewal was
     *     applied since
     * @param finalPosition the final end of the holder's WAL; empty if unknown
     * @param successor in a switchover, the standby that was confirmed to have all WAL
     */
    record ReleaseLease(
            NodeId holder,
            Epoch epoch,
            long renewalsSeen,
            Optional<WalPosition> finalPosition,
            Optional<NodeId> successor,
            String reason,
            Optional<ReasonFields> fields)
            implements ClusterCommand {
        public ReleaseLease(
                NodeId holder,
                Epoch epoch,
                long renewalsSeen,
                Optional<WalPosition> finalPosition,
                Optional<NodeId> successor,
                String reason) {
            this(holder, epoch, renewalsSeen, finalPosition, successor, reason, Optional.empty());
        }

        @Override
        public int formatVersion() {
            return fields.isPresent() ? formatOf(fields.get()) : ClusterCommand.super.formatVersion();
        }

        @Override
        public <R> R accept(CommandHandler<R> handler) {
            return handler.releaseLease(this);
        }
    }

    /**
     * Expires the lease because the coordinator saw no renewal for a full lease duration. The command is rejected if a
     * renewal was applied in the meantime.
     */
    record ExpireLease(Epoch epoch, long renewalsSeen) implements ClusterCommand {
        @Override
        public <R> R accept(CommandHandler<R> handler) {
            return handler.expireLease(this);
        }
    }

    /** Reserves a timeline number that was never used before, for one promotion of the lease holder. */
    record ReserveTimeline(NodeId holder, Epoch epoch, Timeline timeline) implements ClusterCommand {
        @Override
        public <R> R accept(CommandHandler<R> handler) {
            return handler.reserveTimeline(this);
        }
    }

    /**
     * Records that the lease holder was promoted onto the timeline that it had reserved. This command is idempotent.
     */
    record ReportPromoted(
            NodeId holder,
            Epoch epoch,
            Timeline timeline,
            Timeline parentTimeline,
            Lsn forkLsn,
            long id,
            boolean isForeign)
            implements ClusterCommand {
        public ReportPromoted(NodeId holder, Epoch epoch, Timeline timeline, Timeline parentTimeline, Lsn forkLsn) {
            this(holder, epoch, timeline, parentTimeline, forkLsn, 0, false);
        }

        @Override
        public int formatVersion() {
            return id != 0 || isForeign ? Acknowledgements.FORMAT : ClusterState.FIRST_FORMAT_VERSION;
        }

        @Override
        public <R> R accept(CommandHandler<R> handler) {
            return handler.reportPromoted(this);
        }
    }

    /**
     * Records the cluster's PostgreSQL system identifier. The first lease holder does this once.
     *
     * @param systemIdentifier an unsigned number; never 0, which means "unknown"
     */
    record RecordSystemIdentifier(NodeId holder, Epoch epoch, long systemIdentifier) implements ClusterCommand {
        public RecordSystemIdentifier {
            if (systemIdentifier == 0) {
                throw new IllegalArgumentException(
                        "invalid value \"0\" for system identifier: expected a nonzero number");
            }
        }

        @Override
        public <R> R accept(CommandHandler<R> handler) {
            return handler.recordSystemIdentifier(this);
        }
    }

    /**
     * Establishes the epoch. The holder's PostgreSQL waits for any {@code acknowledgements} of the given standbys, and
     * that many of them have confirmed the end of the WAL that the holder recovered. The primary accepts client
     * connections only after this. The command is idempotent.
     *
     * @param incarnation the incarnation of the holder's data directory
     * @param standbys the synchronous standbys (S) with the incarnations of their data directories; empty if the holder
     *     has none
     * @param policy the version of the desired policy, so that a rejected command stays invalid if that policy returns
     */
    record EstablishEpoch(
            NodeId holder,
            Epoch epoch,
            Incarnation incarnation,
            Map<NodeId, Incarnation> standbys,
            int acknowledgements,
            long policy)
            implements ClusterCommand {
        public EstablishEpoch {
            standbys = Collections.unmodifiableMap(new TreeMap<>(standbys));
        }

        /** Creates the command for a cluster whose policy has never changed. */
        public EstablishEpoch(
                NodeId holder,
                Epoch epoch,
                Incarnation incarnation,
                Map<NodeId, Incarnation> standbys,
                int acknowledgements) {
            this(holder, epoch, incarnation, standbys, acknowledgements, 0);
        }

        @Override
        public int formatVersion() {
            return policy == 0 ? ClusterState.FIRST_FORMAT_VERSION : RECONFIGURATION_FORMAT;
        }

        @Override
        public <R> R accept(CommandHandler<R> handler) {
            return handler.establishEpoch(this);
        }
    }

    /**
     * Changes which standbys' promises an election needs. The holder of an established epoch may submit this command
     * only when {@code inEffect} is in effect in its PostgreSQL, and enough of those standbys have confirmed all WAL
     * that was written before that.
     *
     * @param members the standbys whose promises count (V); if empty, only the holder can be elected
     * @param promises the number of promises required (q); 0 if there are no members
     * @param revision the revision of the record that this command replaces. The command is rejected if a later
     *     revision exists, so once a command is applied, no command proposed before it can still take effect.
     */
    record RecordSync(
            NodeId holder, Epoch epoch, Map<NodeId, Incarnation> members, int promises, SyncSet inEffect, long revision)
            implements ClusterCommand {
        public RecordSync {
            members = Collections.unmodifiableMap(new TreeMap<>(members));
        }

        @Override
        public <R> R accept(CommandHandler<R> handler) {
            return handler.recordSync(this);
        }
    }

    /**
     * Starts a switchover or manual failover.
     *
     * @param isInPause whether an operator requested this switchover in a pause; an automatic one never begins in a pause
     */
    record BeginSwitchover(
            long id,
            Switchover.Kind kind,
            Optional<NodeId> from,
            NodeId to,
            String requestedBy,
            boolean isInPause,
            Optional<ReasonFields> fields)
            implements ClusterCommand {
        public BeginSwitchover(
                long id,
                Switchover.Kind kind,
                Optional<NodeId> from,
                NodeId to,
                String requestedBy,
                boolean isInPause) {
            this(id, kind, from, to, requestedBy, isInPause, Optional.empty());
        }

        public BeginSwitchover(long id, Switchover.Kind kind, Optional<NodeId> from, NodeId to, String requestedBy) {
            this(id, kind, from, to, requestedBy, false);
        }

        @Override
        public int formatVersion() {
            if (fields.isPresent()) {
                return formatOf(fields.get());
            }
            return isInPause ? PAUSE_FORMAT : ClusterState.FIRST_FORMAT_VERSION;
        }

        @Override
        public <R> R accept(CommandHandler<R> handler) {
            return handler.beginSwitchover(this);
        }
    }

    /** Records that the pending switchover has succeeded or failed. */
    record EndSwitchover(long id, boolean succeeded, String detail) implements ClusterCommand {
        @Override
        public <R> R accept(CommandHandler<R> handler) {
            return handler.endSwitchover(this);
        }
    }

    /**
     * Adds a scheduled operation or records its progress.
     *
     * @param after the revision of the schedule on which the update is based
     * @param switchoverTo the target, if the update starts a switchover step. The same command begins the switchover, so that a
     *     change of coordinator can neither lose nor repeat it.
     */
    record UpdateSchedule(long after, ScheduledOperation operation, Optional<NodeId> switchoverTo)
            implements ClusterCommand {
        /** Returns an update of the given state that starts no switchover. */
        public static UpdateSchedule of(ClusterState state, ScheduledOperation operation) {
            return new UpdateSchedule(state.schedule().revision(), operation, Optional.empty());
        }

        @Override
        public int formatVersion() {
            return RECONFIGURATION_FORMAT;
        }

        @Override
        public <R> R accept(CommandHandler<R> handler) {
            return handler.updateSchedule(this);
        }
    }

    /**
     * Pauses the cluster, which disables automatic actions such as failover.
     *
     * @param isStop whether the agents also shut down PostgreSQL, until the cluster is resumed
     */
    record PauseCluster(String requestedBy, boolean isStop) implements ClusterCommand {
        public PauseCluster(String requestedBy) {
            this(requestedBy, false);
        }

        @Override
        public int formatVersion() {
            return isStop ? PAUSE_FORMAT : ClusterState.FIRST_FORMAT_VERSION;
        }

        @Override
        public <R> R accept(CommandHandler<R> handler) {
            return handler.pauseCluster(this);
        }
    }

    /**
     * Resumes the cluster. Automatic actions are enabled again once the lease holder, if there is one, has renewed the
     * lease.
     */
    record ResumeCluster(String requestedBy) implements ClusterCommand {
        @Override
        public <R> R accept(CommandHandler<R> handler) {
            return handler.resumeCluster(this);
        }
    }

    /**
     * Adds a node to the cluster membership, which allows the node to join.
     *
     * @param member the new member, with the next unused Raft incarnation
     * @param inPlaceOf a member that is removed at the same time; it may have the same name, if that node has lost its
     *     disks or moves to other addresses
     */
    record AddMember(Member member, Optional<NodeId> inPlaceOf, String requestedBy) implements ClusterCommand {
        @Override
        public int formatVersion() {
            if (!member.placement().equals(Placement.DEFAULT)) {
                return SITES_FORMAT;
            }
            return member.moves() > 0 ? RECONFIGURATION_FORMAT : ClusterState.FIRST_FORMAT_VERSION;
        }

        @Override
        public <R> R accept(CommandHandler<R> handler) {
            return handler.addMember(this);
        }
    }

    /** Removes a node from the cluster membership. The node then leaves the Raft group. */
    record RemoveMember(NodeId node, String requestedBy) implements ClusterCommand {
        @Override
        public <R> R accept(CommandHandler<R> handler) {
            return handler.removeMember(this);
        }
    }

    /** Changes the attributes of a member. */
    record ChangeMember(Member.Change change, String requestedBy) implements ClusterCommand {
        @Override
        public int formatVersion() {
            return change.site().isPresent() || change.upstream().isPresent()
                    ? SITES_FORMAT
                    : ClusterState.FIRST_FORMAT_VERSION;
        }

        @Override
        public <R> R accept(CommandHandler<R> handler) {
            return handler.changeMember(this);
        }
    }

    /**
     * Changes the cluster-wide PostgreSQL configuration.
     *
     * @param version the complete configuration with the next version number; the command is rejected if another
     *     version was recorded first
     */
    record ChangeSettings(SettingsVersion version) implements ClusterCommand {
        @Override
        public <R> R accept(CommandHandler<R> handler) {
            return handler.changeSettings(this);
        }
    }

    /**
     * Switches the cluster to a later format version. Propose this only when every member supports the format and has
     * stored its Raft log so that no older agent can open it. An agent that does not know this command would reject
     * commands that the other agents apply.
     *
     * @param isNewCluster true if the cluster was created by a version that enables {@code degraded_switchover} by default
     */
    record UseFormat(int version, boolean isNewCluster) implements ClusterCommand {
        public UseFormat(int version) {
            this(version, false);
        }

        @Override
        public <R> R accept(CommandHandler<R> handler) {
            return handler.useFormat(this);
        }
    }

    /**
     * Starts detaching the cluster from Quorate at an operator's request, so that the lease holder's data directory can
     * run without an agent. From then on the lease is not granted to any other node, and the cluster cannot be changed.
     */
    record ReleaseCluster(NodeId holder, Epoch epoch, String requestedBy) implements ClusterCommand {
        @Override
        public int formatVersion() {
            return DETACH_FORMAT;
        }

        @Override
        public <R> R accept(CommandHandler<R> handler) {
            return handler.releaseCluster(this);
        }
    }

    /**
     * Cancels a pending detach, so that the cluster continues normally. The command is rejected once the detach has
     * finished.
     */
    record CancelClusterRelease(String requestedBy) implements ClusterCommand {
        @Override
        public int formatVersion() {
            return DETACH_FORMAT;
        }

        @Override
        public <R> R accept(CommandHandler<R> handler) {
            return handler.cancelClusterRelease(this);
        }
    }

    /**
     * Finishes the detach. The holder's server is stopped and its data directory is still fenced. The fence may be
     * removed only after this command is applied, so that the data is never writable while another node holds the
     * lease.
     *
     * @param finalPosition the end of the holder's WAL; empty if unknown
     */
    record FinishClusterRelease(NodeId holder, Epoch epoch, Optional<WalPosition> finalPosition)
            implements ClusterCommand {
        @Override
        public int formatVersion() {
            return DETACH_FORMAT;
        }

        @Override
        public <R> R accept(CommandHandler<R> handler) {
            return handler.finishClusterRelease(this);
        }
    }

    /**
     * Records that the holder's data now has a new system identifier, for example after a major upgrade. The holder's
     * server is stopped, the new data directory is fenced, and no other node has a copy of it.
     *
     * @param withoutPrimary present if an operator restores the data while no node holds the lease. It is the incarnation
     *     of the new data directory, and the replacement names the next epoch
     */
    record ReplaceDatabase(DatabaseReplacement replacement, Optional<Incarnation> withoutPrimary)
            implements ClusterCommand {
        public ReplaceDatabase(DatabaseReplacement replacement) {
            this(replacement, Optional.empty());
        }

        @Override
        public int formatVersion() {
            return withoutPrimary.isPresent() ? PAUSE_FORMAT : REPLACEMENT_FORMAT;
        }

        @Override
        public <R> R accept(CommandHandler<R> handler) {
            return handler.replaceDatabase(this);
        }
    }

    /** A no-op command. Applying it proves that the proposer can reach a majority of the voters. */
    record Observe() implements ClusterCommand {
        @Override
        public <R> R accept(CommandHandler<R> handler) {
            return handler.observe(this);
        }
    }

    /**
     * Appends decisions to the cluster's event log, which is only informational.
     *
     * @param after the number of the last recorded decision; the command is rejected if other decisions were recorded
     *     since
     * @param decisions at least one decision, and no more than {@link DecisionBatch#fitting} allows
     */
    record RecordDecisions(long after, List<LoggedDecision> decisions) implements ClusterCommand {
        public RecordDecisions {
            decisions = List.copyOf(decisions);
            DecisionBatch.require(decisions);
        }

        @Override
        public <R> R accept(CommandHandler<R> handler) {
            return handler.recordDecisions(this);
        }
    }

    /** A command that follows a storage fault. */
    sealed interface Repair extends ClusterCommand permits RepairVoter, RecordKeptWal {}
}
