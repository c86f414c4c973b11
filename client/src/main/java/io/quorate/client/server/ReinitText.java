package io.quorate.client.server;

import io.quorate.client.output.JsonText;
import io.quorate.common.CloneOptions;
import io.quorate.common.Durations;
import java.util.Optional;

/** Formats the prompt and the result of {@code clusterctl reinit}. */
public final class ReinitText {
    private ReinitText() {}

    public static String question(String cluster, String node, CloneOptions options) {
        String data = " all data of " + node + " in cluster " + cluster + " with ";
        if (options.isInPlace()) {
            return "Overwrite" + data + "a backup, without retaining the old data?";
        }
        return (options.discardsOldData()
                        ? "Delete all data of " + node + " in cluster " + cluster
                                + " permanently, and then replace it with "
                        : "Replace" + data)
                + (options.isFromBackup()
                        ? "a backup"
                        : "a new clone"
                                + options.node().map(name -> " of " + name).orElse(""))
                + "?";
    }

    /** Returns the result of a dry run as one line that ends with a line feed. */
    public static String possible(String node) {
        return "reinit of " + node + " is possible (dry run, nothing was changed)\n";
    }

    /**
     * Returns the result as one line that ends with a line feed.
     *
     * @param missing the state of the node if it is not streaming yet; empty if it is streaming
     */
    public static String result(String node, Optional<String> missing, long elapsedMs) {
        String after = " after " + Durations.formatSeconds(elapsedMs);
        return missing.map(state -> "reinit of " + node + " has not finished" + after + ": " + state
                                + "; it continues in the background")
                        .orElse("reinit of " + node + " done" + after + ": the node is streaming")
                + "\n";
    }

    /** Returns the result of a clone that failed and is not retried, as one line that ends with a line feed. */
    public static String givenUp(String node, String state, long elapsedMs) {
        return "reinit of " + node + " failed after " + Durations.formatSeconds(elapsedMs) + ": " + state
                + "; the node continues with its previous data (see 'clusterctl events')\n";
    }

    /** Returns the result of a rebuild whose new data does not stream, as one line that ends with a line feed. */
    static String failed(String node, String state, long elapsedMs) {
        return "reinit of " + node + " failed after " + Durations.formatSeconds(elapsedMs) + ": " + state + "\n";
    }

    /** Returns the result as a JSON object. */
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
