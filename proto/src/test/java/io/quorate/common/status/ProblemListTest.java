package io.quorate.common.status;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import io.quorate.common.Hint;
import io.quorate.common.ProblemCode;
import io.quorate.common.ProblemSeverity;
import io.quorate.proto.v1.ClusterStatus;
import io.quorate.proto.v1.Problem;
import io.quorate.proto.v1.StatusSource;
import java.util.List;
import org.junit.jupiter.api.Test;

class ProblemListTest {
    private static ClusterStatus withoutPrimary(Problem problem) {
        return ClusterStatus.newBuilder()
                .setSource(StatusSource.STATUS_SOURCE_QUORUM)
                .addProblems(problem)
                .build();
    }

    @Test
    void a_missing_primary_is_listed_once_whatever_the_wording() {
        Problem reported = ProblemList.problem("", ProblemCode.NO_LEASE_HOLDER, "any wording");

        assertThat(ProblemList.all(withoutPrimary(reported))).containsExactly(reported);
    }

    @Test
    void a_problem_of_a_released_agent_gets_a_code_and_keeps_its_remedy() {
        Problem released = Problem.newBuilder()
                .setWhat("no primary: nobody holds the lease")
                .setRemedy("wait")
                .build();

        assertThat(ProblemList.all(withoutPrimary(released)))
                .extracting(Problem::getCode, Problem::getSeverity, Problem::getRemedy)
                .containsExactly(tuple("no_lease_holder", "critical", "wait"));
    }

    @Test
    void a_problem_of_a_later_version_is_passed_on_unchanged() {
        Problem later = ProblemList.problem(
                "", "of_a_later_version", ProblemSeverity.NOTE, "text", Hint.of("advice", "command"));

        assertThat(ProblemList.notesOf(withoutPrimary(later))).containsExactly(later);
        assertThat(ProblemList.of(withoutPrimary(later)))
                .extracting(Problem::getCode)
                .containsExactly("no_primary");
    }

    @Test
    void hints_select_the_instance_of_their_node() {
        Hint hint = Hint.of("run 'quorate-agent stop'", Hint.SHOW_AGENT_LOG, "quorate-agent stop");
        ClusterStatus.Builder status = ClusterStatus.newBuilder();
        List.of("n1", "n2", "n3")
                .forEach(node -> status.addMembersBuilder().getMemberBuilder().setName(node));
        status.getMembersBuilder(0).getStatusBuilder().setNode("n1");
        status.getMembersBuilder(1).getStatusBuilder().setInstance("sales");
        for (String node : List.of("n1", "n2", "")) {
            status.addProblems(ProblemList.problem(node, "code", ProblemSeverity.NOTE, "text", hint));
        }

        List<Problem> notes = ProblemList.notesOf(status.build());

        assertThat(notes)
                .extracting(Problem::getRemedy)
                .containsExactly(
                        "run 'quorate-agent stop'",
                        "run 'quorate-agent stop --instance sales'",
                        "run 'quorate-agent stop'; on n2, use --instance sales and the service quorate-agent@sales; on n3, check first which instance belongs to this cluster");
        assertThat(notes.get(1).getCommandsList())
                .containsExactly("journalctl -u quorate-agent@sales -n 100", "quorate-agent stop --instance sales");
    }
}
