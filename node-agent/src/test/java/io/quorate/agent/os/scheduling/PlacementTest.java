package io.quorate.agent.os.scheduling;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.quorate.agent.os.SchedulingClass;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class PlacementTest {

    /** A placement is written as "GROUP PRIORITY"; the group "root" is the root control group. */
    @ParameterizedTest
    @CsvSource({
        "/unit/agent 0, /unit/postgres 0, cgroup, 0",
        "/unit 0, /unit/postgres 0, cgroup, 0",
        "root 0, /login 0, cgroup, 0",
        "root rt, root 0, realtime, 0",
        "/container 0, /container 19, nice, 0.0144",
        "/container 0, /container 5, none, 0.3277",
        "/unit 0, /unit 0, none, 1",
        "/unit/agent 0, /unit 0, none, 1",
        "/unit/agent 0, root 0, none, 1",
        "root -20, root 19, none, 1",
        "/unit/agent rt, /unit/postgres rt, none, 1"
    })
    void protection_follows_from_control_groups_and_priorities(
            String guard, String server, String method, double sessionWeight) {
        Protection protection = placement(guard).against(placement(server));

        assertThat(protection.method().map(ProtectionMethod::word).orElse("none"))
                .isEqualTo(method);
        assertThat(protection.sessionWeight()).isBetween(sessionWeight - 0.0001, sessionWeight + 0.0001);
    }

    @Test
    void the_environment_names_the_allowed_methods() {
        assertThat(ProtectionMethod.allowedBy(Map.of())).isEmpty();
        assertThat(ProtectionMethod.allowedBy(Map.of(ProtectionMethod.VARIABLE, "Realtime, cgroup")))
                .containsExactly(ProtectionMethod.CGROUP, ProtectionMethod.REALTIME);
        assertThatThrownBy(() -> ProtectionMethod.allowedBy(Map.of(ProtectionMethod.VARIABLE, "cgroups")))
                .hasMessageContainingAll("\"cgroups\"", "AGENT_LOAD_PROTECTION", "cgroup, realtime and nice");
    }

    private static Placement placement(String text) {
        String[] words = text.split(" ", -1);
        boolean isRealTime = words[1].equals("rt");
        return new Placement(
                new SchedulingClass(isRealTime, isRealTime ? 0 : Integer.parseInt(words[1])),
                words[0].equals("root") ? Optional.empty() : Optional.of(Path.of(words[0])));
    }
}
