package io.quorate.client.retained;

import io.quorate.client.output.JsonText;
import io.quorate.common.ByteText;
import io.quorate.proto.v1.RetainedItem;
import io.quorate.proto.v1.RetainedItems;
import java.io.IOException;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.function.LongFunction;
import java.util.stream.Collectors;

/** Formats retained data for {@code clusterctl retained}. Each item is a block of lines, because its paths are long. */
final class RetainedItemText {
    private final LongFunction<String> time;

    RetainedItemText(LongFunction<String> time) {
        this.time = time;
    }

    String list(SortedMap<String, RetainedItems> nodes) {
        StringBuilder text = new StringBuilder();
        nodes.forEach((node, items) ->
                text.append(items.getItemsCount() == 0 ? node + ": no retained data\n" : blocks(node, items)));
        return text.toString();
    }

    String question(String cluster, String node, RetainedItems items) {
        return blocks(node, items) + "Delete this data permanently from " + node + " in cluster " + cluster + "?";
    }

    String deleted(String node, RetainedItems items, boolean isDryRun) {
        long freed = items.getItemsList().stream()
                .mapToLong(item -> item.getBytes() - item.getSharedBytes())
                .sum();
        if (isDryRun) {
            return blocks(node, items) + "deleting this data would free " + ByteText.of(freed)
                    + " (dry run, nothing was changed)\n";
        }
        StringBuilder text = new StringBuilder();
        items.getItemsList().forEach(item -> item.getKeptList().forEach(kept -> text.append("kept " + kept + "\n")));
        return text + "deleted "
                + items.getItemsList().stream().map(RetainedItem::getName).collect(Collectors.joining(", ")) + " on "
                + node + ": " + ByteText.of(freed) + " freed\n";
    }

    private String blocks(String node, RetainedItems items) {
        StringBuilder text = new StringBuilder();
        for (RetainedItem item : items.getItemsList()) {
            text.append(node + ": " + item.getName() + "\n");
            line(text, "retained", time.apply(item.getRetainedAtMs()) + " (" + item.getReason() + ")");
            String shared = ", of which " + ByteText.of(item.getSharedBytes()) + " is shared through hard links";
            line(text, "size", ByteText.of(item.getBytes()) + (item.getSharedBytes() > 0 ? shared : ""));
            if (item.getUsesCount() == 0) {
                line(text, "usable for", item.getIncomplete() ? "nothing: its deletion has not finished" : "nothing");
            }
            item.getUsesList().forEach(use -> line(text, "usable for", use));
            item.getPathsList().forEach(path -> line(text, "path", path));
            item.getKeptList().forEach(kept -> line(text, "not deleted", kept));
            if (!item.getObstacle().isEmpty()) {
                line(text, "blocked", item.getObstacle());
            }
        }
        return text.toString();
    }

    private static void line(StringBuilder text, String label, String value) {
        text.append("  ").append((label + ":" + " ".repeat(12)), 0, 13).append(value + "\n");
    }

    String listJson(SortedMap<String, RetainedItems> nodes, SortedMap<String, String> unknown) {
        return JsonText.of(json -> json.object(fields -> {
            fields.array("items", items -> {
                for (Map.Entry<String, RetainedItems> node : nodes.entrySet()) {
                    write(items, node.getKey(), node.getValue());
                }
            });
            fields.object("unknown", reasons -> {
                for (Map.Entry<String, String> node : unknown.entrySet()) {
                    reasons.field(node.getKey(), node.getValue());
                }
            });
        }));
    }

    String deletedJson(String node, RetainedItems items, boolean isDryRun) {
        return JsonText.of(json -> json.object(fields -> {
            fields.field("command", "retained delete");
            fields.field("dry_run", isDryRun);
            fields.array("items", array -> write(array, node, items));
        }));
    }

    private void write(JsonText array, String node, RetainedItems items) throws IOException {
        for (RetainedItem item : items.getItemsList()) {
            array.object(fields -> {
                fields.field("node", node);
                fields.field("name", item.getName());
                fields.field("retained_at", time.apply(item.getRetainedAtMs()));
                fields.field("reason", item.getReason());
                fields.field("bytes", item.getBytes());
                fields.field("shared_bytes", item.getSharedBytes());
                fields.texts("uses", item.getUsesList());
                fields.texts("paths", item.getPathsList());
                fields.texts("kept", item.getKeptList());
                fields.field("incomplete", item.getIncomplete());
                fields.text("obstacle", Optional.of(item.getObstacle()).filter(text -> !text.isEmpty()));
            });
        }
    }
}
