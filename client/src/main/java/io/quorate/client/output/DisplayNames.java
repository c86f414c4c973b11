package io.quorate.client.output;

import io.quorate.proto.v1.Durability;
import io.quorate.proto.v1.PauseState;
import io.quorate.proto.v1.StatusSource;
import io.quorate.proto.v1.SwitchoverKind;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** Converts protobuf enums to the names that tables and JSON use. A null result means unknown. */
public final class DisplayNames {
    private DisplayNames() {}

    /** Returns the name of the status source. Any status that a majority has not confirmed is partial. */
    public static String source(StatusSource source) {
        return switch (source) {
            case STATUS_SOURCE_QUORUM -> "quorum";
            case STATUS_SOURCE_PARTIAL, STATUS_SOURCE_UNSPECIFIED, UNRECOGNIZED -> "partial";
        };
    }

    public static @Nullable String durability(Durability durability) {
        return switch (durability) {
            case DURABILITY_ASYNC -> "async";
            case DURABILITY_QUORUM -> "quorum";
            case DURABILITY_STRICT -> "strict";
            case DURABILITY_UNSPECIFIED, UNRECOGNIZED -> null;
        };
    }

    /**
     * Returns true if automatic actions are off, which lasts from the pause until the lease renewal that completes the
     * resume. Returns empty if the state is unknown.
     */
    public static Optional<Boolean> isPaused(PauseState pause) {
        return switch (pause.getKind()) {
            case KIND_PAUSED, KIND_RESUMING -> Optional.of(true);
            case KIND_RUNNING -> Optional.of(false);
            case KIND_UNSPECIFIED, UNRECOGNIZED -> Optional.empty();
        };
    }

    public static @Nullable String pauseState(PauseState pause) {
        return switch (pause.getKind()) {
            case KIND_PAUSED -> "paused";
            case KIND_RESUMING -> "resuming";
            case KIND_RUNNING -> "running";
            case KIND_UNSPECIFIED, UNRECOGNIZED -> null;
        };
    }

    public static @Nullable String switchoverKind(SwitchoverKind kind) {
        return switch (kind) {
            case SWITCHOVER_KIND_SWITCHOVER -> "switchover";
            case SWITCHOVER_KIND_FAILOVER -> "failover";
            case SWITCHOVER_KIND_UNSPECIFIED, UNRECOGNIZED -> null;
        };
    }

    public static @Nullable String orNull(String text) {
        return text.isEmpty() ? null : text;
    }
}
