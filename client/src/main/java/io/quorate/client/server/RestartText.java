package io.quorate.client.server;

import io.quorate.client.output.JsonText;
import io.quorate.common.Durations;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** Formats the progress and the result of {@code clusterctl restart}. */
public final class RestartText {
    private final RollingRestartPlan plan;

    public RestartText(RollingRestartPlan plan) {
        this.plan = plan;
    }

    public String question(String cluster) {
        return "Restart PostgreSQL of cluster " + cluster + " on " + order() + "?";
    }

    /** Returns the result of a dry run as one line that ends with a line feed. */
    public String possible() {
        return "restart is possible: " + order() + " (dry run, nothing was changed)\n";
    }

    private String order() {
        List<String> parts = new ArrayList<>();
        if (!plan.before().isEmpty()) {
            parts.add(String.join(", ", plan.before()));
        }
        plan.primary().ifPresent(name -> parts.add(name + (plan.isInPlace() ? " in place" : " with a switchover")));
        if (!plan.after().isEmpty()) {
            parts.add(String.join(", ", plan.after()));
        }
        return String.join(", then ", parts);
    }

    /**
     * Returns the result as one line that ends with a line feed.
     *
     * @param restarted the number of nodes that have been restarted, in the order of the plan
     */
    public String result(int restarted, long elapsedMs) {
        List<String> nodes = plan.nodes();
        if (nodes.isEmpty()) {
            return "no node needs a restart\n";
        }
        String after = " after " + Durations.formatSeconds(elapsedMs);
        if (restarted == nodes.size()) {
            return "restart done" + after + ": " + String.join(", ", nodes) + "\n";
        }
        return "restart stopped at " + nodes.get(restarted) + after + "; restarted: "
                + names(nodes.subList(0, restarted)) + "; not restarted: "
                + names(nodes.subList(restarted + 1, nodes.size())) + "\n";
    }

    private static String names(List<String> nodes) {
        return nodes.isEmpty() ? "none" : String.join(", ", nodes);
    }

    /**
     * Returns the result as a JSON object.
     *
     * @param obstacle the reason why the next node was not restarted; in table output, it is printed as a separate
     *     error message
     */
    public String json(boolean isDryRun, int restarted, Optional<String> obstacle, long elapsedMs) {
        List<String> nodes = plan.nodes();
        boolean isStopped = !isDryRun && restarted < nodes.size();
        return JsonText.of(json -> json.object(fields -> {
            fields.field("command", "restart");
            fields.field("dry_run", isDryRun);
            fields.field("succeeded", !isStopped);
            fields.texts("restarted", nodes.subList(0, restarted));
            fields.text("stopped_at", isStopped ? Optional.of(nodes.get(restarted)) : Optional.empty());
            fields.text("reason", obstacle);
            fields.texts("left", nodes.subList(isStopped ? restarted + 1 : restarted, nodes.size()));
            fields.field("elapsed_ms", elapsedMs);
        }));
    }
}
