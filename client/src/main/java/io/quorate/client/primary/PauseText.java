package io.quorate.client.primary;

import io.quorate.client.output.DisplayNames;
import io.quorate.client.output.JsonText;
import io.quorate.proto.v1.PauseState;

/** Formats the results of {@code clusterctl pause} and {@code resume}. */
public final class PauseText {
    private PauseText() {}

    /** Returns the pause state as one line that ends with a line feed. */
    public static String line(PauseState pause) {
        return switch (pause.getKind()) {
            case KIND_PAUSED -> "paused: no automatic failover until 'clusterctl resume'\n";
            case KIND_RESUMING -> "resuming: automatic actions are off until the lease holder has renewed its lease\n";
            case KIND_RUNNING -> "running: automatic failover is on\n";
            case KIND_UNSPECIFIED, UNRECOGNIZED -> "the agent did not report whether the cluster is paused\n";
        };
    }

    /** Returns the pause state as a JSON object. */
    public static String json(PauseState pause) {
        return JsonText.of(json -> json.object(fields -> {
            fields.flag("paused", DisplayNames.isPaused(pause));
            fields.field("state", DisplayNames.pauseState(pause));
            fields.field("requested_by", DisplayNames.orNull(pause.getRequestedBy()));
        }));
    }
}
