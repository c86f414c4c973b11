package io.quorate.agent.page;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.agent.decision.operator.Harm;
import io.quorate.consensus.model.ClusterStates;
import java.util.Optional;
import java.util.stream.Collectors;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class TroubleTest {
    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
            paused    | clusterctl resume                                                 | clusterctl resume
            is away   | when you are done: clusterctl member set n2 --maintenance off     | clusterctl member set n2 --maintenance off
            no proof  | make one with 'clusterctl backup now'; 'clusterctl backup verify' | clusterctl backup now, clusterctl backup verify
            paused    | SELECT pg_wal_replay_resume() on it                               | SELECT pg_wal_replay_resume()
            no clone  | mend that, then 'clusterctl reinit'                               | clusterctl reinit node-b
            is silent | check its host, its agent, and the network                        | systemctl status quorate-agent
            failed …  | the log of its agent says more                                    | clusterctl status
            is down   | the log of its agent says more                                    | journalctl -u quorate-agent -n 100
            clones    | wait: it is on its way back                                       | ``
            """)
    void a_remedy_has_its_commands_to_copy(String what, String remedy, String commands) {
        Trouble trouble = new Trouble(Harm.NODE, Optional.of(ClusterStates.NODE_B), what, remedy);

        assertThat(trouble.commands().stream().map(Trouble.Command::line).collect(Collectors.joining(", ")))
                .isEqualTo(commands);
    }
}
