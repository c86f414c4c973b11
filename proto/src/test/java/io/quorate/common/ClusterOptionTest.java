package io.quorate.common;

import static io.quorate.common.ClusterOption.ALLOW_WIDER_ACCESS;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.Map;
import org.junit.jupiter.api.Test;

class ClusterOptionTest {
    private static final String NAME = ALLOW_WIDER_ACCESS.parameter();

    @Test
    void only_a_true_value_turns_an_option_on() {
        assertThat(ALLOW_WIDER_ACCESS.isOn(Map.of(NAME, "TRUE"))).isTrue();
        assertThat(ALLOW_WIDER_ACCESS.isOn(Map.of(NAME, "onn"))).isFalse();
        assertThat(ALLOW_WIDER_ACCESS.isOn(Map.of())).isFalse();
    }

    @Test
    void a_value_that_is_not_a_boolean_is_an_error() {
        assertThat(ClusterOption.error(NAME, "onn"))
                .contains("invalid value \"onn\" for standby.allow_wider_access: expected on or off");
        assertThat(ClusterOption.error(NAME, "Off")).isEmpty();
        assertThat(ClusterOption.error("work_mem", "4MB")).isEmpty();
    }
}
