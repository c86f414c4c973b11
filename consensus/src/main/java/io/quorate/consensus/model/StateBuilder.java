package io.quorate.consensus.model;

import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/**
 * Builds a modified copy of a {@link ClusterState}. A builder is not thread-safe and is meant for a single call of
 * {@link #build}.
 */
public final class StateBuilder {
    private int formatVersion;
    private String cluster;
    private Optional<Long> systemIdentifier;
    private Map<NodeId, Member> members;
    private Optional<Lease> lease;
    private Epoch lastEpoch;
    private Optional<ReservedTimeline> lastTimeline;
    private List<Promotion> history;
    private ClusterSettings settings;
    private PolicyLog policies;
    private PauseState pause;
    private Optional<Switchover> switchover;
    private Optional<FinishedSwitchover> lastSwitchover;
    private long lastSwitchoverId;
    private Schedule schedule;
    private AccessState access;
    private Optional<Vacancy> vacancy;
    private Optional<SyncReplication> sync;
    private List<ReservedTimeline> unreported;
    private DecisionLog decisions;
    private int lastRaftIncarnation;
    private List<Member> departed;
    private List<SettingsVersion> settingsVersions;
    private Optional<ClusterRelease> release;
    private List<DatabaseReplacement> replacements;
    private Optional<StandbyCluster> standby;
    private Acknowledgements acknowledgements;

    StateBuilder(ClusterState state) {
        this.formatVersion = state.formatVersion();
        this.cluster = state.cluster();
        this.systemIdentifier = state.systemIdentifier();
        this.members = state.members();
        this.lease = state.lease();
        this.lastEpoch = state.lastEpoch();
        this.lastTimeline = state.lastTimeline();
        this.history = state.history();
        this.settings = state.settings();
        this.policies = state.policies();
        this.pause = state.pause();
        this.switchover = state.switchover();
        this.lastSwitchover = state.lastSwitchover();
        this.lastSwitchoverId = state.lastSwitchoverId();
        this.schedule = state.schedule();
        this.access = state.access();
        this.vacancy = state.vacancy();
        this.sync = state.sync();
        this.unreported = state.unreported();
        this.decisions = state.decisions();
        this.lastRaftIncarnation = state.lastRaftIncarnation();
        this.departed = state.departed();
        this.settingsVersions = state.settingsVersions();
        this.release = state.release();
        this.replacements = state.replacements();
        this.standby = state.standby();
        this.acknowledgements = state.acknowledgements();
    }

    public StateBuilder formatVersion(int version) {
        this.formatVersion = version;
        return this;
    }

    public StateBuilder cluster(String name) {
        this.cluster = name;
        return this;
    }

    public StateBuilder systemIdentifier(Optional<Long> identifier) {
        this.systemIdentifier = identifier;
        return this;
    }

    public StateBuilder members(Collection<Member> all) {
        this.members = new TreeMap<>();
        all.forEach(member -> members.put(member.id(), member));
        return this;
    }

    public StateBuilder lease(Optional<Lease> next) {
        this.lease = next;
        return this;
    }

    public StateBuilder lastEpoch(Epoch epoch) {
        this.lastEpoch = epoch;
        return this;
    }

    public StateBuilder lastTimeline(Optional<ReservedTimeline> reserved) {
        this.lastTimeline = reserved;
        return this;
    }

    public StateBuilder history(List<Promotion> promotions) {
        this.history = promotions;
        return this;
    }

    public StateBuilder settings(ClusterSettings next) {
        this.settings = next;
        return this;
    }

    public StateBuilder policies(PolicyLog next) {
        this.policies = next;
        return this;
    }

    public StateBuilder pause(PauseState next) {
        this.pause = next;
        return this;
    }

    public StateBuilder switchover(Optional<Switchover> pending) {
        this.switchover = pending;
        return this;
    }

    public StateBuilder lastSwitchover(Optional<FinishedSwitchover> finished) {
        this.lastSwitchover = finished;
        return this;
    }

    public StateBuilder lastSwitchoverId(long id) {
        this.lastSwitchoverId = id;
        return this;
    }

    public StateBuilder schedule(Schedule next) {
        this.schedule = next;
        return this;
    }

    public StateBuilder access(AccessState next) {
        this.access = next;
        return this;
    }

    public StateBuilder vacancy(Optional<Vacancy> next) {
        this.vacancy = next;
        return this;
    }

    public StateBuilder sync(Optional<SyncReplication> next) {
        this.sync = next;
        return this;
    }

    public StateBuilder unreported(List<ReservedTimeline> reserved) {
        this.unreported = reserved;
        return this;
    }

    public StateBuilder decisions(DecisionLog next) {
        this.decisions = next;
        return this;
    }

    public StateBuilder lastRaftIncarnation(int number) {
        this.lastRaftIncarnation = number;
        return this;
    }

    /**
     * Sets the removed members. Only the latest entry for each name is kept, and only the latest
     * {@link ClusterState#MAX_DEPARTED} entries in total.
     */
    public StateBuilder departed(List<Member> all) {
        Map<NodeId, Member> last = new LinkedHashMap<>();
        for (Member member : all) {
            last.remove(member.id());
            last.put(member.id(), member);
        }
        List<Member> kept = List.copyOf(last.values());
        this.departed = kept.subList(Math.max(0, kept.size() - ClusterState.MAX_DEPARTED), kept.size());
        return this;
    }

    /** Sets the settings versions. Only the latest {@link ClusterState#MAX_SETTINGS_VERSIONS} versions are kept. */
    public StateBuilder settingsVersions(List<SettingsVersion> all) {
        this.settingsVersions = all.subList(Math.max(0, all.size() - ClusterState.MAX_SETTINGS_VERSIONS), all.size());
        return this;
    }

    public StateBuilder release(Optional<ClusterRelease> next) {
        this.release = next;
        return this;
    }

    public StateBuilder replacements(List<DatabaseReplacement> all) {
        this.replacements = all;
        return this;
    }

    public StateBuilder standby(Optional<StandbyCluster> next) {
        this.standby = next;
        return this;
    }

    public StateBuilder acknowledgements(Acknowledgements next) {
        this.acknowledgements = next;
        return this;
    }

    public ClusterState build() {
        return new ClusterState(
                formatVersion,
                cluster,
                systemIdentifier,
                members,
                lease,
                lastEpoch,
                lastTimeline,
                history,
                settings,
                policies,
                pause,
                switchover,
                lastSwitchover,
                lastSwitchoverId,
                schedule,
                access,
                vacancy,
                sync,
                unreported,
                decisions,
                lastRaftIncarnation,
                departed,
                settingsVersions,
                release,
                replacements,
                standby,
                acknowledgements);
    }
}
