package io.quorate.client.server;

import io.quorate.client.output.DisplayNames;
import io.quorate.client.output.JsonText;
import io.quorate.client.output.TextTable;
import io.quorate.client.settings.PendingText;
import io.quorate.proto.v1.PendingRestart;
import java.util.List;
import java.util.Set;

/** Formats the result of {@code clusterctl reload}. */
public final class ReloadText {
    private ReloadText() {}

    /**
     * The result of the reload on one node.
     *
     * @param obstacle the reason why the reload failed; empty if the server has reloaded its configuration
     */
    public record Answer(String node, String obstacle, List<PendingRestart> waiting) {
        public Answer {
            waiting = List.copyOf(waiting);
        }
    }

    /** Returns the results as a table that ends with a line feed. */
    public static String table(List<Answer> answers) {
        TextTable table = new TextTable(List.of("NODE", "RELOADED", "DETAIL"), Set.of());
        for (Answer answer : answers) {
            boolean isDone = answer.obstacle().isEmpty();
            table.add(List.of(
                    new TextTable.Cell(answer.node()),
                    new TextTable.Cell(isDone ? "yes" : "no"),
                    new TextTable.Cell(isDone ? waiting(answer.waiting()) : answer.obstacle())));
        }
        return table.render();
    }

    private static String waiting(List<PendingRestart> settings) {
        return settings.isEmpty() ? "" : "pending restart: " + PendingText.of(settings);
    }

    /** Returns the result of a dry run as one line that ends with a line feed. */
    public static String possible(List<String> nodes) {
        return "would reload the configuration on: " + String.join(", ", nodes) + " (dry run, nothing was changed)\n";
    }

    /** Returns the results as a JSON array. */
    public static String json(List<Answer> answers) {
        return JsonText.of(json -> json.array(nodes -> {
            for (Answer answer : answers) {
                nodes.object(fields -> {
                    fields.field("node", answer.node());
                    fields.field("reloaded", answer.obstacle().isEmpty());
                    fields.field("obstacle", DisplayNames.orNull(answer.obstacle()));
                    PendingText.write(fields, answer.waiting());
                });
            }
        }));
    }
}
