package io.quorate.consensus.statemachine;

import static io.quorate.consensus.model.ClusterStates.healthy;
import static io.quorate.consensus.statemachine.Applying.applied;
import static io.quorate.consensus.statemachine.Applying.refused;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.quorate.consensus.command.ClusterCommand.ChangeSettings;
import io.quorate.consensus.command.CommandSamples;
import io.quorate.consensus.command.Rejection.Code;
import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.PermanentSlot;
import io.quorate.consensus.model.PostgresSettings;
import io.quorate.consensus.model.SettingsVersion;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class SettingsTransitionsTest {
    private static final SettingsVersion FIRST = CommandSamples.settings(1);

    @Test
    void latest_version_applies_and_changes_nothing_else() {
        ClusterState state =
                applied(healthy(), new ChangeSettings(FIRST), new ChangeSettings(CommandSamples.settings(2)));

        assertThat(state.postgresSettings()).isEqualTo(CommandSamples.settings(2));
        assertThat(state.change().settingsVersions(List.of()).build()).isEqualTo(healthy());
    }

    @Test
    void refuses_a_change_that_is_not_based_on_the_latest_version() {
        ClusterState state = applied(healthy(), new ChangeSettings(FIRST));

        refused(state, new ChangeSettings(FIRST), Code.RECORDED_MEANWHILE);
        refused(state, new ChangeSettings(CommandSamples.settings(3)), Code.RECORDED_MEANWHILE);
    }

    @Test
    void drops_the_oldest_versions_and_keeps_numbering() {
        ClusterState state = healthy();
        for (long number = 1; number <= ClusterState.MAX_SETTINGS_VERSIONS + 2; number++) {
            state = applied(state, new ChangeSettings(CommandSamples.settings(number)));
        }

        assertThat(state.settingsVersions()).hasSize(ClusterState.MAX_SETTINGS_VERSIONS);
        assertThat(state.settingsVersions().get(0).number()).isEqualTo(3);
    }

    @Test
    void rejects_malformed_settings() {
        assertThatThrownBy(() -> new PostgresSettings(Map.of("work mem", "1"), List.of(), List.of()))
                .hasMessageContaining("invalid parameter name \"work mem\"");
        assertThatThrownBy(() -> new PostgresSettings(Map.of("work_mem", "1\nport=1"), List.of(), List.of()))
                .hasMessageContaining("the value of work_mem contains a control character");
        assertThatThrownBy(() -> new PostgresSettings(Map.of(), List.of(" "), List.of()))
                .hasMessageContaining("pg_hba.conf rule is empty");
        assertThatThrownBy(() -> new PostgresSettings(Map.of(), List.of(), List.of(" ")))
                .hasMessageContaining("pg_ident.conf line is empty");
        PermanentSlot slot = new PermanentSlot("changes", "app", "pgoutput");
        assertThatThrownBy(() -> PostgresSettings.NONE.withSlots(List.of(slot, slot)))
                .hasMessageContaining("slot appears more than once");
        assertThatThrownBy(() -> new PermanentSlot("Changes", "", ""))
                .hasMessageContaining("for replication slot name");
        assertThatThrownBy(() -> new PermanentSlot("changes", "app", ""))
                .hasMessageContaining("both a database and a plugin");
        assertThatThrownBy(() -> new PostgresSettings(
                        Map.of("a", "x".repeat(PostgresSettings.MAX_CHARACTERS)), List.of(), List.of()))
                .hasMessageContaining("settings have 16001 characters: expected at most 16000");
    }
}
