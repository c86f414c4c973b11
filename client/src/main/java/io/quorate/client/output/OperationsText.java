package io.quorate.client.output;

import io.quorate.common.RunningOperation;
import io.quorate.common.TimeText;
import io.quorate.proto.v1.ClusterStatus;
import io.quorate.proto.v1.OperationEntry;
import java.io.IOException;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;

/** Formats the operations in progress, for {@code clusterctl operations} and {@code clusterctl status}. */
public final class OperationsText {
    private OperationsText() {}

    public static String table(List<RunningOperation> operations) {
        TextTable table = new TextTable(
                List.of("ID", "OPERATION", "REQUESTED BY", "STARTED", "CANCELLABLE", "PROGRESS"), Set.of());
        for (RunningOperation each : operations) {
            table.add(Stream.of(
                            each.id(),
                            each.description(),
                            each.requestedBy(),
                            each.startedAtMs() == 0 ? "" : TimeText.utc(each.startedAtMs()),
                            each.isCancellable() ? "yes" : "no",
                            each.progress())
                    .map(text -> new TextTable.Cell(text.isEmpty() ? "-" : text))
                    .toList());
        }
        return table.render();
    }

    /** Writes the field {@code operations}, which is null if the responding agent is too old to list them. */
    public static void write(JsonText json, ClusterStatus status) throws IOException {
        if (!status.hasOperations()) {
            json.nullField("operations");
            return;
        }
        json.array("operations", all -> {
            for (OperationEntry each : status.getOperations().getEntriesList()) {
                all.object(fields -> write(fields, each));
            }
        });
    }

    private static void write(JsonText json, OperationEntry operation) throws IOException {
        long started = operation.getStartedAtMs();
        json.field("id", operation.getId());
        json.field("kind", operation.getKind());
        json.field("node", DisplayNames.orNull(operation.getNode()));
        json.field("description", operation.getDescription());
        json.field("requested_by", DisplayNames.orNull(operation.getRequestedBy()));
        json.field("started_at", started == 0 ? null : TimeText.utc(started));
        json.field("progress", DisplayNames.orNull(operation.getProgress()));
        json.field("cancellable", operation.getCancellable());
    }
}
