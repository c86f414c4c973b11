package io.quorate.agent.simulation;

import io.quorate.agent.core.observation.DiskCounters;
import io.quorate.agent.core.observation.DiskWork;
import io.quorate.agent.core.observation.HealthReport;
import io.quorate.agent.core.observation.Latencies;
import io.quorate.agent.core.observation.Latency;
import io.quorate.agent.core.observation.LatencyMeter;
import io.quorate.agent.core.observation.Workload;
import io.quorate.agent.core.observation.WorkloadMeter;
import io.quorate.consensus.model.NodeId;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;

/** Feeds the agent's meters with the delays of the simulated disk and links. */
final class SimLatencies {
    private static final long REPORT_TIMEOUT = 1000 * Dice.MS;

    private final World world;
    private final RaftMember member;
    private final Probe disk = new Probe(LatencyMeter.ofDisk());
    private final WorkloadMeter work = new WorkloadMeter();
    private final Map<NodeId, Probe> links = new TreeMap<>();

    SimLatencies(World world, RaftMember member) {
        this.world = world;
        this.member = member;
    }

    Optional<HealthReport> measure() {
        if (member.flushNanos() == 0) {
            return Optional.empty();
        }
        Map<NodeId, Latency> measured = new TreeMap<>();
        for (Host other : world.hosts()) {
            if (!other.id().equals(member.id())
                    && !other.isOff()
                    && world.network().isOpenBothWays(member.id(), other.id())) {
                long roundTrip = 2
                        * (world.network().delayOf(member.id())
                                + world.network().delayOf(other.id()));
                links.computeIfAbsent(other.id(), node -> new Probe(LatencyMeter.ofLink()))
                        .next(Math.min(roundTrip, REPORT_TIMEOUT))
                        .ifPresent(link -> measured.put(other.id(), link));
            }
        }
        Optional<Latency> flush = disk.next(member.flushNanos());
        return Optional.of(new HealthReport(true, List.of(), Optional.empty(), Optional.empty())
                .withLatencies(new Latencies(flush, flush, measured, Optional.empty(), workload())));
    }

    /** The simulated primary has no unlogged tables, so only the limits that the control loop checks apply. */
    private Workload workload() {
        long now = world.events().now();
        long operations = member.diskOperationsPerSecond() * (now / Dice.MS) / 1000;
        Optional<DiskCounters> counters = Optional.of(new DiskCounters(
                        Set.of("sda"),
                        operations,
                        8192 * operations,
                        operations * member.flushNanos() / Dice.MS,
                        false))
                .filter(any -> operations > 0);
        Workload measured = work.add(now, disk.meter.completesSlowly(now), counters, Optional.empty());
        return measured.areDisks(DiskWork.Verdict.DEFECTIVE)
                ? measured.allowingToGiveWayIn(member.applied().state().lastEpoch())
                : measured;
    }

    private final class Probe {
        private final LatencyMeter meter;
        private long endsAt;

        Probe(LatencyMeter meter) {
            this.meter = meter;
        }

        Optional<Latency> next(long nanos) {
            long now = world.events().now();
            if (now >= endsAt) {
                meter.end(endsAt, true);
                meter.begin(now);
                endsAt = now + nanos;
            }
            return meter.read(now);
        }
    }
}
