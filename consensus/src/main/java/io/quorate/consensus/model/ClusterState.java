package io.quorate.consensus.model;

import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;

/**
 * The state of the replicated state machine, on which all nodes agree. It is immutable and does not depend on any
 * clock.
 *
 * @param formatVersion the format version that the cluster uses. Every member supports its commands, and commands of a
 *     later version are rejected.
 * @param cluster the cluster name; empty before the cluster is created
 * @param systemIdentifier the PostgreSQL system identifier, as an unsigned number; empty until the first primary has
 *     recorded it
 * @param members the members, sorted by name
 * @param lease the current lease; empty if no node holds the lease
 * @param lastEpoch the epoch of the last grant
 * @param history the promotions, oldest first, at most {@link #MAX_HISTORY}
 * @param settings the desired policy; elections use {@link #activeSettings} instead
 * @param sync defines whose promises an election needs; empty until the first epoch is established
 * @param unreported reserved timelines for which no promotion was reported, oldest first, at most {@link #MAX_HISTORY}.
 *     WAL on such a timeline belongs to the epoch in which the timeline was reserved.
 * @param decisions the event log, which is only informational
 * @param lastRaftIncarnation the highest Raft incarnation ever assigned to a member; it ensures that a node that
 *     rejoins is never mistaken for its predecessor
 * @param departed removed members, including those dropped by a quorum recovery, oldest first, at most
 *     {@link #MAX_DEPARTED}
 * @param settingsVersions the latest versions of the cluster-wide PostgreSQL configuration, oldest first, at most
 *     {@link #MAX_SETTINGS_VERSIONS}
 * @param release present if the cluster is being detached from Quorate, or has been
 * @param replacements the changes of the system identifier, such as major upgrades, oldest first, at most
 *     {@link #MAX_REPLACEMENTS}
 * @param vacancy how the last lease ended; present only if there has been a lease and no node holds one now,
 *     and never in a standby cluster
 * @param standby present if the cluster has had a source
 */
public record ClusterState(
        int formatVersion,
        String cluster,
        Optional<Long> systemIdentifier,
        Map<NodeId, Member> members,
        Optional<Lease> lease,
        Epoch lastEpoch,
        Optional<ReservedTimeline> lastTimeline,
        List<Promotion> history,
        ClusterSettings settings,
        PolicyLog policies,
        PauseState pause,
        Optional<Switchover> switchover,
        Optional<FinishedSwitchover> lastSwitchover,
        long lastSwitchoverId,
        Schedule schedule,
        AccessState access,
        Optional<Vacancy> vacancy,
        Optional<SyncReplication> sync,
        List<ReservedTimeline> unreported,
        DecisionLog decisions,
        int lastRaftIncarnation,
        List<Member> departed,
        List<SettingsVersion> settingsVersions,
        Optional<ClusterRelease> release,
        List<DatabaseReplacement> replacements,
        Optional<StandbyCluster> standby,
        Acknowledgements acknowledgements) {
    /** The latest format version that this version of Quorate supports. */
    public static final int FORMAT_VERSION = 13;
    /** The format version in which every cluster is created. */
    public static final int FIRST_FORMAT_VERSION = 1;

    public static final int MAX_HISTORY = 1000;
    public static final int MAX_DEPARTED = 100;
    public static final int MAX_SETTINGS_VERSIONS = 20;
    public static final int MAX_REPLACEMENTS = 20;

    /** The state before the cluster is created. */
    public static final ClusterState EMPTY = new ClusterState(
            FIRST_FORMAT_VERSION,
            "",
            Optional.empty(),
            Map.of(),
            Optional.empty(),
            Epoch.NONE,
            Optional.empty(),
            List.of(),
            ClusterSettings.DEFAULT,
            PolicyLog.UNCHANGED,
            PauseState.NOT_PAUSED,
            Optional.empty(),
            Optional.empty(),
            0,
            Schedule.EMPTY,
            AccessState.EMPTY,
            Optional.empty(),
            Optional.empty(),
            List.of(),
            DecisionLog.EMPTY,
            Member.FIRST_INCARNATION,
            List.of(),
            List.of(),
            Optional.empty(),
            List.of(),
            Optional.empty(),
            Acknowledgements.NONE);

    public ClusterState {
        members = Collections.unmodifiableMap(new TreeMap<>(members));
        history = List.copyOf(history);
        unreported = List.copyOf(unreported);
        departed = List.copyOf(departed);
        settingsVersions = List.copyOf(settingsVersions);
        replacements = List.copyOf(replacements);
    }

    public boolean isBootstrapped() {
        return !cluster.isEmpty();
    }

    /**
     * Returns the policy that elections follow and that clients can rely on. The maximum lag needs no preparation by the
     * lease holder, so its desired value is active at once.
     */
    public ClusterSettings activeSettings() {
        return policies.outgoing()
                .map(active -> active.settings().withMaxLagOnFailover(settings.maxLagOnFailoverBytes()))
                .orElse(settings);
    }

    /** Returns the retained versions of the policy, oldest first. There is at least one. */
    public List<PolicyVersion> policyVersions() {
        return policies.versions().isEmpty() ? List.of(new PolicyVersion(0, settings, "", 0)) : policies.versions();
    }

    public PolicyVersion desiredPolicy() {
        List<PolicyVersion> versions = policyVersions();
        return versions.getLast();
    }

    /** Returns true if durability async was active when the lease of the given epoch was granted. */
    public boolean beganAsync(Epoch epoch) {
        long switchesSince = policies.asyncSwitches().stream()
                .filter(each -> each.compareTo(epoch) >= 0)
                .count();
        return activeSettings().isAsync() == (switchesSince % 2 == 0);
    }

    /** Returns the member that had this name until it was last removed, replaced or moved. */
    public Optional<Member> formerMember(NodeId node) {
        return departed.stream().filter(member -> member.id().equals(node)).findFirst();
    }

    /** Returns the current member with this name, or else the former one. */
    public Optional<Member> latestMember(NodeId node) {
        return Optional.ofNullable(members.get(node)).or(() -> formerMember(node));
    }

    /** Returns the number of quorum recoveries that the cluster has gone through. */
    public int recovery() {
        return lastEpoch.recovery();
    }

    /**
     * Returns true if no epoch has been established since a quorum recovery. It is then unknown whose promises make an
     * election safe, so an election needs the promises of {@linkplain #survivors all survivors}.
     */
    public boolean isSyncRecordLost() {
        return recovery() > 0 && sync.isEmpty() && !isFollowing();
    }

    /**
     * Returns true if no lease has been granted since a quorum recovery. In that case no coordinator has waited for the
     * last lease to expire.
     */
    public boolean hasJustBeenRecovered() {
        return isSyncRecordLost()
                && lastTimeline
                        .filter(reserved -> reserved.epoch().equals(lastEpoch))
                        .isPresent()
                && lease.isEmpty();
    }

    /**
     * Returns the data members that formed the new Raft group in a quorum recovery, as a new sorted set. Members that
     * joined later have only data that they copied from these survivors.
     */
    public Set<NodeId> survivors() {
        return members.values().stream()
                .filter(Member::isPromotable)
                .filter(member -> member.joinedIncarnation() == Member.FIRST_INCARNATION)
                .map(Member::id)
                .collect(Collectors.toCollection(TreeSet::new));
    }

    /**
     * Returns true if the node is the lease holder, or if an election may need the node's WAL. Any change to such a
     * node's server can affect the cluster.
     */
    public boolean isReliedOn(NodeId node) {
        if (lease.filter(held -> held.holder().equals(node)).isPresent()) {
            return true;
        }
        if (established().isPresent()) {
            return established().get().members().containsKey(node);
        }
        boolean isRecorded = sync.filter(recorded ->
                        recorded.holder().equals(node) || recorded.members().containsKey(node))
                .isPresent();
        boolean isLastHolder =
                vacancy.filter(ended -> ended.lastHolder().equals(node)).isPresent();
        return isRecorded || isLastHolder || (isSyncRecordLost() && survivors().contains(node));
    }

    /**
     * Returns true if the node is in maintenance mode, in which an operator manages its PostgreSQL. The agent then only
     * fences the server, and elections neither wait for the node nor choose it.
     */
    public boolean isInMaintenance(NodeId node) {
        Member member = members.get(node);
        return member != null && member.isMaintenanceRequested() && !isReliedOn(node);
    }

    /**
     * Returns the last promotion if it belongs to the epoch of the current lease, which means that the lease holder is
     * primary.
     */
    public Optional<Promotion> primary() {
        if (lease.isEmpty() || history.isEmpty()) {
            return Optional.empty();
        }
        Promotion last = history.getLast();
        return last.epoch().equals(lease.get().epoch()) ? Optional.of(last) : Optional.empty();
    }

    /**
     * Returns the synchronous replication record of the current lease if its epoch is established. Only then may the
     * lease holder accept client connections.
     */
    public Optional<SyncReplication> established() {
        return sync.filter(recorded -> lease.filter(held -> held.isHeldBy(recorded.holder(), recorded.epoch()))
                .isPresent());
    }

    /**
     * Returns the renewal count of the lease while its holder is suspected of having failed, and empty otherwise. A
     * promise counts only if it carries this number.
     */
    public Optional<Long> suspectedAtRenewal() {
        return lease.filter(Lease::isSuspected).map(Lease::renewals);
    }

    /**
     * Returns the reason why the lease holder cannot be suspected even with eager failover enabled, or empty if it can
     * be. A lease that is longer than usual belongs to an agent that is restarting: that agent could not clear a false
     * suspicion, and its server would keep running for the whole lease.
     */
    public Optional<String> obstacleToSuspicion() {
        if (pause.kind() != PauseState.Kind.RUNNING || release.isPresent()) {
            return Optional.of("automatic actions are disabled");
        }
        if (policies.isPending()) {
            return Optional.of("a change of the policy is not active yet");
        }
        if (established().filter(record -> !record.isAlone()).isEmpty()) {
            return Optional.of("there is no established primary with synchronous standbys");
        }
        return lease.filter(held -> held.duration().compareTo(settings.leaseDuration()) > 0)
                .map(held -> "the lease has been extended beyond its normal duration");
    }

    /**
     * Returns the pause as it applies to the lease. If the primary has released its lease for a switchover in a pause,
     * the lease is granted, renewed and expired as usual until that switchover ends, so that a failed target is
     * replaced. This never gives a deadline to a paused lease, because a switchover begins with {@code from} as the
     * holder.
     */
    public PauseState.Kind leasePause() {
        boolean isHandedOver = switchover
                .filter(pending -> !pending.from().equals(lease.map(Lease::holder)))
                .isPresent();
        return pause.kind() == PauseState.Kind.PAUSED && isHandedOver ? PauseState.Kind.RUNNING : pause.kind();
    }

    /** Returns true while the lease cannot be expired or granted. */
    public boolean isLeasePaused() {
        return leasePause() != PauseState.Kind.RUNNING;
    }

    /** Returns the current version of the cluster-wide PostgreSQL configuration. */
    public SettingsVersion postgresSettings() {
        return settingsVersions.isEmpty() ? SettingsVersion.NONE : settingsVersions.getLast();
    }

    /** Returns the latest database replacement, or empty if the cluster still has its original system identifier. */
    public Optional<DatabaseReplacement> lastReplacement() {
        return replacements.isEmpty() ? Optional.empty() : Optional.of(replacements.getLast());
    }

    /**
     * Returns the system identifiers that the cluster had before its current one. A data directory with one of these
     * identifiers belongs to this cluster but is obsolete.
     */
    public Set<Long> previousSystemIdentifiers() {
        Set<Long> former = new TreeSet<>();
        for (DatabaseReplacement replacement : replacements) {
            former.add(replacement.before());
            former.add(replacement.after());
        }
        systemIdentifier.ifPresent(former::remove);
        return former;
    }

    /**
     * Returns true if the cluster has been detached from Quorate, so that its data may be writable outside the cluster.
     */
    public boolean isDetached() {
        return release.filter(ClusterRelease::isFinished).isPresent();
    }

    /** Returns a builder that is initialized with this state's values. */
    public StateBuilder change() {
        return new StateBuilder(this);
    }

    public WalHistory walHistory() {
        List<Promotion> current = standby.map(relation -> history.stream()
                        .filter(promotion -> promotion.epoch().compareTo(relation.since()) > 0)
                        .toList())
                .orElse(history);
        return new WalHistory(current, lastTimeline, unreported, isSyncRecordLost());
    }

    /**
     * Returns the same result as {@link WalHistory#relationTo}, but reads the possibly long history only if the
     * timelines differ. The agent calls this method in every iteration of its control loop.
     */
    public WalHistory.Relation relationTo(Timeline tip, WalPosition position) {
        if (isFollowing()) {
            return sourceServer().filter(server -> server.continues(position)).isPresent()
                    ? WalHistory.Relation.IN_LINE
                    : WalHistory.Relation.BEFORE_RECORDS;
        }
        return position.timeline().equals(tip)
                ? WalHistory.Relation.IN_LINE
                : walHistory().relationTo(tip, position);
    }

    /** Returns the acknowledged position if it forbids the automatic election of a node whose WAL ends at {@code end}. */
    public Optional<WalPosition> acknowledgedBeyond(WalPosition end) {
        return acknowledgements
                .position()
                .filter(position -> !activeSettings().isAsync() && walHistory().lacks(end, position));
    }

    public Layout layout() {
        return new Layout(members);
    }

    /** Returns the state without the read replicas whose status the node does not receive, for showing what it knows. */
    public ClusterState visibleTo(NodeId node) {
        List<Member> visible = members.values().stream()
                .filter(member -> layout().exchangeStatus(node, member.id()))
                .toList();
        return visible.size() == members.size()
                ? this
                : change().members(visible).build();
    }

    /** Returns true if this is a standby cluster now. */
    public boolean isFollowing() {
        return standby.isPresent() && standby.get().phase() == StandbyCluster.Phase.FOLLOWING;
    }

    public boolean isDemoting() {
        return standby.isPresent() && standby.get().phase() == StandbyCluster.Phase.DEMOTING;
    }

    /** Returns true if the primary is to shut down for a demotion now, because a source host can continue without it. */
    public boolean isDemotionReady() {
        return isDemoting()
                && standby.flatMap(StandbyCluster::upstream)
                        .filter(this::canTakeOver)
                        .isPresent();
    }

    /** Returns true if the source host needs no rewind, which is impossible once this cluster's primary has stopped. */
    public boolean canTakeOver(SourceServer server) {
        return server.isPrimary()
                || primary()
                        .map(Promotion::timeline)
                        .equals(Optional.of(server.position().timeline()));
    }

    public boolean hasHadLease() {
        return !(isFollowing() ? standby.orElseThrow().since() : lastEpoch).equals(Epoch.NONE);
    }

    /** Returns the source host from which the nodes of a standby cluster stream. */
    public Optional<SourceServer> sourceServer() {
        return isFollowing() ? standby.flatMap(StandbyCluster::upstream) : Optional.empty();
    }

    /** Returns true if the source's WAL arrives through one of its standbys. */
    public boolean isFollowingStandby() {
        return sourceServer().filter(SourceServer::isRelay).isPresent();
    }

    /** Returns what the standbys follow: the {@link #primary}, or the source's timeline with {@link Source#NODE} as its holder. */
    public Optional<Promotion> followed() {
        return primary()
                .or(() -> sourceServer()
                        .map(SourceServer::position)
                        .map(end -> new Promotion(
                                lastEpoch, 1, Source.NODE, end.timeline(), end.timeline(), new Lsn(0), "", 0)));
    }
}
