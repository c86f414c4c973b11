package io.quorate.agent.postgres.config;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.agent.postgres.config.SlotWalLimit.Report;
import io.quorate.consensus.needs.Needs;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class SlotWalLimitTest {
    private static final long MINUTE = Duration.ofMinutes(1).toNanos();

    @TempDir
    private Path root;

    @Test
    void the_limit_is_half_of_the_usable_space_and_at_least_10_gb() {
        assertThat(SlotWalLimit.gigabytesFor(0)).isEqualTo(10);
        assertThat(SlotWalLimit.gigabytesFor(21L << 30)).isEqualTo(10);
        assertThat(SlotWalLimit.gigabytesFor(500L << 30)).isEqualTo(250);
        assertThat(SlotWalLimit.gigabytesFor(Long.MAX_VALUE) * 1024L)
                .as("a network file system can report any size, and PostgreSQL counts megabytes in an int")
                .isLessThan(Integer.MAX_VALUE);
    }

    @Test
    void a_report_ignores_small_changes_falls_at_once_and_rises_later() {
        Report report = new Report(100, 0);
        assertThat(report.after(91, MINUTE)).isEqualTo(report);
        assertThat(report.after(109, MINUTE)).isEqualTo(report);

        Report fallen = report.after(60, MINUTE);
        assertThat(fallen.gigabytes()).isEqualTo(60);
        assertThat(fallen.after(30, 2 * MINUTE).gigabytes()).isEqualTo(30);
        assertThat(fallen.after(100, 30 * MINUTE)).isEqualTo(fallen);
        assertThat(fallen.after(100, 31 * MINUTE).gigabytes()).isEqualTo(100);
    }

    @Test
    void temporary_files_that_come_and_go_every_minute_cause_at_most_four_changes_an_hour() {
        Set<Report> reports = new HashSet<>();
        Report report = new Report(100, 0);
        for (int minute = 0; minute < 600; minute++) {
            report = report.after(minute % 2 == 0 ? 40 : 100, minute * MINUTE);
            reports.add(report);
        }
        assertThat(reports).hasSizeLessThanOrEqualTo(40);
    }

    @Test
    void the_default_is_the_lowest_report_and_does_not_rise_while_a_node_is_unknown() throws IOException {
        ServerContext context = ServerContexts.below(root);
        Files.createDirectories(context.files().wal());
        Files.createDirectories(context.files().state());
        Files.writeString(context.files().config(), "");
        Needs.require(SlotWalLimit.initial(context.files()) > 13, "28 GB of free disk space");
        SlotWalLimit limit = new SlotWalLimit(context, System::nanoTime);
        Path file = context.files().slotWalLimit();

        assertThat(limit.reconcile(List.of(Optional.of(12), Optional.of(5000)))).isTrue();
        assertThat(file).hasContent("max_slot_wal_keep_size = '12GB'");
        assertThat(context.problems().remarks().slots().orElseThrow().walLimitGigabytes())
                .hasValueSatisfying(own -> assertThat(own).isGreaterThan(12));

        SlotWalLimit restarted = new SlotWalLimit(context, System::nanoTime);
        assertThat(restarted.reconcile(List.of(Optional.empty(), Optional.of(5000))))
                .isFalse();
        assertThat(restarted.reconcile(List.of(Optional.empty(), Optional.of(1))))
                .isTrue();
        assertThat(file).hasContent("max_slot_wal_keep_size = '10GB'");
        assertThat(restarted.reconcile(List.of(Optional.of(13)))).isTrue();
        assertThat(restarted.reconcile(List.of(Optional.of(13)))).isFalse();
    }

    @Test
    void a_damaged_file_is_replaced_before_a_start() throws IOException {
        ServerContext context = ServerContexts.below(root);
        Files.createDirectories(context.files().state());
        Files.writeString(context.files().slotWalLimit(), "max_slot_wal_keep_size = '9999999GB'\n");

        SlotWalLimit.createIfMissing(context.files(), context.writer());

        assertThat(context.files().slotWalLimit()).hasContent("max_slot_wal_keep_size = '10GB'");
    }
}
