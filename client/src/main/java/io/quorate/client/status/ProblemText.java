package io.quorate.client.status;

import io.quorate.client.output.Style;
import io.quorate.common.status.ProblemList;
import io.quorate.proto.v1.ClusterStatus;
import io.quorate.proto.v1.Problem;
import java.util.List;
import java.util.function.UnaryOperator;

/** Formats the problems that are listed below the member table, each with its hint. */
final class ProblemText {
    private final Style style;

    ProblemText(Style style) {
        this.style = style;
    }

    /** Returns the sections for problems and notes, or an empty string if there are none. */
    String render(ClusterStatus status) {
        return section("problems", ProblemList.of(status), style::red)
                + section("notes", ProblemList.notesOf(status), UnaryOperator.identity());
    }

    private String section(String title, List<Problem> problems, UnaryOperator<String> emphasis) {
        if (problems.isEmpty()) {
            return "";
        }
        StringBuilder lines = new StringBuilder("\n" + title + ":\n");
        for (Problem problem : problems) {
            String where = problem.getNode().isEmpty() ? "" : problem.getNode() + ": ";
            lines.append("  ").append(emphasis.apply(where + problem.getWhat())).append('\n');
            if (!problem.getRemedy().isEmpty()) {
                lines.append("    -> ").append(problem.getRemedy()).append('\n');
            }
        }
        return lines.toString();
    }
}
