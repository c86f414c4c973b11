package io.quorate.agent.core.loop;

import io.quorate.agent.core.observation.GiveWayCause;
import io.quorate.agent.core.observation.PortReport;
import io.quorate.agent.core.observation.SeenStatus;
import io.quorate.consensus.model.Epoch;
import java.time.Duration;
import java.util.EnumMap;
import java.util.Map;
import java.util.Optional;
import java.util.function.LongSupplier;

/** Remembers the last primary that gave way for each cause, for as long as that prevents a repetition. Confined to the loop thread. */
final class GiveWayMemory {
    private final LongSupplier nanoTime;
    private final Map<GiveWayCause, Known> known = new EnumMap<>(GiveWayCause.class);

    private record Known(Epoch epoch, long nanos) {}

    GiveWayMemory(LongSupplier nanoTime) {
        this.nanoTime = nanoTime;
    }

    /** Learns the cases that another voter repeats. */
    void learn(SeenStatus seen) {
        for (GiveWayCause cause : GiveWayCause.values()) {
            seen.status()
                    .ports()
                    .flatMap(report -> report.gaveWay(cause))
                    .ifPresent(last -> record(cause, last.epoch(), last.age().plus(seen.age())));
        }
    }

    /** Records that the primary of the epoch has given way, unless that or a later case is already known. */
    void record(GiveWayCause cause, Epoch epoch, Duration age) {
        Known earlier = known.get(cause);
        // The other voters may have learned of a case late, and must not renew it here when it has just expired.
        boolean isKnown = earlier != null
                && earlier.epoch().compareTo(epoch) >= 0
                && ageOf(earlier).compareTo(cause.minInterval().plus(age)) < 0;
        if (!isKnown && age.compareTo(cause.minInterval()) < 0) {
            known.put(cause, new Known(epoch, nanoTime.getAsLong() - age.toNanos()));
        }
    }

    Optional<PortReport.GaveWay> last(GiveWayCause cause) {
        return Optional.ofNullable(known.get(cause))
                .map(last -> new PortReport.GaveWay(last.epoch(), ageOf(last)))
                .filter(last -> last.age().compareTo(cause.minInterval()) < 0);
    }

    private Duration ageOf(Known last) {
        return Duration.ofNanos(nanoTime.getAsLong() - last.nanos());
    }
}
