package io.quorate.agent.feature.backup.engine;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

class CopyProgressTest {
    @Test
    void each_ten_percent_step_is_reported_once_with_the_remaining_time() {
        List<String> messages = new ArrayList<>();
        AtomicLong now = new AtomicLong();
        CopyProgress progress = new CopyProgress(messages::add, now::get);
        progress.accept("P01 DETAIL: backup file /data/base/5/1 (8KB, 11.00%) checksum 1a2b");
        for (String percent : List.of("0.01", "25.00", "26.10", "100.00")) {
            now.addAndGet(Duration.ofMinutes(5).toNanos());
            progress.accept("P01 DETAIL: backup file /data/base/5/1255 (768KB, " + percent + "%) checksum 1a2b");
        }
        assertThat(messages).containsExactly("20 % copied, about 30 min left", "100 % copied");
    }
}
