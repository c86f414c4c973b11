package io.quorate.agent.postgres.datadir;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class SessionOptionsTest {
    @Test
    void a_session_overrides_every_setting_that_could_abort_its_statements() {
        assertThat(SessionOptions.of(13))
                .contains("-c default_transaction_isolation=read\\ committed ")
                .doesNotContain("idle_session_timeout");
        assertThat(SessionOptions.of(16))
                .contains("-c idle_session_timeout=0")
                .doesNotContain("-c transaction_timeout");
        assertThat(SessionOptions.of(17)).contains(" -c transaction_timeout=0").contains(" -c event_triggers=off");
    }

    @Test
    void a_program_gets_no_parameter_that_its_server_does_not_know_or_its_role_may_not_set() {
        assertThat(SessionOptions.forSuperuserProgram(13))
                .contains("statement_timeout=0", "lc_messages=C")
                .doesNotContain("idle_session_timeout", "-c transaction_timeout", "event_triggers");
        assertThat(SessionOptions.forReplicationProgram(17))
                .contains("statement_timeout=0", "idle_session_timeout=0", "-c transaction_timeout=0")
                .doesNotContain(
                        "session_preload_libraries", "event_triggers", "lc_messages", "temp_file_limit", "log_");
        assertThat(SessionOptions.afterLogin(13)).isEmpty();
        assertThat(SessionOptions.afterLogin(17)).isEqualTo("SET transaction_timeout=0;SET idle_session_timeout=0;");
    }
}
