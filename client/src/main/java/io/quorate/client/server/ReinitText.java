package io.quorate.client.server;

import io.quorate.client.output.JsonText;
import io.quorate.common.Durations;
import java.util.Optional;

/** What came of {@code clusterctl reinit}. */
public final class ReinitText {
    private ReinitText() {}

    public static String question(String cluster, String node, String primary) {
        return "Replace all data of " + node + " in cluster " + cluster + " by a new clone of " + primary + "?";
    }

    /** One line ended by a line feed. */
    public static String possible(String node) {
        return "reinit of " + node + " is possible (dry run, nothing was changed)\n";
    }

    /**
     * One line ended by a line feed.
     *
     * @param missing what it does instead of streaming; empty when it streams
     */
    public static String result(String node, Optional<String> missing, long elapsedMs) {
        String after = " after " + Durations.formatSeconds(elapsedMs);
        return missing.map(state -> "reinit of " + node + " has not ended" + after + ": " + state
                                + "; it goes on by itself")
                        .orElse("reinit of " + node + " done" + after + ": it streams")
                + "\n";
    }

    /** One line ended by a line feed: the clone was not made, and nobody goes on with it. */
    public static String givenUp(String node, String state, long elapsedMs) {
        return "reinit of " + node + " failed after " + Durations.formatSeconds(elapsedMs) + ": " + state
                + "; it goes on with the data that it had ('clusterctl events' says more)\n";
    }

    /** One JSON object. */
    public static String json(String node, boolean isDryRun, Optional<String> missing, long elapsedMs) {
        return JsonText.of(json -> json.object(fields -> {
            fields.field("command", "reinit");
            fields.field("node", node);
            fields.field("dry_run", isDryRun);
            fields.field("succeeded", missing.isEmpty());
            fields.text("detail", missing);
            fields.field("elapsed_ms", elapsedMs);
        }));
    }
}
