package io.quorate.agent.api.http.ui;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.common.ProblemCode;
import io.quorate.common.status.ProblemList;
import java.util.stream.Collectors;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class PageProblemTest {
    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
            paused             | false | clusterctl resume
            maintenance        | false | clusterctl member set n2 --maintenance off
            proof_failed       | true  | clusterctl backup now --type full, clusterctl backup verify
            replay_paused      | false | SELECT pg_wal_replay_resume()
            clone_failed       | true  | clusterctl reinit n2
            node_unreachable   | false | systemctl status quorate-agent
            start_failed       | true  | clusterctl status
            postgres_stopped   | false | journalctl -u quorate-agent -n 100
            even_voter_count   | false | ``
            """)
    void a_remedy_has_its_commands_to_copy(String code, boolean isCut, String commands) {
        PageProblem problem = new PageProblem(
                ProblemList.problem("n2", ProblemCode.of(code), "detail"), isCut ? "summary" : "detail");

        assertThat(problem.commands().stream().map(PageProblem.Command::line).collect(Collectors.joining(", ")))
                .isEqualTo(commands);
    }
}
