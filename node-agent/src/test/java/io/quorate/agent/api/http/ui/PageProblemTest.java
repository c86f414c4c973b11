package io.quorate.agent.api.http.ui;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.agent.core.observation.Defect;
import io.quorate.agent.core.observation.Fitness;
import io.quorate.agent.network.peer.StatusBuilder;
import io.quorate.common.ProblemCode;
import io.quorate.common.status.ProblemList;
import io.quorate.consensus.model.ClusterStates;
import java.util.List;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class PageProblemTest {

    @Test
    void the_page_names_the_cause_and_the_repair_of_a_defect_without_its_paths() {
        Defect defect = new Defect(Defect.Kind.VOLUME, "/secret", "", "/secret is empty", "mount /secret");
        List<StatusBuilder> nodes = PageModels.nodes();
        nodes.get(1).health(Fitness.UNKNOWN.and(List.of(defect)));

        assertThat(PageProblem.all(PageModels.of(ClusterStates.quorum(ClusterStates.healthy()), nodes)))
                .filteredOn(shown -> shown.problem().getCode().equals("unfit_volume"))
                .singleElement()
                .satisfies(shown -> {
                    assertThat(shown.what()).isEqualTo("the node lacks a volume that its data needs");
                    assertThat(shown.problem().getRemedy())
                            .isEqualTo("mount the volume on node-b, or rebuild the node");
                });
    }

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
