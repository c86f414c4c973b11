package io.quorate.agent.core.fencing;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.quorate.agent.os.BootId;
import io.quorate.agent.os.ProcUptimeClock;
import io.quorate.agent.os.ProcessStatus;
import io.quorate.agent.os.StandInServer;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Tests the measurement of the real guard's stop time, and the task that repeats it. */
@Timeout(120)
class StopTimeMeasurementTest {
    private static final Logger LOG = LoggerFactory.getLogger(StopTimeMeasurementTest.class);
    private static final Duration FLOOR = Duration.ofMillis(500);
    private static final Duration LONGEST_WAIT = Duration.ofSeconds(60);

    private final ProcUptimeClock clock = new ProcUptimeClock();

    @TempDir
    private Path directory;

    @Test
    void measurement_returns_three_runs_and_cleans_up() throws Exception {
        Path workDirectory = directory.resolve("trial");
        Duration before = clock.now();

        List<Duration> runs = measurement(workDirectory).run();

        LOG.atInfo()
                .addKeyValue("runs", runs)
                .addKeyValue("took", clock.now().minus(before))
                .log("measured the guard stop time");
        // There is no upper bound, because the purpose is to measure how long a busy machine needs.
        assertThat(runs).hasSize(3).allMatch(run -> run.compareTo(Duration.ZERO) > 0);
        assertThat(workDirectory).doesNotExist();
        StandInServer.awaitTrue(
                "all processes of the measurement to exit",
                () -> processesNaming(workDirectory).isEmpty());
    }

    @Test
    void removes_the_leftovers_of_an_earlier_measurement() throws Exception {
        Path workDirectory = directory.resolve("trial");
        Files.createDirectories(workDirectory.resolve("lease"));
        Files.writeString(workDirectory.resolve("lease/guard.trial.alive"), "1 999999999999\n");
        Files.createSymbolicLink(workDirectory.resolve("postgres"), Path.of("/nonexistent"));

        assertThat(measurement(workDirectory).run()).hasSize(3);
    }

    @Test
    void reports_a_guard_that_does_not_start() throws IOException {
        Path script = Files.writeString(directory.resolve("guard.sh"), "echo no such program >&2; exit 1\n");
        StopTimeMeasurement measurement =
                new StopTimeMeasurement(new GuardProgram(script), directory.resolve("trial"), clock, BootId.read());

        assertThatThrownBy(measurement::run)
                .isInstanceOf(IOException.class)
                .hasMessageContaining("the guard has exited: no such program");
        assertThat(directory.resolve("trial")).doesNotExist();
    }

    @Test
    void watch_has_results_only_after_the_first_measurement() throws Exception {
        List<Duration> runs = List.of(Duration.ofMillis(20), Duration.ofMillis(30));
        try (StopTimeWatch watch = new StopTimeWatch(() -> runs, FLOOR)) {
            assertThat(watch.current()).isEqualTo(GuardStopTime.unmeasured(FLOOR));

            watch.start(Duration.ZERO);
            watch.awaitFirst(LONGEST_WAIT);

            assertThat(watch.current().runs()).isEqualTo(runs);
        }
    }

    @Test
    void failed_measurement_is_reported_and_does_not_stop_the_watch() throws Exception {
        AtomicInteger measurements = new AtomicInteger();
        StopTimeWatch.Measurement failing = () -> {
            measurements.incrementAndGet();
            throw new IllegalStateException("thrown by the test");
        };
        try (StopTimeWatch watch = new StopTimeWatch(failing, FLOOR)) {
            watch.start(Duration.ZERO);
            watch.awaitFirst(LONGEST_WAIT);

            assertThat(watch.current().failure()).contains("thrown by the test");
            assertThat(watch.current().isMeasured()).isFalse();
        }
        assertThat(measurements).hasValue(1);
    }

    @Test
    void slow_or_failed_measurement_is_repeated_soon() {
        GuardStopTime good = GuardStopTime.unmeasured(FLOOR).afterMeasurement(List.of(Duration.ofMillis(20)));
        GuardStopTime slow = GuardStopTime.unmeasured(FLOOR).afterMeasurement(List.of(Duration.ofMillis(400)));

        assertThat(StopTimeWatch.isGood(good)).isTrue();
        assertThat(StopTimeWatch.isGood(slow)).isFalse();
        assertThat(StopTimeWatch.isGood(good.afterFailure("no sleep"))).isFalse();
    }

    private StopTimeMeasurement measurement(Path workDirectory) {
        return new StopTimeMeasurement(new GuardProgram(GuardFixture.SCRIPT), workDirectory, clock, BootId.read());
    }

    private static List<Long> processesNaming(Path workDirectory) {
        List<Long> found = new ArrayList<>();
        ProcessHandle.allProcesses().map(ProcessHandle::pid).forEach(pid -> {
            if (ProcessStatus.argumentsOf(pid).stream()
                    .anyMatch(argument -> argument.startsWith(workDirectory.toString()))) {
                found.add(pid);
            }
        });
        return found;
    }
}
