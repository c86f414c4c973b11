package io.quorate.agent.simulation;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Simulates the declaration that a paused primary is down, with all invariants and a writing client. */
@ExtendWith(SuppressAgentLogs.class)
@Tag("lengthy")
class DeclaredDownTest {
    private static final int SEEDS = 3;

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            the host of n1 loses power     | the network is whole again      | the host of n1 has power again
            the host of n1 loses power     | an operator resumes the cluster | the host of n1 has power again
            the machine of n1 is suspended | an operator resumes the cluster | the machine of n1 wakes up
            """)
    void a_standby_is_elected_and_the_declared_host_rejoins(String fault, String meanwhile, String repair) {
        for (int seed = 1; seed <= SEEDS; seed++) {
            assertThat(run(seed, fault, meanwhile, repair)).contains("declared down", "primary of epoch 2");
        }
    }

    /** This is the exception to guarantee S1, and it shows that the simulation would detect a second primary. */
    @Test
    void a_false_declaration_leaves_two_writable_servers() {
        assertThatThrownBy(() -> run(
                        1,
                        "n1 is cut off from all others",
                        "an operator resumes the cluster",
                        "the network is whole again"))
                .hasMessageContaining("more than one server accepts writes");
    }

    private static String run(int seed, String fault, String meanwhile, String repair) {
        return Scenario.of(ScenarioScript.parse("""
                nodes   3
                seed    %d
                client  one that reaches every node
                0 s     an operator pauses the cluster
                2 s     %s
                4 s     %s
                10 s    an operator declares n1 down
                16 s    %s
                """.formatted(seed, fault, meanwhile, repair)));
    }
}
