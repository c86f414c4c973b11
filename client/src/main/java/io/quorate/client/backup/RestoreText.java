package io.quorate.client.backup;

import io.quorate.client.output.DisplayNames;
import io.quorate.client.output.JsonText;
import io.quorate.common.Durations;
import io.quorate.proto.v1.RestoreReport;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.function.LongFunction;

/**
 * Renders the plan or the result of {@code clusterctl restore}.
 *
 * @param report the agent's report, in which no field is set if the agent is an older version
 * @param clock formats microseconds since the Unix epoch
 */
public record RestoreText(RestoreReport report, List<String> warnings, LongFunction<String> clock) {
    private static final long LONGEST_IN_SECONDS_MS = 120_000;

    public RestoreText {
        warnings = List.copyOf(warnings);
    }

    /** Returns the recovery point, the loss and the warnings, each on a line of its own. */
    public String result() {
        return result(true);
    }

    /** Works like {@link #result()}. Without a primary, it is unknown whether any commit followed the recovery point. */
    String result(boolean hadPrimary) {
        if (report.getLsn().isEmpty()) {
            return "The agent is an older version, which neither checks nor reports the recovery point and the data loss.\n";
        }
        return "Recovery from backup " + report.getBackup() + " ended at LSN " + report.getLsn() + " on timeline "
                + Integer.toUnsignedString(report.getTimeline())
                + lastCommit()
                        .map(time -> "; the last replayed commit was at " + time)
                        .orElse("") + ".\n"
                + (hadPrimary
                        ? loss()
                        : "Any commits after " + time(report.getLoss().getSinceUs()) + " are lost.\n")
                + warningLines();
    }

    private String loss() {
        if (!report.hasLoss()) {
            return "No commit was lost.\n";
        }
        RestoreReport.Loss loss = report.getLoss();
        String span = lostMs() < LONGEST_IN_SECONDS_MS ? Durations.formatSeconds(lostMs()) : lostMs() / 60_000 + " min";
        String count = loss.hasTransactions()
                ? ", " + loss.getTransactions() + (loss.getTransactions() == 1 ? " transaction" : " transactions")
                : "";
        return "The commits from " + time(loss.getSinceUs()) + " to " + time(loss.getUntilUs()) + " are lost (" + span
                + count + ").\n";
    }

    public String warningLines() {
        return String.join(
                "", warnings.stream().map(text -> "Warning: " + text + "\n").toList());
    }

    public String json(String result, long elapsedMs) {
        return JsonText.of(json -> json.object(fields -> {
            fields.field("command", "restore");
            fields.field("result", result);
            fields.field("elapsed_ms", elapsedMs);
            fields.field("backup", DisplayNames.orNull(report.getBackup()));
            fields.number(
                    "timeline",
                    Optional.of(Integer.toUnsignedLong(report.getTimeline())).filter(number -> number != 0));
            fields.field("lsn", DisplayNames.orNull(report.getLsn()));
            fields.text("last_commit_at", lastCommit());
            if (report.getLsn().isEmpty()) {
                fields.nullField("loss");
            } else {
                fields.object("loss", this::writeLoss);
            }
            fields.texts("warnings", warnings);
        }));
    }

    private void writeLoss(JsonText json) throws IOException {
        Optional<RestoreReport.Loss> loss = Optional.of(report.getLoss()).filter(any -> report.hasLoss());
        json.text("since", loss.map(each -> time(each.getSinceUs())));
        json.text("until", loss.map(each -> time(each.getUntilUs())));
        json.field("duration_ms", lostMs());
        json.number(
                "transactions",
                Optional.of(report.getLoss().getTransactions())
                        .filter(count -> loss.isEmpty() || report.getLoss().hasTransactions()));
    }

    private long lostMs() {
        return Math.max(0, report.getLoss().getUntilUs() - report.getLoss().getSinceUs()) / 1000;
    }

    private Optional<String> lastCommit() {
        return report.hasLastCommitAtUs() ? Optional.of(time(report.getLastCommitAtUs())) : Optional.empty();
    }

    private String time(long microseconds) {
        return clock.apply(microseconds);
    }
}
