package io.quorate.agent.service;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.charset.StandardCharsets;
import org.junit.jupiter.api.Test;

class RecentLogTest {
    @Test
    void only_the_newest_entries_are_kept() {
        for (int i = 0; i < 50_000; i++) {
            RecentLog.add(("entry " + i + "\n").getBytes(StandardCharsets.UTF_8));
        }
        RecentLog.add(new byte[1 << 20]);
        assertThat(RecentLog.text()).hasSizeBetween(200 << 10, 256 << 10).contains("entry 49999\n");
    }
}
