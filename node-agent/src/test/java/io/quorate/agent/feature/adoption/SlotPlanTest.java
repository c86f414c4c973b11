package io.quorate.agent.feature.adoption;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.agent.feature.adoption.RunningCatalog.SlotConsumer;
import io.quorate.agent.postgres.datadir.ServerFiles;
import io.quorate.consensus.model.PermanentSlot;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class SlotPlanTest {
    private static final SlotChoices CHOICES =
            new SlotChoices(Set.of("standby_far"), Set.of("barman_old"), Map.of("pg-2", "db2.example.com"));

    @TempDir
    Path data;

    @ParameterizedTest
    @CsvSource(textBlock = """
            repmgr_slot_2,            true
            pgautofailover_standby_3, true
            pg_2,                     true
            db2,                      true
            db2_example_com,          true
            db2_slot,                 true
            standby1,                 true
            replica_1_slot,           true
            barman_old,               true
            standby_far,              false
            standby_permanent,        false
            barman,                   false
            barman_standby,           false
            pg_receivewal,            false
            replication_slot,         false
            db22,                     false
            """)
    void only_the_slots_of_standbys_and_the_listed_slots_are_dropped(String slot, boolean isDropped)
            throws IOException {
        createSlots(slot);

        assertThat(dropped(CHOICES)).isEqualTo(isDropped ? List.of(slot) : List.of());
    }

    @Test
    void a_slot_that_patroni_kept_without_being_told_to_belongs_to_a_member() throws IOException {
        createSlots("alpha", "listed", "ignored");
        Path configuration = data.resolve("patroni.dynamic.json");
        Files.writeString(configuration, """
                {"slots": {"listed": null}, "ignore_slots": [{"name": "ignored"}, {"type": "logical"}]}""");
        assertThat(dropped(CHOICES)).as("Patroni no longer starts the server").isEmpty();

        Files.writeString(data.resolve("postmaster.opts"), "postgres \"--cluster_name=demo\"\n");
        assertThat(dropped(CHOICES)).containsExactly("alpha");

        for (String text : List.of("{\"postgresql\": {\"use_slots\": false}}", "{\"slots\": ", "")) {
            Files.writeString(configuration, text);
            assertThat(dropped(CHOICES)).as(text).isEmpty();
        }
    }

    @Test
    void the_current_consumer_of_a_slot_counts_for_more_than_its_name() throws IOException {
        createSlots("n2", "standby1", "repmgr_slot_4", "west");
        SlotChoices choices = new SlotChoices(Set.of(), Set.of(), Map.of("n2", "127.0.0.2"));
        List<SlotConsumer> consumers = List.of(
                new SlotConsumer("n2", Optional.of("127.0.0.2"), false),
                new SlotConsumer("standby1", Optional.of("127.0.0.9"), true),
                new SlotConsumer("repmgr_slot_4", Optional.of("127.0.0.9"), true),
                new SlotConsumer("west", Optional.of("127.0.0.2"), true));

        SlotChoices corrected = new SlotPreflight(choices, plan(choices), consumers).correctedChoices();

        assertThat(dropped(corrected)).containsExactly("repmgr_slot_4", "west");
    }

    private void createSlots(String... names) throws IOException {
        for (String name : names) {
            Path directory = Files.createDirectories(data.resolve("pg_replslot").resolve(name));
            Files.write(directory.resolve("state"), new byte[200]);
        }
    }

    private List<SlotPlan.Entry> plan(SlotChoices choices) throws IOException {
        return SlotPlan.of(
                new ServerFiles(data, data.resolve("state")),
                choices,
                List.of(new PermanentSlot("standby_permanent", "", "")));
    }

    private List<String> dropped(SlotChoices choices) throws IOException {
        return plan(choices).stream()
                .filter(SlotPlan.Entry::isDropped)
                .map(SlotPlan.Entry::slot)
                .toList();
    }
}
