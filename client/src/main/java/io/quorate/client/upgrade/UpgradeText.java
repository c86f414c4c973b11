package io.quorate.client.upgrade;

import io.quorate.client.output.JsonText;
import io.quorate.client.output.RetainedText;
import io.quorate.common.Durations;
import java.util.ArrayList;
import java.util.List;
import java.util.function.LongFunction;
import java.util.stream.Collectors;

/** What came of {@code clusterctl upgrade-server}. */
public final class UpgradeText {
    /** A current agent reports this as a warning, with the options for the version. */
    private static final String STATISTICS =
            "- The statistics of the planner: vacuumdb --all --analyze-in-stages --missing-stats-only (before 18 without the last option).\n";

    private static final String AFTERWARDS = """
            Back to the old data, without what is written from now on: clusterctl upgrade-server --back
            The old data stay beside the new ones on each node, until you remove them.
            """;

    private final String wish;
    private final boolean isBack;
    private final String primary;
    private final UpgradeReport report;
    private final LongFunction<String> time;

    /** @param release major release; without a meaning for the way back */
    public UpgradeText(int release, boolean isBack, String primary, UpgradeReport report, LongFunction<String> time) {
        this.time = time;
        this.wish = isBack ? wayBack(report) : "the upgrade to PostgreSQL " + release;
        this.isBack = isBack;
        this.primary = primary;
        this.report = report;
    }

    /** --back reverses the last replacement of the data, which need not have been an upgrade. */
    private static String wayBack(UpgradeReport report) {
        return report.returnsTo()
                .map(data -> data.getVersion() == data.getPresentVersion()
                        ? "the return to the data that the last restore or undo replaced"
                        : "the return from PostgreSQL " + data.getPresentVersion() + " to " + data.getVersion())
                .orElse("the return to the retained data");
    }

    public String question(String cluster, boolean isLinked) {
        String consequence = isBack
                ? "What was written since they were retained is lost."
                : "Nobody can write until it has ended."
                        + (isLinked ? " With --link there is no way back once the new server has started." : "");
        return "Begin " + wish + " of cluster " + cluster + " on " + primary + "? " + consequence;
    }

    /** One line for each thing that speaks against it, then the {@link #remarks}. Ended by a line feed. */
    public String checked() {
        if (!report.obstacles().isEmpty()) {
            return wish + " is not possible yet:\n" + bullets(report.obstacles()) + remarks();
        }
        String verdict =
                report.unchecked().isEmpty() ? " is possible" : " has no known obstacle, but was not fully checked";
        return wish + verdict + " (nothing was changed)\n" + remarks();
    }

    /** Returns what the operator has to know before the confirmation: whole lines, or nothing. */
    public String remarks() {
        return report.returnsTo()
                        .map(data -> new RetainedText(primary, data, time).consequences())
                        .orElse("")
                + warnings();
    }

    private String warnings() {
        List<String> all = new ArrayList<>(report.warnings());
        report.unchecked()
                .forEach(node -> all.add(node + ": not checked: its agent is too old to check "
                        + (isBack
                                ? "that the retained data are complete"
                                : "subscriptions, extensions, collations and pgBackRest, which an upgrade can break")
                        + ". Install the current version of Quorate there, and check again"));
        return all.isEmpty() ? "" : "Warnings:\n" + bullets(all);
    }

    private static String bullets(List<String> lines) {
        return lines.stream().map(line -> "- " + line + "\n").collect(Collectors.joining());
    }

    /** Ended by a line feed, with what is left to do. */
    public String done(long elapsedMs) {
        String statistics = report.unchecked().contains(primary) ? STATISTICS : "";
        return wish + " done after " + Durations.formatSeconds(elapsedMs) + ": " + primary
                + " takes writes, and the other nodes clone it anew ('clusterctl wait --for healthy' waits for them)\n"
                + warnings() + (isBack ? "" : statistics + AFTERWARDS);
    }

    /** One JSON object. */
    public String json(boolean isDryRun, long elapsedMs) {
        return JsonText.of(json -> json.object(fields -> {
            fields.field("command", "upgrade-server");
            fields.field("back", isBack);
            fields.field("dry_run", isDryRun);
            fields.field("succeeded", report.obstacles().isEmpty());
            fields.texts("obstacles", report.obstacles());
            fields.texts("warnings", report.warnings());
            fields.texts("unchecked_nodes", report.unchecked());
            fields.field("elapsed_ms", elapsedMs);
        }));
    }
}
