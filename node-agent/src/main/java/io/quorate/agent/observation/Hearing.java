package io.quorate.agent.observation;

import io.quorate.consensus.model.Epoch;
import java.time.Duration;
import java.util.Optional;

/**
 * What a node hears of the holder of a lease that could be doubted, or as that holder of the others. It decides how soon a doubt comes, never whether
 * a grant is safe.
 *
 * @param holderSilence since the last report or renewal of another node that holds the lease; zero where nobody listens for it
 * @param patience the silence after which the lease is doubted; empty: it has to run out
 * @param doubtedFor since this node saw the present doubt; zero without one
 * @param missed the epoch whose primary this standby misses: its agent is silent, its postmaster does not answer, and no WAL comes
 * @param isUnheard nobody has answered this holder for so long that the others may be choosing, and no renewal was applied since
 */
public record Hearing(
        Duration holderSilence,
        Optional<Duration> patience,
        Duration doubtedFor,
        Optional<Epoch> missed,
        boolean isUnheard) {
    public static final Hearing NONE =
            new Hearing(Duration.ZERO, Optional.empty(), Duration.ZERO, Optional.empty(), false);

    /** The holder has been silent for as long as it is given. */
    public boolean isPatienceOver() {
        return patience.filter(longest -> holderSilence.compareTo(longest) >= 0).isPresent();
    }
}
