package io.quorate.consensus.ratis;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.consensus.codec.CommandCodec;
import io.quorate.consensus.command.ClusterCommand;
import io.quorate.consensus.model.ClusterStates;
import io.quorate.consensus.model.Epoch;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.apache.ratis.proto.RaftProtos;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.junit.jupiter.api.Test;

class MarkedEntriesTest {
    private final MarkedEntries marked = new MarkedEntries();
    private long index;

    @Test
    void only_a_renewal_that_repeats_the_previous_command_is_not_marked() {
        Epoch epoch = ClusterStates.healthy().lastEpoch();
        var plain = new ClusterCommand.RenewLease(ClusterStates.NODE_A, epoch, Optional.empty(), Optional.empty());
        var resuming = new ClusterCommand.RenewLease(ClusterStates.NODE_A, epoch, Optional.empty(), Optional.of(1L));
        var longer = new ClusterCommand.RenewLeaseFor(
                ClusterStates.NODE_A, epoch, 4, Duration.ofSeconds(30), Optional.empty());
        var other = new ClusterCommand.ExpireLease(epoch, 5);

        assertThat(includes(plain, plain, new ClusterCommand.Observe(), plain))
                .containsExactly(true, false, false, false);
        assertThat(includes(longer, longer, plain, resuming)).containsExactly(true, false, true, true);
        assertThat(includes(other, other, plain)).containsOnly(true);
        index--;
        assertThat(includes(plain)).as("a repeated entry").containsOnly(true);
    }

    private List<Boolean> includes(ClusterCommand... commands) {
        return Stream.of(commands)
                .map(command -> LogEntryProto.newBuilder()
                        .setIndex(index++)
                        .setStateMachineLogEntry(RaftProtos.StateMachineLogEntryProto.newBuilder()
                                .setLogData(ByteString.copyFrom(CommandCodec.encode(command))))
                        .build())
                .map(marked::includes)
                .toList();
    }
}
