package io.quorate.consensus.codec;

import io.quorate.consensus.model.AccessState;
import io.quorate.consensus.model.Acknowledgements;
import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.Member;
import io.quorate.consensus.model.NodeId;
import io.quorate.consensus.model.PolicyLog;
import io.quorate.consensus.model.Schedule;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/**
 * Encodes the cluster state as the bytes of a Raft snapshot, and decodes it. Equal states produce equal bytes. This
 * class is stateless.
 */
public final class StateCodec {
    private StateCodec() {}

    public static byte[] encode(ClusterState state) {
        return toProto(state).toByteArray();
    }

    /**
     * Encodes the state for a snapshot that only agents with a minimum format version may open.
     *
     * @param requiredFormat the format version that an agent must support to read the snapshot; ignored unless it is later
     *     than the format that the cluster uses
     */
    public static byte[] encode(ClusterState state, int requiredFormat) {
        if (requiredFormat <= state.formatVersion()) {
            return encode(state);
        }
        return toProto(state).toBuilder()
                .setFormatVersion(requiredFormat)
                .setUsedFormatVersion(state.formatVersion())
                .build()
                .toByteArray();
    }

    /**
     * A cluster state as read from a snapshot.
     *
     * @param requiredFormat the format version that an agent must support to read the snapshot
     */
    public record Stored(ClusterState state, int requiredFormat) {}

    /**
     * Decodes the cluster state from the bytes of a snapshot.
     *
     * @throws CodecException if the bytes are corrupt or incomplete, or were written by a newer version
     */
    public static ClusterState decode(byte[] bytes) throws CodecException {
        return decodeStored(bytes).state();
    }

    /** Decodes a snapshot like {@link #decode}, and also returns the format version that is required to read it. */
    public static Stored decodeStored(byte[] bytes) throws CodecException {
        var message = Fields.parse("cluster state", io.quorate.proto.v1.ClusterState.parser(), bytes);
        requireKnownFormat(message.getFormatVersion());
        UnknownContent.reject(message);
        return new Stored(fromProto(message), message.getFormatVersion());
    }

    private static void requireKnownFormat(int version) throws CodecException {
        if (version > ClusterState.FORMAT_VERSION) {
            throw new CodecException(
                    "cluster state has format version " + version + ", but this agent supports only 1 to "
                            + ClusterState.FORMAT_VERSION + ": it was written by a newer agent");
        }
        if (version < 1) {
            throw new CodecException("invalid value \"" + version
                    + "\" for the format version of the cluster state: expected 1 to " + ClusterState.FORMAT_VERSION);
        }
    }

    private static int usedFormat(io.quorate.proto.v1.ClusterState message) throws CodecException {
        int used = message.getUsedFormatVersion();
        if (used < 0 || used > message.getFormatVersion()) {
            throw new CodecException("invalid value \"" + used
                    + "\" for the format version that the cluster uses: expected 1 to " + message.getFormatVersion());
        }
        return used == 0 ? message.getFormatVersion() : used;
    }

    static io.quorate.proto.v1.ClusterState toProto(ClusterState state) {
        io.quorate.proto.v1.ClusterState.Builder message = io.quorate.proto.v1.ClusterState.newBuilder()
                .setFormatVersion(state.formatVersion())
                .setCluster(state.cluster())
                .setSystemIdentifier(state.systemIdentifier().orElse(0L))
                .setLastEpoch(state.lastEpoch().number())
                .setSettings(ModelCodec.toProto(state.settings()))
                .setPause(ModelCodec.toProto(state.pause()))
                .setLastSwitchoverId(state.lastSwitchoverId())
                .setDecisionCount(state.decisions().count())
                .setLastRaftIncarnation(
                        state.lastRaftIncarnation() == Member.FIRST_INCARNATION ? 0 : state.lastRaftIncarnation());
        state.members().values().forEach(member -> message.addMembers(MemberCodec.toProto(member)));
        state.departed().forEach(member -> message.addDeparted(MemberCodec.toProto(member)));
        state.history().forEach(promotion -> message.addHistory(ModelCodec.toProto(promotion)));
        if (!state.policies().equals(PolicyLog.UNCHANGED)) {
            message.setPolicies(PolicyCodec.toProto(state.policies()));
        }
        state.lease().ifPresent(lease -> message.setLease(ModelCodec.toProto(lease)));
        state.lastTimeline().ifPresent(reserved -> message.setLastTimeline(ModelCodec.toProto(reserved)));
        state.switchover().ifPresent(pending -> message.setSwitchover(ModelCodec.toProto(pending)));
        state.lastSwitchover().ifPresent(finished -> message.setLastSwitchover(ModelCodec.toProto(finished)));
        if (!state.schedule().equals(Schedule.EMPTY)) {
            message.setSchedule(ScheduleCodec.toProto(state.schedule()));
        }
        if (!state.access().equals(AccessState.EMPTY)) {
            message.setAccess(AccessCodec.toProto(state.access()));
        }
        state.vacancy().ifPresent(vacancy -> message.setVacancy(ModelCodec.toProto(vacancy)));
        state.unreported().forEach(reserved -> message.addUnreported(ModelCodec.toProto(reserved)));
        state.sync().ifPresent(sync -> message.setSync(SyncCodec.toProto(sync)));
        state.decisions().latest().forEach(decision -> message.addDecisions(DecisionCodec.toProto(decision)));
        state.settingsVersions().forEach(version -> message.addSettingsVersions(SettingsCodec.toProto(version)));
        state.release().ifPresent(release -> message.setRelease(ReleaseCodec.toProto(release)));
        state.replacements().forEach(each -> message.addReplacements(ReplacementCodec.toProto(each)));
        state.standby().ifPresent(standby -> message.setStandby(SourceCodec.toProto(standby)));
        if (!state.acknowledgements().equals(Acknowledgements.NONE)) {
            message.setAcknowledgements(AcknowledgementCodec.toProto(state.acknowledgements()));
        }
        return message.build();
    }

    static ClusterState fromProto(io.quorate.proto.v1.ClusterState message) throws CodecException {
        requireKnownFormat(message.getFormatVersion());
        long systemIdentifier = message.getSystemIdentifier();
        return new ClusterState(
                usedFormat(message),
                message.getCluster(),
                systemIdentifier == 0 ? Optional.empty() : Optional.of(systemIdentifier),
                members(message),
                Fields.optional(message.hasLease(), message.getLease(), ModelCodec::fromProto),
                Fields.epoch("last epoch", message.getLastEpoch()),
                Fields.optional(message.hasLastTimeline(), message.getLastTimeline(), ModelCodec::fromProto),
                Fields.list(message.getHistoryList(), ModelCodec::fromProto),
                Fields.required("settings", message.hasSettings(), message.getSettings(), ModelCodec::fromProto),
                PolicyCodec.fromProto(message.getPolicies()),
                Fields.required("pause", message.hasPause(), message.getPause(), ModelCodec::fromProto),
                Fields.optional(message.hasSwitchover(), message.getSwitchover(), ModelCodec::fromProto),
                Fields.optional(message.hasLastSwitchover(), message.getLastSwitchover(), ModelCodec::fromProto),
                Fields.count("ID of the last switchover", message.getLastSwitchoverId()),
                ScheduleCodec.fromProto(message.getSchedule()),
                AccessCodec.fromProto(message.getAccess()),
                Fields.optional(message.hasVacancy(), message.getVacancy(), ModelCodec::fromProto),
                Fields.optional(message.hasSync(), message.getSync(), SyncCodec::fromProto),
                Fields.list(message.getUnreportedList(), ModelCodec::fromProto),
                DecisionCodec.log(message),
                (int) Fields.atLeast(
                        Member.FIRST_INCARNATION,
                        "last Raft incarnation",
                        Math.max(Member.FIRST_INCARNATION, message.getLastRaftIncarnation())),
                Fields.list(message.getDepartedList(), MemberCodec::fromProto),
                Fields.list(message.getSettingsVersionsList(), SettingsCodec::fromProto),
                Fields.optional(message.hasRelease(), message.getRelease(), ReleaseCodec::fromProto),
                Fields.list(message.getReplacementsList(), ReplacementCodec::fromProto),
                Fields.optional(message.hasStandby(), message.getStandby(), SourceCodec::fromProto),
                AcknowledgementCodec.fromProto(message.getAcknowledgements()));
    }

    private static Map<NodeId, Member> members(io.quorate.proto.v1.ClusterState message) throws CodecException {
        Map<NodeId, Member> members = new TreeMap<>();
        for (io.quorate.proto.v1.Member each : message.getMembersList()) {
            Member member = MemberCodec.fromProto(each);
            if (members.put(member.id(), member) != null) {
                throw new CodecException("member " + member.id() + " appears more than once in the cluster state");
            }
        }
        return members;
    }
}
