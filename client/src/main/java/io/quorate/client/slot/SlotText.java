package io.quorate.client.slot;

import io.quorate.client.output.DisplayNames;
import io.quorate.client.output.JsonText;
import io.quorate.client.output.TextTable;
import io.quorate.proto.v1.ClusterSlot;
import io.quorate.proto.v1.MissingSlotCopy;
import java.io.IOException;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Formats replication slots. */
final class SlotText {
    private SlotText() {}

    static String table(List<ClusterSlot> slots) {
        if (slots.isEmpty()) {
            return "the primary has no logical or permanent replication slots\n";
        }
        TextTable table = new TextTable(List.of("SLOT", "DATABASE", "PLUGIN", "STATE"), Set.of());
        slots.forEach(slot -> table.add(Stream.of(
                        slot.getName(),
                        slot.getDatabase(),
                        slot.getPlugin(),
                        state(slot).replace('_', ' '))
                .map(text -> new TextTable.Cell(text.isEmpty() ? "-" : text.replaceAll("\\p{Cc}", "?")))
                .toList()));
        return table.render()
                + slots.stream()
                        .flatMap(slot -> missingCopies(slot).stream())
                        .map(line -> line + "\n")
                        .collect(Collectors.joining());
    }

    static List<String> missingCopies(ClusterSlot slot) {
        return slot.getMissingOnList().stream()
                .map(copy -> copy.getNode() + " has no usable copy of slot " + slot.getName() + ": " + copy.getReason())
                .toList();
    }

    static String json(List<ClusterSlot> slots) {
        return JsonText.of(json -> json.object(fields -> fields.array("slots", items -> {
            for (ClusterSlot slot : slots) {
                items.object(item -> write(item, slot));
            }
        })));
    }

    private static void write(JsonText fields, ClusterSlot slot) throws IOException {
        fields.field("name", slot.getName());
        fields.field("database", DisplayNames.orNull(slot.getDatabase()));
        fields.field("plugin", DisplayNames.orNull(slot.getPlugin()));
        fields.field("state", state(slot));
        fields.array("missing_on", copies -> {
            for (MissingSlotCopy copy : slot.getMissingOnList()) {
                copies.object(item -> {
                    item.field("node", copy.getNode());
                    item.field("reason", copy.getReason());
                });
            }
        });
    }

    private static String state(ClusterSlot slot) {
        return slot.getCondition().name().replace("SLOT_CONDITION_", "").toLowerCase(Locale.ROOT);
    }
}
