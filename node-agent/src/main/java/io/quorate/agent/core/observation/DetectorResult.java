package io.quorate.agent.core.observation;

import io.quorate.consensus.model.Epoch;
import java.time.Duration;
import java.util.Optional;

/**
 * The findings of the failure detector about the lease holder or, on the holder itself, about the other nodes. They
 * determine how soon a lease is suspected, and never whether a grant is safe.
 *
 * @param holderSilence the time since the last status report or renewal of another node that holds the lease; zero if
 *     it is not being monitored
 * @param timeout the silence after which the lease is suspected; empty if the lease must expire normally
 * @param suspectedFor the time since this node saw the current suspicion; zero if there is none
 * @param unreachableEpoch the epoch whose primary this standby cannot reach: its agent is silent, its postmaster does not
 *     respond, and no WAL arrives
 * @param isIsolated whether this lease holder has had no response for so long that the other nodes may be holding an
 *     election, and no renewal has been applied since
 */
public record DetectorResult(
        Duration holderSilence,
        Optional<Duration> timeout,
        Duration suspectedFor,
        Optional<Epoch> unreachableEpoch,
        boolean isIsolated) {
    public static final DetectorResult NONE =
            new DetectorResult(Duration.ZERO, Optional.empty(), Duration.ZERO, Optional.empty(), false);

    /** Returns true if the lease holder has been silent for the whole suspicion timeout. */
    public boolean isTimedOut() {
        return timeout.filter(limit -> holderSilence.compareTo(limit) >= 0).isPresent();
    }
}
