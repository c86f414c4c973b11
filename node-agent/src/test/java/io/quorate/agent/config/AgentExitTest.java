package io.quorate.agent.config;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Checks that every supervisor of the agent knows the exit codes after which it must not restart the agent. */
class AgentExitTest {
    private static final Path DEPLOY = Path.of("../deploy/src/main");
    private static final Set<String> FINAL = Stream.of(
                    AgentExit.USAGE, AgentExit.CONFIGURATION, AgentExit.NOT_FOUNDED, AgentExit.STOPPED)
            .map(exit -> Integer.toString(exit.code()))
            .collect(Collectors.toSet());

    @Test
    void systemd_restarts_the_agent_after_a_signal_but_not_after_a_node_stop() throws IOException {
        try (Stream<String> unit = Files.lines(DEPLOY.resolve("systemd/quorate-agent.service"))) {
            assertThat(unit.filter(line -> line.startsWith("RestartPreventExitStatus="))
                            .flatMap(line -> Stream.of(
                                    line.substring(line.indexOf('=') + 1).split(" "))))
                    .containsExactlyInAnyOrderElementsOf(FINAL);
        }
    }

    @Test
    void containers_and_local_clusters_use_the_same_final_exit_codes() throws IOException {
        assertThat(DEPLOY.resolve("libexec/restarts.sh"))
                .content()
                .contains("[[ $1 == " + AgentExit.STOPPED.code() + " ]]")
                .contains("[[ $1 == " + AgentExit.USAGE.code() + " || $1 == " + AgentExit.CONFIGURATION.code()
                        + " || $1 == " + AgentExit.NOT_FOUNDED.code() + " ]]");
    }
}
