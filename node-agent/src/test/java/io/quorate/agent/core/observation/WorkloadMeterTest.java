package io.quorate.agent.core.observation;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class WorkloadMeterTest {
    private final WorkloadMeter meter = new WorkloadMeter();
    private long second;
    private DiskCounters counters = new DiskCounters(Set.of("sda"), 0, 0, 0, false);

    @ParameterizedTest(name = "{0}")
    @CsvSource({
        "a defective disk,                      5,   40000,    400, true,  false, DEFECTIVE",
        "random reads at 100 IOPS,              100, 819200,   320, true,  false, SATURATED",
        "large requests at a throughput limit,  2,   2000000,  900, true,  false, SATURATED",
        "a probe that waits for CPU or memory,  5,   40000,    2,   true,  false, INCONCLUSIVE",
        "a frozen file system,                  0,   0,        0,   true,  false, INCONCLUSIVE",
        "flushes that do not complete,          5,   40000,    400, false, false, INCONCLUSIVE",
        "a control group,                       5,   40000,    400, true,  true,  THROTTLED",
        "load at the limit of a control group,  500, 4096000,  1,   true,  true,  SATURATED"
    })
    void only_slow_requests_on_idle_disks_are_a_defect(
            String name,
            int operations,
            int bytes,
            int millisEach,
            boolean completeSlowly,
            boolean isThrottled,
            DiskWork.Verdict verdict) {
        counters = new DiskCounters(counters.disks(), 0, 0, 0, isThrottled);

        assertThat(run(21, operations, bytes, millisEach, completeSlowly).disks())
                .as(name)
                .contains(new DiskWork(verdict, operations, bytes));
    }

    @Test
    void a_quiet_network_does_not_count_as_idle_while_the_agent_waits_for_a_cpu() {
        assertThat(isNetworkIdleWithCpuWait(5)).isTrue();
        assertThat(isNetworkIdleWithCpuWait(100)).isFalse();
    }

    private static boolean isNetworkIdleWithCpuWait(long millisPerSecond) {
        WorkloadMeter cpu = new WorkloadMeter();
        Workload quiet = new Workload(Optional.empty(), Optional.of(1000L), Optional.empty());
        Workload last = Workload.UNKNOWN;
        for (long at = 0; at <= 20; at++) {
            last = cpu.allowForCpuLoad(
                    quiet,
                    TimeUnit.SECONDS.toNanos(at),
                    Optional.of(TimeUnit.MILLISECONDS.toNanos(at * millisPerSecond)));
        }
        return last.isNetworkIdle();
    }

    @Test
    void a_defect_needs_twenty_seconds_of_readings_from_the_same_disks() {
        assertThat(isDefectiveAfter(20)).isFalse();
        assertThat(isDefectiveAfter(1)).isTrue();

        counters = new DiskCounters(
                Set.of("sda", "sdb"), counters.operations(), counters.bytes(), counters.requestMs(), false);
        assertThat(isDefectiveAfter(20)).isFalse();
        assertThat(meter.add(TimeUnit.SECONDS.toNanos(++second), true, Optional.empty(), Optional.empty()))
                .isEqualTo(Workload.UNKNOWN);
        assertThat(isDefectiveAfter(20)).isFalse();
    }

    @Test
    void a_pause_in_the_load_is_not_a_defect() {
        run(30, 100, 819_200, 320, true);
        assertThat(isDefectiveAfter(15)).isFalse();
    }

    @Test
    void the_network_is_as_busy_as_its_busiest_direction() {
        assertThat(run(20, 0, 3_000_000, 0, false).networkBytesPerSecond()).isEmpty();
        assertThat(run(1, 0, 3_000_000, 0, false).networkBytesPerSecond()).contains(3_000_000L);
    }

    private boolean isDefectiveAfter(int seconds) {
        return run(seconds, 5, 40_000, 400, true).areDisks(DiskWork.Verdict.DEFECTIVE);
    }

    private Workload run(int seconds, long operations, long bytes, long millisEach, boolean completeSlowly) {
        Workload last = Workload.UNKNOWN;
        for (int i = 0; i < seconds; i++) {
            counters = new DiskCounters(
                    counters.disks(),
                    counters.operations() + operations,
                    counters.bytes() + bytes,
                    counters.requestMs() + operations * millisEach,
                    counters.isThrottled());
            last = meter.add(
                    TimeUnit.SECONDS.toNanos(++second),
                    completeSlowly,
                    Optional.of(counters),
                    Optional.of(Map.of("eth0 received", second, "eth0 sent", counters.bytes())));
        }
        return last;
    }
}
