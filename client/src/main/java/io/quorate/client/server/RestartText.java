package io.quorate.client.server;

import io.quorate.client.output.JsonText;
import io.quorate.common.Durations;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** What {@code clusterctl restart} says while it goes from node to node, and what came of it. */
public final class RestartText {
    private final RollPlan plan;

    public RestartText(RollPlan plan) {
        this.plan = plan;
    }

    public String question(String cluster) {
        return "Restart PostgreSQL of cluster " + cluster + " on " + order() + "?";
    }

    /** One line ended by a line feed. */
    public String possible() {
        return "restart is possible: " + order() + " (dry run, nothing was changed)\n";
    }

    private String order() {
        List<String> parts = new ArrayList<>();
        if (!plan.before().isEmpty()) {
            parts.add(String.join(", ", plan.before()));
        }
        plan.primary().ifPresent(name -> parts.add(name + (plan.isInPlace() ? " in place" : " by a switchover")));
        if (!plan.after().isEmpty()) {
            parts.add(String.join(", ", plan.after()));
        }
        return String.join(", then ", parts);
    }

    /**
     * One line ended by a line feed.
     *
     * @param restarted how many of the plan's nodes are done, in its order
     */
    public String result(int restarted, long elapsedMs) {
        List<String> nodes = plan.nodes();
        if (nodes.isEmpty()) {
            return "no node has to be restarted\n";
        }
        String after = " after " + Durations.formatSeconds(elapsedMs);
        if (restarted == nodes.size()) {
            return "restart done" + after + ": " + String.join(", ", nodes) + "\n";
        }
        return "restart stopped at " + nodes.get(restarted) + after + "; restarted: "
                + names(nodes.subList(0, restarted)) + "; left as they were: "
                + names(nodes.subList(restarted + 1, nodes.size())) + "\n";
    }

    private static String names(List<String> nodes) {
        return nodes.isEmpty() ? "none" : String.join(", ", nodes);
    }

    /**
     * One JSON object.
     *
     * @param obstacle why the next one is not done; in words it is an error's message of its own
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
