package io.quorate.client.backup;

import io.quorate.client.output.JsonText;
import io.quorate.client.output.ProgressLine;
import io.quorate.proto.v1.RetainedData;
import java.util.List;
import java.util.function.LongFunction;

/** Formats the result of {@code clusterctl restore --undo} and {@code --redo}. */
public final class RestoreUndoText {
    private final String node;
    private final RetainedData data;
    private final String stoppedAt;
    private final boolean isRedo;

    /** @param time formats milliseconds since the epoch */
    public RestoreUndoText(String node, RetainedData data, boolean isRedo, LongFunction<String> time) {
        this.stoppedAt = time.apply(data.getStoppedAtMs());
        this.node = node;
        this.data = data;
        this.isRedo = isRedo;
    }

    static String result(boolean isRedo) {
        return isRedo ? "redone" : "undone";
    }

    /** Returns the report of a completed {@code restore --undo}, ended by a line feed. */
    public String undone(long elapsedMs) {
        return ProgressLine.of(elapsedMs, result(isRedo), node + " accepts writes")
                + "\nThe cluster is back in its state at "
                + stoppedAt + ". The " + (isRedo ? "previous" : "restored") + " data is retained on " + node
                + " ('clusterctl status' shows the directory).\n"
                + "The standbys are being cloned ('clusterctl wait --for healthy' waits for them).\n";
    }

    /** Returns the JSON object of {@code restore --undo}. */
    public String undoJson(boolean isDryRun, List<String> warnings, long elapsedMs) {
        return JsonText.of(json -> json.object(fields -> {
            fields.field("command", "restore");
            fields.field("result", isDryRun ? "possible" : result(isRedo));
            fields.field("undo", !isRedo);
            fields.field("node", node);
            fields.field("directory", data.getPath());
            fields.field("returns_to", stoppedAt);
            fields.texts("warnings", warnings);
            fields.field("elapsed_ms", elapsedMs);
        }));
    }
}
