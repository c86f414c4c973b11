package io.quorate.agent.simulation;

import java.util.EnumMap;
import java.util.Map;

/**
 * Checks that a primary continues its timeline only if it has all WAL of that timeline. Otherwise it would write other
 * records at positions that its standbys already have. Also counts the situations that restarts have reached.
 */
final class CleanRestarts implements Invariant {
    private final World world;
    private final Map<RestartSituation, Long> counts = new EnumMap<>(RestartSituation.class);

    CleanRestarts(World world) {
        this.world = world;
    }

    @Override
    public void timelineContinued(SimPostgres primary) {
        reached(RestartSituation.TIMELINE_KEPT);
        Wal own = primary.disk.wal;
        for (SimPostgres other : world.others(primary.node)) {
            if (other.disk.wal.timeline().equals(own.timeline()) && !other.disk.wal.isPrefixOf(own)) {
                throw new Violation(primary.node + " continues its timeline at " + own + ", but " + other.node
                        + " has other WAL of that timeline: " + other);
            }
        }
    }

    void reached(RestartSituation situation) {
        counts.merge(situation, 1L, Long::sum);
    }

    Map<RestartSituation, Long> counts() {
        return new EnumMap<>(counts);
    }
}
