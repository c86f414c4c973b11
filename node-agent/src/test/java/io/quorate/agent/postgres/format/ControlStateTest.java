package io.quorate.agent.postgres.format;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The numbers are the values of DBState in PostgreSQL's pg_control.h. */
class ControlStateTest {
    @ParameterizedTest
    @CsvSource({"0, true", "1, true", "2, true", "3, false", "4, false", "5, false", "6, false", "7, true", "-1, true"})
    void only_a_known_state_of_a_running_server_rules_a_clean_shutdown_out(int state, boolean mayBe) {
        ByteBuffer control = ByteBuffer.allocate(8192).order(ByteOrder.nativeOrder());
        control.putLong(42).putInt(1300).putInt(202209061).putInt(state);

        assertThat(ControlFile.mayBeShutDown(control.array())).isEqualTo(mayBe);
    }

    @Test
    void a_truncated_control_file_does_not_rule_out_a_clean_shutdown() {
        assertThat(ControlFile.mayBeShutDown(new byte[19])).isTrue();
    }
}
