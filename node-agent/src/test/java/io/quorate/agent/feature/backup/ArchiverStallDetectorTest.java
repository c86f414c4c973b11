package io.quorate.agent.feature.backup;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class ArchiverStallDetectorTest {
    private final ArchiverStallDetector wait = new ArchiverStallDetector();

    private Optional<String> see(String file, int second) {
        return wait.observe(
                Optional.of(file).filter(name -> !name.isEmpty()),
                Duration.ofSeconds(second).toNanos());
    }

    @Test
    void an_archiver_is_stuck_when_the_same_file_waits_for_a_minute() {
        assertThat(see("1", 0)).isEmpty();
        assertThat(see("2", 59)).isEmpty();
        assertThat(see("2", 118)).isEmpty();
        assertThat(see("2", 119)).contains("2 has been waiting to be archived for 1 min");
        assertThat(see("", 500)).isEmpty();
        assertThat(see("", 900)).isEmpty();
    }
}
