package io.quorate.agent.core.observation;

import io.quorate.consensus.model.Lsn;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Derives a standby's {@link WalRates} from the positions in its status reports. The receiver of the reports measures,
 * so the standby's clock and agent version do not matter. This class is not thread-safe.
 */
public final class WalRateMeter {
    private static final long WINDOW_NANOS = Duration.ofSeconds(3).toNanos();

    /** The shortest time over which a rate is computed. It also limits the number of samples. */
    private static final long MIN_SPAN_NANOS = Duration.ofMillis(400).toNanos();

    private final List<Sample> samples = new ArrayList<>();

    private record Sample(long nanos, Lsn received, Lsn replayed) {
        /** Returns false after a gap in the reports, or after a restart or rewind has moved a position back. */
        boolean continues(Sample earlier) {
            return nanos - earlier.nanos <= WINDOW_NANOS
                    && !earlier.received.isAfter(received)
                    && !earlier.replayed.isAfter(replayed);
        }
    }

    /**
     * Adds a report and returns the rates up to it, or empty if there are too few reports of a running standby.
     *
     * @param nanos the time of receipt on a monotonic clock
     */
    public Optional<WalRates> add(NodeStatus status, long nanos) {
        if (status.role() != NodeRole.STANDBY
                || status.lsn().isEmpty()
                || status.replayLsn().isEmpty()) {
            samples.clear();
            return Optional.empty();
        }
        Sample latest = new Sample(nanos, status.lsn().get(), status.replayLsn().get());
        if (!samples.isEmpty() && !latest.continues(last())) {
            samples.clear();
        }
        if (samples.isEmpty() || nanos - last().nanos() >= MIN_SPAN_NANOS) {
            samples.add(latest);
        }
        while (samples.size() > 1 && nanos - samples.get(1).nanos() >= WINDOW_NANOS) {
            samples.remove(0);
        }
        Sample first = samples.get(0);
        long span = nanos - first.nanos();
        return span < MIN_SPAN_NANOS
                ? Optional.empty()
                : Optional.of(new WalRates(
                        perSecond(latest.received().bytesSince(first.received()), span),
                        perSecond(latest.replayed().bytesSince(first.replayed()), span)));
    }

    private Sample last() {
        return samples.getLast();
    }

    private static long perSecond(long bytes, long nanos) {
        return Math.round(bytes * 1e9 / nanos);
    }
}
