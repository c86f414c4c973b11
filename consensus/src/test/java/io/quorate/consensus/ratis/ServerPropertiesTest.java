package io.quorate.consensus.ratis;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.consensus.codec.CommandCodec;
import io.quorate.consensus.command.ClusterCommand.RecoverCluster;
import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.ClusterStates;
import io.quorate.consensus.model.Epoch;
import io.quorate.consensus.model.Lsn;
import io.quorate.consensus.model.NodeId;
import io.quorate.consensus.model.PostgresSettings;
import io.quorate.consensus.model.Promotion;
import io.quorate.consensus.model.ReservedTimeline;
import io.quorate.consensus.model.SettingsVersion;
import io.quorate.consensus.model.Timeline;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class ServerPropertiesTest {
    private static final long EPOCH = 900_000_000_000L;
    private static final long TIMELINE = 4_000_000_000L;

    @Test
    void the_state_of_a_cluster_with_the_longest_history_fits_into_an_entry() {
        ClusterState old = ClusterStates.healthy()
                .change()
                .history(IntStream.range(0, ClusterState.MAX_HISTORY)
                        .mapToObj(ServerPropertiesTest::promotion)
                        .toList())
                .unreported(IntStream.range(0, ClusterState.MAX_HISTORY)
                        .mapToObj(i -> new ReservedTimeline(new Epoch(EPOCH + i), new Timeline(TIMELINE + i)))
                        .toList())
                .settingsVersions(List.of(new SettingsVersion(
                        7,
                        new PostgresSettings(
                                Map.of("a", "€".repeat(PostgresSettings.MAX_CHARACTERS - 1)), List.of(), List.of()),
                        "ops",
                        Long.MAX_VALUE)))
                .build();

        byte[] command = CommandCodec.encode(new RecoverCluster(old, "ops", 4, 1234));

        assertThat(command.length).isLessThan(ServerProperties.LARGEST_COMMAND_BYTES);
    }

    private static Promotion promotion(int i) {
        return new Promotion(
                new Epoch(EPOCH + i),
                1,
                new NodeId("n".repeat(30)),
                new Timeline(TIMELINE + i + 1),
                new Timeline(TIMELINE + i),
                Lsn.parse("FFFFFFFF/FFFFFFFF"),
                "why ".repeat(50),
                Long.MAX_VALUE);
    }
}
