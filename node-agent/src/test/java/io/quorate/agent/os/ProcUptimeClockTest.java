package io.quorate.agent.os;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class ProcUptimeClockTest {

    @Test
    void the_clock_matches_proc_uptime_and_advances() throws Exception {
        ProcUptimeClock clock = new ProcUptimeClock();

        Duration before = ProcUptimeClock.parse(Files.readString(Path.of("/proc/uptime")));
        Duration now = clock.now();
        Duration after = ProcUptimeClock.parse(Files.readString(Path.of("/proc/uptime")));

        assertThat(now).isBetween(before, after);
        await().atMost(Duration.ofSeconds(20)).until(() -> clock.now().compareTo(now) > 0);
    }

    @Test
    void reading_fails_if_the_clock_goes_backwards(@TempDir Path directory) throws IOException {
        Path file = Files.writeString(directory.resolve("uptime"), "100.00 1.00\n");
        ProcUptimeClock clock = new ProcUptimeClock(file);
        assertThat(clock.now()).isEqualTo(Duration.ofSeconds(100));

        for (String back : List.of("0.00 0.00\n", "099.99 1.00\n")) {
            Files.writeString(file, back);
            assertThatThrownBy(clock::now)
                    .isInstanceOf(UncheckedIOException.class)
                    .hasRootCauseMessage(
                            "the uptime went from 100000 ms to " + (back.startsWith("0.") ? "0" : "99990")
                                    + " ms: in a container this is caused by lxcfs, which must not be mounted over /proc/uptime");
        }

        Files.writeString(file, "100.01 1.00\n");
        assertThat(clock.now()).isEqualTo(Duration.ofMillis(100_010));
    }

    @Test
    void an_interrupted_thread_still_reads_the_clock() {
        ProcUptimeClock clock = new ProcUptimeClock();

        Thread.currentThread().interrupt();
        try {
            assertThat(clock.now()).isPositive();
            assertThat(clock.now()).isPositive();
        } finally {
            assertThat(Thread.interrupted()).isTrue();
        }
    }

    @Test
    void a_reading_has_a_resolution_of_10_ms() {
        assertThat(ProcUptimeClock.parse("3224.07 3972.50\n")).isEqualTo(Duration.ofMillis(3_224_070));
        assertThat(ProcUptimeClock.parse("0.05 0.01\n")).isEqualTo(Duration.ofMillis(50));
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "\n", "12 13", "12.3 14", "12.345 1", "a.bc 1", "12.34", "-1.50 1"})
    void a_malformed_reading_is_rejected(String text) {
        assertThatThrownBy(() -> ProcUptimeClock.parse(text)).isInstanceOf(UncheckedIOException.class);
    }

    @Test
    void the_boot_id_stays_the_same_within_a_boot() {
        assertThat(BootId.read()).isEqualTo(BootId.read());
        assertThat(BootId.read().value()).isNotBlank();
    }

    @Test
    void a_missing_boot_id_is_an_error(@TempDir Path directory) {
        assertThatThrownBy(() -> BootId.read(directory.resolve("missing")))
                .isInstanceOf(UncheckedIOException.class)
                .hasMessageContaining("boot ID");
    }
}
