package io.quorate.client.primary;

import io.quorate.client.output.DisplayNames;
import io.quorate.client.output.JsonText;
import io.quorate.client.output.ProgressLine;
import io.quorate.common.Durations;
import io.quorate.common.LegacyText;
import io.quorate.proto.v1.SwitchoverProgress;

/** Formats the progress and the result of a switchover or failover. */
public final class SwitchoverText {

    private final String command;
    private final boolean isDryRun;

    /**
     * Creates a formatter for one command.
     *
     * @param command {@code switchover} or {@code failover}
     */
    public SwitchoverText(String command, boolean isDryRun) {
        this.command = command;
        this.isDryRun = isDryRun;
    }

    /** Returns one progress line without a line feed, with the elapsed time, the phase and the detail. */
    public static String phase(SwitchoverProgress progress) {
        return ProgressLine.of(progress.getElapsedMs(), progress.getPhase(), progress.getDetail());
    }

    /** Returns the result as one line that ends with a line feed. */
    public String result(SwitchoverProgress last) {
        return sentence(last) + "\n";
    }

    private String sentence(SwitchoverProgress last) {
        String detail = last.getDetail().isEmpty() ? "" : ": " + last.getDetail();
        if (isDryRun) {
            return last.getSucceeded()
                    ? command + " is possible" + detail + " (dry run, nothing was changed)"
                    : command + " is not possible" + detail + " (dry run, nothing was changed)";
        }
        String after = last.getElapsedMs() > 0 ? " after " + Durations.formatSeconds(last.getElapsedMs()) : "";
        if (last.getSucceeded()) {
            return command + " done" + after + ": " + last.getPrimary() + " is primary, epoch " + last.getEpoch()
                    // The target may have been promoted all the same, by a failover.
                    + (LegacyText.hasLeaseExpired(detail)
                            ? "; the old primary was killed, because its lease" + LegacyText.LEASE_EXPIRED_IN_SWITCHOVER
                            : "")
                    + (last.getMissingCount() == 0
                            ? ""
                            : "; still pending: " + String.join("; ", last.getMissingList()));
        }
        String primary = last.getPrimary().isEmpty() ? "" : "; " + last.getPrimary() + " is primary";
        return command + " failed" + after + detail + primary;
    }

    /** Returns the result as a JSON object. */
    public String json(SwitchoverProgress last) {
        return JsonText.of(json -> json.object(fields -> {
            fields.field("command", command);
            fields.field("dry_run", isDryRun);
            fields.field("succeeded", last.getSucceeded());
            fields.field("primary", DisplayNames.orNull(last.getPrimary()));
            fields.field("epoch", last.getEpoch());
            fields.field("elapsed_ms", last.getElapsedMs());
            fields.field("detail", DisplayNames.orNull(last.getDetail()));
            fields.texts("missing", last.getMissingList());
        }));
    }
}
