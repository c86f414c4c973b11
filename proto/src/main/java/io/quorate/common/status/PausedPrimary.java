package io.quorate.common.status;

import io.quorate.common.PauseHints;
import io.quorate.proto.v1.ClusterStatus;
import io.quorate.proto.v1.PauseState;
import io.quorate.proto.v1.StatusSource;
import java.util.Optional;

/** Recognizes in a status that the primary is unreachable during a pause, a state that does not end by itself. */
public final class PausedPrimary {
    private PausedPrimary() {}

    /** Returns the way out if a majority has confirmed that state. */
    public static Optional<String> wayOut(ClusterStatus status) {
        PauseState.Kind pause = status.getPause().getKind();
        String holder = status.getLease().getHolder();
        boolean isStuck = status.getSource() == StatusSource.STATUS_SOURCE_QUORUM
                && (pause == PauseState.Kind.KIND_PAUSED || pause == PauseState.Kind.KIND_RESUMING)
                && status.getMembersList().stream()
                        .anyMatch(member -> member.getMember().getName().equals(holder) && !member.getReachable());
        return isStuck
                ? Optional.of(
                        PauseHints.holderUnreachable(holder, status.getLease().getEpoch())
                                .text())
                : Optional.empty();
    }

    /** Appends the way out to a message, if there is one. */
    public static String withWayOut(String message, ClusterStatus status) {
        return wayOut(status).map(hint -> message + "; " + hint).orElse(message);
    }
}
