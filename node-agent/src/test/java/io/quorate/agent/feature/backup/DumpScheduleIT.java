package io.quorate.agent.feature.backup;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.agent.core.observation.BackupAlarm;
import io.quorate.agent.core.operations.Registries;
import io.quorate.agent.feature.backup.model.DumpPlan;
import io.quorate.agent.postgres.backup.schedule.CronSchedule;
import io.quorate.agent.postgres.local.TestServer;
import io.quorate.agent.postgres.local.TestServers;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("backup")
@Tag("slow")
class DumpScheduleIT {
    @Test
    void a_promoted_standby_writes_no_dump_into_an_empty_mount_point_and_reports_it_as_overdue() throws Exception {
        Semaphore ended = new Semaphore(0);
        try (TestServers servers = TestServers.create(1)) {
            TestServer node = servers.node(0);
            servers.makePrimary(node);
            Path mountPoint = servers.root().resolve("dumps");
            Path dumps =
                    Files.createDirectories(mountPoint.resolve(node.settings().cluster()));
            Optional<DumpPlan> plan =
                    Optional.of(new DumpPlan(mountPoint.toString(), CronSchedule.parse("0 2 * * *"), 1, 0, 0));
            Instant now = Instant.now();
            Instant later = now.plus(Duration.ofHours(7));
            try (DumpSchedule schedule = new DumpSchedule(node.backups(), Registries.alone(), ended::release)) {
                schedule.check(false, plan, now);
                assertThat(ended.tryAcquire(1, TimeUnit.MINUTES)).isTrue();
                assertThat(schedule.alarms(plan, later)).as("on a standby").isEmpty();
                Files.delete(dumps);

                schedule.check(true, plan, now);
                assertThat(ended.tryAcquire(1, TimeUnit.MINUTES)).isTrue();

                assertThat(mountPoint).isEmptyDirectory();
                assertThat(schedule.alarms(plan, now)).isEmpty();
                assertThat(schedule.alarms(plan, later)).containsOnlyKeys(BackupAlarm.DUMP_OVERDUE);
            }
        }
    }
}
