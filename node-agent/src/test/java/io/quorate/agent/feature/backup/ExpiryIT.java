package io.quorate.agent.feature.backup;

import static io.quorate.agent.postgres.archive.BackedUpServer.LIMIT;
import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.agent.core.observation.BackupAlarm;
import io.quorate.agent.feature.backup.engine.Expiry;
import io.quorate.agent.feature.backup.engine.PgBackRest;
import io.quorate.agent.feature.backup.model.KnownBackups.Verification;
import io.quorate.agent.feature.backup.model.RepositoryHealth;
import io.quorate.agent.postgres.archive.BackedUpServer;
import io.quorate.agent.postgres.backup.BackupPlan;
import io.quorate.agent.postgres.backup.StoredBackup;
import io.quorate.agent.postgres.datadir.Deadline;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests that additional full backups cost neither the recent history nor the last verified backup. */
@Tag("slow")
@Tag("backup")
class ExpiryIT {
    private BackedUpServer server;

    @BeforeEach
    void create() throws IOException {
        server = new BackedUpServer(1);
    }

    @AfterEach
    void remove() throws IOException {
        server.close();
    }

    private String backUp(BackupPlan plan, String type) throws Exception {
        assertThat(server.backups().runBackup(plan, Set.of(), Optional.of(type), phase -> {}, LIMIT))
                .isPresent();
        return labels().getLast();
    }

    private List<String> labels() throws Exception {
        return server.list().stream().map(StoredBackup::label).toList();
    }

    private RepositoryHealth inspect(BackupPlan plan) throws Exception {
        List<RepositoryHealth> results = new ArrayList<>();
        server.backups().inspect(plan, Set.of(), results::add, LIMIT);
        return results.getFirst();
    }

    private BackupPlan withVerifications() {
        Map<String, String> parameters = new HashMap<>(server.parameters());
        parameters.put("backup.proof", "0 4 * * 0");
        return BackupPlan.of(parameters).orElseThrow();
    }

    @Test
    void the_default_keeps_seven_days_of_history_unless_the_repository_would_fill_up() throws Exception {
        server.start("");
        BackupPlan usual = BackupPlan.of(Map.of(
                        "backup.stanza", server.plan.stanza(), "backup.repository", server.repository.toString()))
                .orElseThrow();
        String first = backUp(usual, "full");
        String segment = server.archiveSegment();

        List<String> later = new ArrayList<>();
        for (int i = 0; i < 4; i++) {
            later.add(backUp(usual, "full"));
        }

        assertThat(labels()).hasSize(5).startsWith(first);
        Path wal = server.file("archive", segment);
        assertThat(expire(usual, Duration.ofDays(6), Optional::empty)).isEmpty();
        assertThat(labels()).hasSize(5);

        // The space suffices as soon as the oldest backup is gone.
        Path oldest = server.repository.resolve("backup/test/" + first);
        assertThat(expire(usual, Duration.ZERO, () -> Optional.of(Files.exists(oldest) ? 0 : Long.MAX_VALUE)))
                .singleElement()
                .asString()
                .startsWith("backup " + first + " expired early");
        assertThat(labels()).isEqualTo(later);
        assertThat(wal).doesNotExist();

        assertThat(expire(usual, Duration.ofDays(8), Optional::empty)).isEmpty();
        assertThat(labels()).isEqualTo(later.subList(2, 4));
        assertThat(expire(usual, Duration.ZERO, () -> Optional.of(0L))).isEmpty();
        assertThat(labels()).hasSize(2);
    }

    private List<String> expire(BackupPlan plan, Duration later, Supplier<Optional<Long>> freeBytes) throws Exception {
        PgBackRest tool = new PgBackRest(server.primary.server().context(), plan);
        Deadline deadline = Deadline.in(LIMIT);
        return new Expiry(
                        tool, plan, tool.info(deadline), Set.of(), Instant.now().plus(later))
                .run(freeBytes, deadline);
    }

    @Test
    void a_backup_that_another_node_has_verified_stays_after_that_node_is_lost() throws Exception {
        server.start("repo1-bundle=y\nrepo1-retention-full=1\n");
        BackupPlan plan = withVerifications();
        String verified = backUp(plan, "full");
        long system = server.list().getFirst().system();
        Instant now = Instant.now();
        server.backups().noteVerificationOfPeer(new Verification(verified, system, now.minusSeconds(5)), now);
        server.backups().noteVerificationOfPeer(new Verification("earlier", system, now.minusSeconds(60)), now);
        server.primary.restartAgent();

        String newest = backUp(plan, "full");

        assertThat(labels()).containsExactly(verified, newest);
        assertThat(RepositoryFindings.of(inspect(plan), Optional.of(now), false, Instant.now())
                        .alarms())
                .containsOnlyKeys(BackupAlarm.EXPIRY_HELD);
    }

    @Test
    void the_last_verified_backup_stays_with_its_wal_until_a_later_one_is_verified() throws Exception {
        server.start("repo1-bundle=y\nrepo1-retention-full=1\nrepo1-retention-diff=1\n");
        BackupPlan plan = withVerifications();
        String full = backUp(plan, "full");
        String verified = backUp(plan, "diff");
        assertThat(server.verify()).contains(verified);
        assertThat(inspect(plan).heldBackup()).isEmpty();
        String diff = backUp(plan, "diff");
        assertThat(labels()).containsExactly(full, verified, diff);
        assertThat(inspect(plan).heldBackup()).contains(verified);

        var _ = backUp(plan, "full");
        String newest = backUp(plan, "full");

        assertThat(labels())
                .as("only the verified backup exceeds the retention")
                .containsExactly(full, verified, diff, newest);
        assertThat(server.inspect().gaps()).isEmpty();
        assertThat(inspect(plan).contents().backups()).noneMatch(StoredBackup::isDamaged);
        assertThat(inspect(plan).heldBackup()).contains(verified);
        assertThat(inspect(server.plan).heldBackup()).as("without a schedule").isEmpty();
        assertThat(server.verify()).contains(newest);
        assertThat(inspect(plan).heldBackup()).isEmpty();
        String next = backUp(plan, "incr");
        assertThat(labels()).containsExactly(newest, next);
    }
}
