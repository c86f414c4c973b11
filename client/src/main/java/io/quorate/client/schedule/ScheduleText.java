package io.quorate.client.schedule;

import io.quorate.client.output.DisplayNames;
import io.quorate.client.output.JsonText;
import io.quorate.client.output.TextTable;
import io.quorate.proto.v1.ScheduleEntry;
import io.quorate.proto.v1.ScheduledTask;
import java.io.IOException;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.function.LongFunction;
import java.util.stream.Stream;

/**
 * Formats scheduled operations.
 *
 * @param clock formats milliseconds since 1970
 */
record ScheduleText(LongFunction<String> clock) {
    private static final String DRY_RUN = " (dry run, nothing was changed)\n";

    String question(String cluster, ScheduleEntry entry) {
        boolean canSwitchOver = !entry.getTask().getInPlace()
                && entry.getTask().getKind() != ScheduledTask.Kind.KIND_SWITCHOVER
                && entry.getTask().getKind() != ScheduledTask.Kind.KIND_RESTART_STANDBYS;
        return (canSwitchOver
                        ? "a primary is restarted with a switchover, unless that would lose unlogged tables or a logical slot\n"
                        : entry.getTask().getKind() == ScheduledTask.Kind.KIND_SWITCHOVER
                                ? "a switchover ends the sessions\n"
                                : "")
                + "Schedule the " + summary(entry) + " in cluster " + cluster + "?";
    }

    String added(ScheduleEntry entry, boolean isDryRun) {
        return isDryRun
                ? "the " + summary(entry) + " can be scheduled" + DRY_RUN
                : "scheduled operation " + entry.getId() + ": " + summary(entry)
                        + "\nto cancel it, run 'clusterctl schedule cancel " + entry.getId() + "'\n";
    }

    String cancelled(ScheduleEntry entry, boolean isDryRun) {
        String name = "scheduled operation " + entry.getId() + " (" + summary(entry) + ")";
        String verb = isDryRun ? " can be " : " was ";
        String result = entry.getState().equals("failed")
                ? "the failure of " + name + verb + "dismissed"
                : name + verb + "cancelled";
        return result
                + (entry.getState().equals("running") ? "; its current step continues" : "")
                + (isDryRun ? DRY_RUN : "\n");
    }

    private String summary(ScheduleEntry entry) {
        return entry.getDescription() + " at " + clock.apply(entry.getAtMs());
    }

    String list(List<ScheduleEntry> entries) {
        if (entries.isEmpty()) {
            return "no operation is scheduled\n";
        }
        TextTable table = new TextTable(List.of("ID", "TIME", "STATE", "OPERATION", "REQUESTED BY"), Set.of("ID"));
        StringBuilder details = new StringBuilder();
        for (ScheduleEntry entry : entries) {
            table.add(Stream.of(
                            Long.toString(entry.getId()),
                            clock.apply(entry.getAtMs()),
                            entry.getState(),
                            entry.getDescription(),
                            entry.getRequestedBy())
                    .map(TextTable.Cell::new)
                    .toList());
            if (!entry.getDetail().isEmpty()) {
                details.append(entry.getId() + ": " + entry.getDetail() + "\n");
            }
        }
        return table.render() + (details.isEmpty() ? "" : "\n" + details);
    }

    String json(List<ScheduleEntry> entries) {
        return JsonText.of(json -> json.array(all -> {
            for (ScheduleEntry entry : entries) {
                all.object(fields -> write(fields, entry));
            }
        }));
    }

    String json(ScheduleEntry entry, boolean isDryRun) {
        return JsonText.of(json -> json.object(fields -> {
            write(fields, entry);
            fields.field("dry_run", isDryRun);
        }));
    }

    private void write(JsonText json, ScheduleEntry entry) throws IOException {
        ScheduledTask task = entry.getTask();
        json.field("id", entry.getId());
        json.field("at", clock.apply(entry.getAtMs()));
        json.field("state", entry.getState());
        json.field("kind", task.getKind().name().replace("KIND_", "").toLowerCase(Locale.ROOT));
        json.field("node", DisplayNames.orNull(task.getNode()));
        json.field("in_place", task.getInPlace());
        json.field("let_writes_wait", task.getLetWritesWait());
        json.field("description", entry.getDescription());
        json.field("detail", DisplayNames.orNull(entry.getDetail()));
        json.field("requested_by", DisplayNames.orNull(entry.getRequestedBy()));
        json.field("cancelled_by", entry.hasCancelledBy() ? entry.getCancelledBy() : null);
    }
}
