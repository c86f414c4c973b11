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
 * What the cluster agrees on: the state of the replicated state machine. Immutable; no clock has a say in it.
 *
 * @param formatVersion the format that the cluster uses: every member knows its commands, and those of a later one are refused
 * @param cluster name of the cluster; empty before it is founded
 * @param systemIdentifier PostgreSQL's, as an unsigned number; empty until the first primary has recorded it
 * @param members by name, in order
 * @param lease the live lease; empty in a vacancy
 * @param lastEpoch epoch of the last grant
 * @param history promotions, oldest first, at most {@link #MAX_HISTORY}
 * @param sync whose promises an election needs; empty until the first epoch is established
 * @param unreported timeline numbers that were reserved and no promotion was reported for, oldest first, at most {@link
 *     #MAX_HISTORY}: WAL on one of them belongs to the epoch that it was reserved in
 * @param decisions what was decided, for people
 * @param lastRaftIncarnation the highest that a member was ever given, by which a returning node is never taken for the one before
 * @param departed members that have left, the last one last, at most {@link #MAX_DEPARTED}; also those that a recovery gave up
 * @param settingsVersions PostgreSQL's configuration on all nodes: the last versions, oldest first, at most {@link
 *     #MAX_SETTINGS_VERSIONS}
 * @param release present when the cluster is being given back to its owner, or has been
 * @param replacements how the data went on in other database systems, oldest first, at most {@link #MAX_REPLACEMENTS}
 * @param vacancy how the last lease ended; present only while there is no lease and there has been one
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
        PauseState pause,
        Optional<Switchover> switchover,
        Optional<FinishedSwitchover> lastSwitchover,
        long lastSwitchoverId,
        Optional<Vacancy> vacancy,
        Optional<SyncReplication> sync,
        List<ReservedTimeline> unreported,
        DecisionLog decisions,
        int lastRaftIncarnation,
        List<Member> departed,
        List<SettingsVersion> settingsVersions,
        Optional<ClusterRelease> release,
        List<DatabaseReplacement> replacements) {
    /** The latest format that this program knows. */
    public static final int FORMAT_VERSION = 6;
    /** Every cluster begins with it. */
    public static final int FIRST_FORMAT_VERSION = 1;

    public static final int MAX_HISTORY = 1000;
    public static final int MAX_DEPARTED = 100;
    public static final int MAX_SETTINGS_VERSIONS = 20;
    public static final int MAX_REPLACEMENTS = 20;

    /** Before the cluster is founded. */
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
            PauseState.NOT_PAUSED,
            Optional.empty(),
            Optional.empty(),
            0,
            Optional.empty(),
            Optional.empty(),
            List.of(),
            DecisionLog.EMPTY,
            Member.FIRST_INCARNATION,
            List.of(),
            List.of(),
            Optional.empty(),
            List.of());

    public ClusterState {
        members = Collections.unmodifiableMap(new TreeMap<>(members));
        history = List.copyOf(history);
        unreported = List.copyOf(unreported);
        departed = List.copyOf(departed);
        settingsVersions = List.copyOf(settingsVersions);
        replacements = List.copyOf(replacements);
    }

    public boolean isFounded() {
        return !cluster.isEmpty();
    }

    /** How often the quorum was lost and recovered. */
    public int recovery() {
        return lastEpoch.recovery();
    }

    /**
     * The quorum was recovered and no epoch has been established since: whose promises make an election safe is not known, so it needs
     * those of {@linkplain #survivors all survivors}.
     */
    public boolean isRecordLost() {
        return recovery() > 0 && sync.isEmpty();
    }

    /** Nobody has been granted anything since the quorum was recovered: the end of the last lease was waited for by nobody. */
    public boolean hasJustBeenRecovered() {
        return isRecordLost()
                && lastTimeline
                        .filter(reserved -> reserved.epoch().equals(lastEpoch))
                        .isPresent()
                && lease.isEmpty();
    }

    /**
     * The members with a PostgreSQL with which the group of a recovery began, in order; a set of the caller's own. Who joined later has nothing
     * that it did not get from them.
     */
    public Set<NodeId> survivors() {
        return members.values().stream()
                .filter(Member::isData)
                .filter(member -> member.raftIncarnation() == Member.FIRST_INCARNATION)
                .map(Member::id)
                .collect(Collectors.toCollection(TreeSet::new));
    }

    /** An election may need what this node holds, or it is the holder itself. Nothing done to its server is without consequence. */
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
        return isRecorded || isLastHolder || (isRecordLost() && survivors().contains(node));
    }

    /** An operator looks after the node's PostgreSQL: its agent does nothing with it but fence, and no election waits for it or chooses it. */
    public boolean isInMaintenance(NodeId node) {
        Member member = members.get(node);
        return member != null && member.isMaintenanceAsked() && !isReliedOn(node);
    }

    /** The last promotion, if it belongs to the live lease's epoch: then the holder is primary. */
    public Optional<Promotion> primary() {
        if (lease.isEmpty() || history.isEmpty()) {
            return Optional.empty();
        }
        Promotion last = history.get(history.size() - 1);
        return last.epoch().equals(lease.get().epoch()) ? Optional.of(last) : Optional.empty();
    }

    /** What is recorded for the live lease's epoch, if that is established: then its holder may admit clients. */
    public Optional<SyncReplication> established() {
        return sync.filter(recorded -> lease.filter(held -> held.isHeldBy(recorded.holder(), recorded.epoch()))
                .isPresent());
    }

    /** How often the lease has been renewed, while it is doubted: what a promise has to name to count now. */
    public Optional<Long> doubtedAt() {
        return lease.filter(Lease::isDoubted).map(Lease::renewals);
    }

    /**
     * Why the lease could not be doubted even with eager failover; empty when it could. A long one is that of an agent that is restarted: nobody
     * would be there to end a false alarm, and its server would go on for that long.
     */
    public Optional<String> obstacleToDoubt() {
        if (pause.kind() != PauseState.Kind.RUNNING || release.isPresent()) {
            return Optional.of("automatic actions are off");
        }
        if (established().filter(record -> !record.isAlone()).isEmpty()) {
            return Optional.of("no primary is established whose commits wait for standbys");
        }
        return lease.filter(held -> held.duration().compareTo(settings.leaseDuration()) > 0)
                .map(held -> "the lease lasts longer than usual");
    }

    /** PostgreSQL's configuration that holds now. */
    public SettingsVersion postgresSettings() {
        return settingsVersions.isEmpty() ? SettingsVersion.NONE : settingsVersions.get(settingsVersions.size() - 1);
    }

    /** Empty while the cluster has the database system that it began with. */
    public Optional<DatabaseReplacement> lastReplacement() {
        return replacements.isEmpty() ? Optional.empty() : Optional.of(replacements.get(replacements.size() - 1));
    }

    /** Identifiers of the database systems that the cluster had before its present one: data of these are its own, and of no more use. */
    public Set<Long> formerSystems() {
        Set<Long> former = new TreeSet<>();
        for (DatabaseReplacement replacement : replacements) {
            former.add(replacement.before());
            former.add(replacement.after());
        }
        systemIdentifier.ifPresent(former::remove);
        return former;
    }

    /** The cluster has ended, and its data may be writable outside of it. */
    public boolean isReleased() {
        return release.filter(ClusterRelease::isFinished).isPresent();
    }

    /** A builder that starts with this state's values. */
    public StateBuilder change() {
        return new StateBuilder(this);
    }

    public WalHistory walHistory() {
        return new WalHistory(history, lastTimeline, unreported, isRecordLost());
    }

    /** {@link WalHistory#relationTo}, for every turn of an agent: the history, which may be long, is read only where it has a say. */
    public WalHistory.Relation relationTo(Timeline tip, WalPosition position) {
        return position.timeline().equals(tip)
                ? WalHistory.Relation.IN_LINE
                : walHistory().relationTo(tip, position);
    }
}
