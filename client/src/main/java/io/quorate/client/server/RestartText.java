package io.quorate.client.server;

import io.quorate.client.output.JsonText;
import io.quorate.common.Durations;
import io.quorate.common.status.RollingRestartPlan;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** Formats the progress and the result of {@code clusterctl restart}. */
public final class RestartText {
    private final RollingRestartPlan plan;
    private final boolean keepsTimeline;

    /**
     * Creates the text for a plan.
     *
     * @param keepsTimeline whether the primary keeps, or has kept, its timeline and therefore its unlogged tables
     */
    public RestartText(RollingRestartPlan plan, boolean keepsTimeline) {
        this.plan = plan;
        this.keepsTimeline = keepsTimeline;
    }

    public String question(String cluster) {
        return effectOnPrimary() + "Restart PostgreSQL of cluster " + cluster + " on " + order() + "?";
    }

    /** Returns the result of a dry run as lines that end with a line feed. */
    public String possible() {
        return "restart is possible: " + order() + " (dry run, nothing was changed)\n" + effectOnPrimary();
    }

    /** Returns a line about the timeline and the unlogged tables, or nothing if only standbys are restarted. */
    private String effectOnPrimary() {
        if (plan.primary().isEmpty()) {
            return "";
        }
        String primary = plan.primary().get();
        if (keepsTimeline) {
            return primary + " keeps its timeline and its unlogged tables, provided that it shuts down cleanly\n";
        }
        return plan.isInPlace()
                ? primary + " starts a new timeline and empties its unlogged tables\n"
                : "the switchover starts a new timeline; use --in-place to keep the primary on " + primary + "\n";
    }

    /** Returns the end of the progress line for a primary that was restarted in place. */
    String primaryIsBack() {
        return keepsTimeline
                ? " accepts writes again on the same timeline; unlogged tables are kept"
                : " accepts writes again on a new timeline; 'clusterctl events' shows whether unlogged tables were kept";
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
        boolean includesPrimary = plan.primary().isPresent()
                && (isDryRun || restarted > plan.before().size());
        return JsonText.of(json -> json.object(fields -> {
            fields.field("command", "restart");
            fields.field("dry_run", isDryRun);
            fields.field("succeeded", !isStopped);
            fields.texts("restarted", nodes.subList(0, restarted));
            fields.text("stopped_at", isStopped ? Optional.of(nodes.get(restarted)) : Optional.empty());
            fields.text("reason", obstacle);
            fields.texts("left", nodes.subList(isStopped ? restarted + 1 : restarted, nodes.size()));
            fields.flag("keeps_timeline", includesPrimary ? Optional.of(keepsTimeline) : Optional.empty());
            fields.field("elapsed_ms", elapsedMs);
        }));
    }
}
