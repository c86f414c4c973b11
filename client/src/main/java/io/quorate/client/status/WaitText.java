package io.quorate.client.status;

import io.quorate.client.model.AwaitedState;
import io.quorate.client.output.JsonText;
import io.quorate.common.Durations;
import io.quorate.common.status.PendingAdoption;
import io.quorate.common.status.SourceStatus;
import io.quorate.proto.v1.ClusterStatus;
import java.util.List;
import java.util.Locale;
import java.util.Optional;

/** Formats the progress and the result of {@code clusterctl wait}. */
public final class WaitText {
    private static final double MS_PER_SECOND = 1_000.0;

    private final AwaitedState awaited;

    public WaitText(AwaitedState awaited) {
        this.awaited = awaited;
    }

    /** Returns one progress line without a line feed, with the elapsed time and all unmet conditions. */
    public static String progress(long elapsedMs, List<String> missing) {
        return String.format(Locale.ROOT, "%7.2f s  %s", elapsedMs / MS_PER_SECOND, String.join("; ", missing));
    }

    /**
     * Returns the result as one line that ends with a line feed.
     *
     * @param missing the unmet conditions; empty if the state was reached
     */
    public String result(Optional<ClusterStatus> last, List<String> missing, long elapsedMs) {
        String after = awaited.text() + " after " + Durations.formatSeconds(elapsedMs) + ": ";
        return missing.isEmpty()
                ? after + last.map(this::summary).orElse("") + "\n"
                : "not " + after + String.join("; ", missing) + "\n";
    }

    private String summary(ClusterStatus status) {
        if (awaited.kind() == AwaitedState.Kind.READY_TO_ADOPT) {
            return "you can now stop the server on "
                    + PendingAdoption.waitingNode(status).orElseThrow();
        }
        if (SourceStatus.isFollowing(status)) {
            return "the standby cluster is " + SourceStatus.summary(status);
        }
        String primary = status.getPrimary().isEmpty() ? "no primary" : status.getPrimary() + " is primary";
        return primary + ", epoch " + status.getEpoch();
    }

    /** Returns the result as a JSON object. */
    public String json(Optional<ClusterStatus> last, List<String> missing, long elapsedMs) {
        return JsonText.of(json -> json.object(fields -> {
            fields.field("for", awaited.text());
            fields.field("reached", missing.isEmpty());
            fields.texts("missing", missing);
            fields.text("primary", last.map(ClusterStatus::getPrimary).filter(name -> !name.isEmpty()));
            fields.number("epoch", last.map(ClusterStatus::getEpoch));
            fields.field("elapsed_ms", elapsedMs);
        }));
    }
}
