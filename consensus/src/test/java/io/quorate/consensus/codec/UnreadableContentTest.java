package io.quorate.consensus.codec;

import static io.quorate.consensus.model.ClusterState.FORMAT_VERSION;
import static io.quorate.consensus.model.ClusterStates.NODE_A;
import static io.quorate.consensus.model.ClusterStates.data;
import static io.quorate.consensus.model.ClusterStates.healthy;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.Message;
import com.google.protobuf.UnknownFieldSet;
import io.quorate.consensus.command.CommandSamples;
import io.quorate.consensus.model.ClusterSettings;
import io.quorate.proto.v1.ClusterCommand;
import io.quorate.proto.v1.ClusterState;
import io.quorate.proto.v1.CommandReply;
import io.quorate.proto.v1.Durability;
import io.quorate.proto.v1.Evidence;
import io.quorate.proto.v1.ExpireLease;
import io.quorate.proto.v1.GrantLease;
import io.quorate.proto.v1.Lease;
import io.quorate.proto.v1.MemberKind;
import io.quorate.proto.v1.PauseState;
import io.quorate.proto.v1.RecordSystemIdentifier;
import io.quorate.proto.v1.Rejection;
import io.quorate.proto.v1.RenewLease;
import io.quorate.proto.v1.Switchover;
import io.quorate.proto.v1.SwitchoverKind;
import io.quorate.proto.v1.Vacancy;
import io.quorate.proto.v1.WalPosition;
import java.util.List;
import java.util.Random;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.Test;

class UnreadableContentTest {
    private static final UnknownFieldSet NEWER = UnknownFieldSet.newBuilder()
            .addField(77, UnknownFieldSet.Field.newBuilder().addVarint(1).build())
            .build();

    @Test
    void a_command_of_no_known_kind_is_refused() {
        refused(() -> CommandCodec.decode(new byte[0]), "command type is missing or not supported");
    }

    @Test
    void a_command_of_a_kind_that_a_newer_version_added_is_refused() {
        refusedCommand(ClusterCommand.newBuilder().setUnknownFields(NEWER), "ClusterCommand", "77", "newer version");
    }

    @Test
    void a_command_with_a_field_that_a_newer_version_added_is_refused() {
        var position = WalPosition.newBuilder().setTimeline(2).setUnknownFields(NEWER);
        var renewal = RenewLease.newBuilder().setHolder("node-a").setEpoch(1).setPosition(position);
        refusedCommand(ClusterCommand.newBuilder().setRenewLease(renewal), "WalPosition", "77", "newer version");
    }

    @Test
    void evidence_of_no_known_kind_is_refused() {
        var grant = GrantLease.newBuilder().setHolder("node-a").setEpoch(1).setEvidence(Evidence.getDefaultInstance());
        refusedCommand(ClusterCommand.newBuilder().setGrantLease(grant), "evidence type of the lease grant is missing");
    }

    @Test
    void a_grant_without_evidence_is_refused() {
        var grant = GrantLease.newBuilder().setHolder("node-a").setEpoch(1);
        refusedCommand(ClusterCommand.newBuilder().setGrantLease(grant), "evidence is missing");
    }

    @Test
    void an_invalid_node_name_is_refused() {
        refusedCommand(
                ClusterCommand.newBuilder()
                        .setRenewLease(RenewLease.newBuilder().setHolder("Node A")),
                "holder of the lease renewal",
                "\"Node A\"");
        refusedCommand(
                ClusterCommand.newBuilder().setRenewLease(RenewLease.getDefaultInstance()),
                "holder of the lease renewal",
                "invalid value \"\"");
    }

    @Test
    void negative_counts_and_epochs_are_refused() {
        refusedCommand(
                ClusterCommand.newBuilder()
                        .setExpireLease(ExpireLease.newBuilder().setEpoch(-1)),
                "epoch of the expired lease",
                "-1");
        refusedCommand(
                ClusterCommand.newBuilder()
                        .setExpireLease(ExpireLease.newBuilder().setEpoch(1).setRenewalsSeen(-3)),
                "\"-3\" for renewal count of the expired lease",
                "at least 0");
    }

    @Test
    void a_system_identifier_of_zero_is_refused() {
        refusedCommand(
                ClusterCommand.newBuilder()
                        .setRecordSystemIdentifier(RecordSystemIdentifier.newBuilder()
                                .setHolder("node-a")
                                .setEpoch(1)),
                "system identifier");
    }

    @Test
    void a_state_of_a_newer_format_is_refused() {
        int next = FORMAT_VERSION + 1;
        byte[] newer =
                state().setFormatVersion(next).setUnknownFields(NEWER).build().toByteArray();
        refused(() -> StateCodec.decode(newer), "format version " + next, "newer agent");
    }

    @Test
    void a_state_without_a_format_is_refused() {
        refused(() -> StateCodec.decode(new byte[0]), "\"0\" for the format version");
    }

    @Test
    void a_state_with_a_field_that_this_version_does_not_know_is_refused() {
        refusedState(state().setUnknownFields(NEWER), "ClusterState", "77");
    }

    @Test
    void a_state_without_settings_or_pause_is_refused() {
        refusedState(state().clearSettings(), "settings is missing");
        refusedState(state().clearPause(), "pause is missing");
    }

    @Test
    void a_duplicate_member_is_refused() {
        refusedState(state().addMembers(MemberCodec.toProto(data(NODE_A))), "node-a", "more than once");
    }

    @Test
    void a_lease_without_a_positive_duration_is_refused() {
        Lease.Builder lease = state().getLeaseBuilder();
        refused(
                () -> ModelCodec.fromProto(lease.clone().setDurationMs(-1).build()),
                "\"-1 ms\" for lease duration",
                "at least 1 ms");
        refused(() -> ModelCodec.fromProto(lease.clone().clearDurationMs().build()), "\"0 ms\" for lease duration");
    }

    @Test
    void settings_whose_arithmetic_is_unsafe_are_refused() {
        var unsafe = ModelCodec.toProto(ClusterSettings.DEFAULT).toBuilder()
                .setLeaseMarginMs(10)
                .build();
        refused(() -> ModelCodec.fromProto(unsafe), "cluster settings", "\"10 ms\" for lease.margin");
    }

    @Test
    void values_of_enumerations_that_this_version_does_not_know_are_refused() {
        var settings = ModelCodec.toProto(ClusterSettings.DEFAULT).toBuilder();
        refused(() -> ModelCodec.fromProto(settings.setDurabilityValue(9).build()), "durability");
        refused(
                () -> ModelCodec.fromProto(settings.setDurability(Durability.DURABILITY_UNSPECIFIED)
                        .build()),
                "durability");
        var member = MemberCodec.toProto(data(NODE_A)).toBuilder();
        refused(() -> MemberCodec.fromProto(member.setKindValue(9).build()), "member kind");
        refused(
                () -> MemberCodec.fromProto(
                        member.setKind(MemberKind.MEMBER_KIND_UNSPECIFIED).build()),
                "member kind");
        refused(
                () -> ModelCodec.fromProto(
                        PauseState.newBuilder().setKindValue(9).build()),
                "pause");
        refused(() -> ModelCodec.fromProto(PauseState.getDefaultInstance()), "pause");
        var switchover = Switchover.newBuilder().setId(1).setTo("node-b");
        refused(() -> ModelCodec.fromProto(switchover.setKindValue(9).build()), "switchover kind");
        refused(
                () -> ModelCodec.fromProto(switchover
                        .setKind(SwitchoverKind.SWITCHOVER_KIND_UNSPECIFIED)
                        .build()),
                "switchover kind");
    }

    @Test
    void a_final_position_that_is_missing_is_refused() {
        var vacancy = Vacancy.newBuilder().setEpoch(1).setLastHolder("node-a").setPositionIsFinal(true);
        refused(() -> ModelCodec.fromProto(vacancy.build()), "position of the previous lease is missing");
    }

    @Test
    void an_empty_reply_is_refused_and_never_read_as_applied() {
        refused(() -> ReplyCodec.decode(new byte[0]), "\"0\" for Raft log index");
    }

    @Test
    void a_rejection_with_a_code_that_this_version_does_not_know_is_refused() {
        CommandReply reply = CommandReply.newBuilder()
                .setLogIndex(3)
                .setRejection(Rejection.newBuilder().setCode("TOO_EARLY"))
                .build();
        refused(() -> ReplyCodec.fromProto(reply), "rejection code", "TOO_EARLY");
    }

    @Test
    void corrupt_bytes_are_either_decoded_or_rejected_with_a_codec_exception() {
        Random random = new Random(7);
        List<byte[]> originals =
                CommandSamples.all().values().stream().map(CommandCodec::encode).toList();
        int refusals = 0;
        for (int round = 0; round < 20_000; round++) {
            byte[] bytes = originals.get(random.nextInt(originals.size())).clone();
            bytes[random.nextInt(bytes.length)] = (byte) random.nextInt(256);
            refusals += isRefused(bytes) ? 1 : 0;
        }
        assertThat(refusals).isPositive();
    }

    private static boolean isRefused(byte[] bytes) {
        try {
            CommandCodec.decode(bytes);
            return false;
        } catch (CodecException e) {
            assertThat(e).hasMessageMatching("(?s).+");
            return true;
        }
    }

    private static ClusterState.Builder state() {
        try {
            return ClusterState.parseFrom(StateCodec.encode(healthy())).toBuilder();
        } catch (com.google.protobuf.InvalidProtocolBufferException e) {
            throw new AssertionError(e);
        }
    }

    private static void refusedCommand(Message.Builder command, String... message) {
        refused(() -> CommandCodec.decode(command.build().toByteArray()), message);
    }

    private static void refusedState(Message.Builder state, String... message) {
        refused(() -> StateCodec.decode(state.build().toByteArray()), message);
    }

    private static void refused(ThrowingCallable decoding, String... message) {
        assertThatThrownBy(decoding).isInstanceOf(CodecException.class).hasMessageContainingAll(message);
    }
}
