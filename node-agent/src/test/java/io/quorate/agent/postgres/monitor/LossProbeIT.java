package io.quorate.agent.postgres.monitor;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.agent.core.decision.operator.SwitchoverLosses;
import io.quorate.agent.core.decision.operator.TestCluster;
import io.quorate.agent.core.observation.ClusterView;
import io.quorate.agent.core.observation.SeenStatus;
import io.quorate.agent.postgres.local.TestServer;
import io.quorate.agent.postgres.local.TestServers;
import io.quorate.common.ClusterOption;
import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.PermanentSlot;
import io.quorate.consensus.model.PostgresSettings;
import io.quorate.consensus.model.SettingsVersion;
import java.io.IOException;
import java.nio.file.Files;
import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("slots")
class LossProbeIT {
    private static final String TABLE = "\"the \"\"cache?\"";

    @Test
    void finds_exactly_the_rows_and_slots_that_a_switchover_would_lose() throws IOException, SQLException {
        try (TestServers servers = TestServers.create(1)) {
            TestServer primary = servers.node(0);
            Files.writeString(primary.settings().userConfig(), "wal_level = logical\n");
            servers.makePrimary(primary);
            assertThat(find(primary, PostgresSettings.NONE)).isEqualTo(SwitchoverLosses.NONE);

            checkTables(primary);
            checkSlots(primary);
        }
    }

    private static void checkTables(TestServer primary) throws SQLException {
        primary.execute("CREATE DATABASE shop");
        primary.executeIn("shop", "CREATE UNLOGGED TABLE " + TABLE + " (id serial PRIMARY KEY, value text)");
        SwitchoverLosses empty = find(primary, PostgresSettings.NONE);
        assertThat(empty.requiresRestartInPlace()).isTrue();
        assertThat(empty.refusals(false, false)).isEmpty();

        primary.executeIn("shop", "INSERT INTO " + TABLE + " DEFAULT VALUES");
        assertThat(find(primary, PostgresSettings.NONE).unloggedRows())
                .contains("these unlogged tables have rows: shop.public." + TABLE);
        Map<String, String> expendable = Map.of(ClusterOption.UNLOGGED_TABLES_EXPENDABLE.parameter(), "on");
        assertThat(find(primary, new PostgresSettings(expendable, List.of(), List.of())))
                .isEqualTo(SwitchoverLosses.NONE);

        primary.executeIn("shop", "DELETE FROM " + TABLE);
        assertThat(find(primary, PostgresSettings.NONE)).as("deleted rows").isEqualTo(empty);

        primary.execute("CREATE UNLOGGED TABLE locked AS SELECT 1 AS id");
        try (var session = primary.openSession()) {
            session.execute("BEGIN; LOCK TABLE public.locked");
            assertThat(find(primary, PostgresSettings.NONE).unloggedRows().orElseThrow())
                    .contains("postgres.public.locked (could not be read");
        }
    }

    private static void checkSlots(TestServer primary) {
        primary.query("SELECT slot_name FROM pg_create_physical_replication_slot('physical')");
        primary.query("SELECT slot_name FROM pg_create_logical_replication_slot('changes', 'test_decoding')");
        assertThat(find(primary, PostgresSettings.NONE).unprotectedSlots()).containsExactly("changes");

        List<PermanentSlot> permanent = List.of(new PermanentSlot("changes", "postgres", "test_decoding"));
        assertThat(find(primary, PostgresSettings.NONE.withSlots(permanent)).unprotectedSlots())
                .isEmpty();
    }

    private static SwitchoverLosses find(TestServer primary, PostgresSettings settings) {
        ClusterState state = TestCluster.healthy()
                .lease(primary.settings().node(), 7)
                .state()
                .change()
                .settingsVersions(List.of(new SettingsVersion(1, settings, "ops", 1)))
                .build();
        return new LossProbe(primary.server().context()).find(new ClusterView(state, Map.of(), SeenStatus.FRESH));
    }
}
