package io.quorate.agent.network.transport;

import static io.quorate.agent.network.transport.TlsMigrationStage.DIALS;
import static io.quorate.agent.network.transport.TlsMigrationStage.DONE;
import static io.quorate.agent.network.transport.TlsMigrationStage.LISTENS;
import static io.quorate.agent.network.transport.TlsMigrationStage.PLAINTEXT;
import static io.quorate.agent.network.transport.TlsMigrationStage.SILENT;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

class TlsMigrationStageTest {
    @Test
    void an_agent_dials_tls_only_when_all_others_accept_it() {
        assertThat(LISTENS.next(List.of(PLAINTEXT, LISTENS))).isEqualTo(LISTENS);
        assertThat(LISTENS.next(List.of(SILENT, LISTENS))).isEqualTo(LISTENS);
        assertThat(LISTENS.next(List.of(DIALS, LISTENS))).isEqualTo(DIALS);
    }

    @Test
    void an_agent_refuses_plaintext_only_when_no_other_dials_it() {
        assertThat(DIALS.next(List.of(LISTENS, DIALS))).isEqualTo(DIALS);
        assertThat(DIALS.next(List.of(SILENT, DIALS))).isEqualTo(DIALS);
        assertThat(DIALS.next(List.of(DIALS, DIALS))).isEqualTo(DONE);
    }

    @Test
    void an_agent_that_missed_the_migration_learns_of_it_from_any_peer() {
        assertThat(LISTENS.next(List.of(SILENT, DONE))).isEqualTo(DONE);
    }

    @ParameterizedTest
    @EnumSource
    void a_finished_migration_is_never_reverted(TlsMigrationStage other) {
        assertThat(DONE.next(List.of(other))).isEqualTo(DONE);
    }
}
