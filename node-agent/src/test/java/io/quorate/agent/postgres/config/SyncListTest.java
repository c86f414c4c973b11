package io.quorate.agent.postgres.config;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.agent.core.observation.Replication;
import io.quorate.agent.core.observation.StandbyProgress;
import io.quorate.agent.postgres.session.StandbyName;
import io.quorate.agent.postgres.session.UpstreamConfig;
import io.quorate.consensus.model.Epoch;
import io.quorate.consensus.model.Lsn;
import io.quorate.consensus.model.MoveCounts;
import io.quorate.consensus.model.NodeId;
import io.quorate.consensus.model.SyncSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;

class SyncListTest {
    private static final Epoch EPOCH = new Epoch(8);
    private static final NodeId B = new NodeId("node-b");
    private static final NodeId C = new NodeId("node-c");

    @Test
    void a_set_is_written_with_the_names_of_its_epoch_and_read_back() {
        assertThat(roundTrip(SyncSet.ASYNCHRONOUS)).isEmpty();
        assertThat(roundTrip(new SyncSet(Set.of(B), 1))).isEqualTo("ANY 1 (\"node-b_e8\")");
        assertThat(roundTrip(new SyncSet(Set.of(C, B), 2))).isEqualTo("ANY 2 (\"node-b_e8\", \"node-c_e8\")");
    }

    @Test
    void a_set_that_cannot_acknowledge_names_a_standby_that_never_connects() {
        assertThat(roundTrip(SyncSet.BLOCKED))
                .isEqualTo("ANY 1 (\"__no_lease__\")")
                .isEqualTo(SyncList.blocked());
        assertThat(roundTrip(new SyncSet(Set.of(B), 2))).isEqualTo("ANY 2 (\"node-b_e8\", \"__no_lease__\")");
        assertThat(roundTrip(new SyncSet(Set.of(B), 5))).isEqualTo("ANY 5 (\"node-b_e8\", \"__no_lease__\")");
    }

    @Test
    void a_list_that_is_not_the_agents_or_of_another_epoch_is_not_known() {
        for (String text : List.of(
                "*",
                "node-b",
                "FIRST 1 (\"node-b_e8\")",
                "ANY 1 (\"node-b_e7\")",
                "ANY 1 (\"node-b_e8\", \"node-b_e7\")",
                "ANY 1 (\"node-b_e8\", \"node-b_e8\")",
                "ANY 1 (\"node-b_e8\", \"__no_lease__\")",
                "ANY 0 (\"node-b_e8\")",
                "ANY 1 (\"other\")")) {
            assertThat(SyncList.parse(text, EPOCH, MoveCounts.NONE)).as(text).isEmpty();
        }
    }

    @Test
    void a_name_has_a_node_and_an_epoch_and_that_of_a_copy_has_none() {
        assertThat(StandbyName.parse("node-b_e8")).contains(new StandbyName(B, EPOCH));
        assertThat(StandbyName.parse("NODE-B_E8")).as("PostgreSQL ignores case").contains(new StandbyName(B, EPOCH));
        for (String text : List.of(
                StandbyName.forClone(B), "node-b", "node-b_e", "node-b_e8x", "_e8", "node_b_e8", SyncList.NO_LEASE)) {
            assertThat(StandbyName.parse(text)).as(text).isEmpty();
        }
        assertThat(StandbyName.parse("b_e9999999999999999999"))
                .as("the epoch overflows a long")
                .isEmpty();
        NodeId longest = new NodeId("n".repeat(30));
        assertThat(new StandbyName(longest, Integer.MAX_VALUE, new Epoch(Long.MAX_VALUE)).toString())
                .hasSizeLessThanOrEqualTo(63);
    }

    @Test
    void standby_progress_is_parsed_from_one_value_and_only_the_current_epoch_confirms() {
        Optional<String> value = Optional.of("node-c_e8 true 0/2000000,node-b_e7 true 0/3000000,node-a_e8 false ");

        Replication replication = new Replication(Optional.empty(), StandbyProgressReader.read(value, MoveCounts.NONE));

        Lsn two = Lsn.parse("0/2000000");
        assertThat(replication.standbys())
                .containsExactly(
                        new StandbyProgress(new NodeId("node-a"), EPOCH, Optional.empty(), false),
                        new StandbyProgress(B, new Epoch(7), Optional.of(Lsn.parse("0/3000000")), true),
                        new StandbyProgress(C, EPOCH, Optional.of(two), true));
        assertThat(replication.confirmed(EPOCH, two)).containsExactly(C);
        assertThat(replication.confirmed(EPOCH, new Lsn(two.value() + 1))).isEmpty();
        assertThat(StandbyProgressReader.read(Optional.empty(), MoveCounts.NONE))
                .isEmpty();
    }

    private static String roundTrip(SyncSet set) {
        String text = SyncList.text(EPOCH, set, MoveCounts.NONE);
        assertThat(SyncList.parse(text, EPOCH, MoveCounts.NONE)).as(text).contains(set);
        return text;
    }

    @Test
    void the_old_copy_of_a_moved_node_has_another_name_and_slot_and_confirms_nothing() {
        MoveCounts moves = new MoveCounts(Map.of(C, 2));
        SyncSet set = new SyncSet(Set.of(B, C), 1);
        String text = SyncList.text(EPOCH, set, moves);

        assertThat(text).isEqualTo("ANY 1 (\"node-b_e8\", \"node-c_m2_e8\")");
        assertThat("node-c_m2_e8").matches(StandbyName.PATTERN);
        assertThat(SyncList.parse(text, EPOCH, moves)).contains(set);
        assertThat(SyncList.parse(roundTrip(set), EPOCH, moves)).isEmpty();
        assertThat(StandbyProgressReader.read(
                        Optional.of("node-c_e8 true 0/9,node-c_m1_e8 true 0/9,node-c_m2_e8 false "), moves))
                .containsExactly(new StandbyProgress(C, EPOCH, Optional.empty(), false));
        assertThat(UpstreamConfig.slotOf(B, moves)).isEqualTo("quorate_node_b");
        assertThat(UpstreamConfig.slotOf(C, moves)).isEqualTo("quorate_2_node_c");
    }
}
