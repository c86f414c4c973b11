package io.quorate.agent.feature.backup;

import static io.quorate.agent.postgres.archive.BackedUpServer.LIMIT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.quorate.agent.feature.backup.model.RepositoryHealth;
import io.quorate.agent.feature.backup.model.RestorePoint;
import io.quorate.agent.feature.backup.model.StanzaMissing;
import io.quorate.agent.feature.backup.model.StanzaUse;
import io.quorate.agent.feature.backup.restore.FreshRestore;
import io.quorate.agent.os.FileTree;
import io.quorate.agent.postgres.archive.BackedUpServer;
import io.quorate.agent.postgres.backup.BackupPlan;
import io.quorate.agent.postgres.backup.StoredBackup;
import io.quorate.agent.postgres.datadir.Deadline;
import io.quorate.agent.postgres.datadir.SettingsCopy;
import io.quorate.consensus.model.PostgresSettings;
import io.quorate.consensus.needs.Requires;
import io.quorate.consensus.needs.S3Server;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests one server that archives to two pgBackRest repositories. */
@Tag("slow")
@Tag("backup")
@Requires(tools = {"seaweedfs", "openssl"})
@Timeout(value = 5, unit = TimeUnit.MINUTES)
class SecondRepositoryIT {
    private BackedUpServer server;
    private Path offSite;
    private Map<String, String> parameters;
    private BackupPlan first;
    private BackupPlan second;
    private ServerBackups ofSecond;

    @BeforeEach
    void create() throws IOException {
        server = new BackedUpServer();
        offSite = server.directory("off site");
        parameters = new HashMap<>(server.parameters());
        parameters.put("backup.repo2_full", "0 3 1 1 *");
        first = BackupPlan.of(parameters).orElseThrow();
        second = first.inRepo(2);
        ofSecond = server.backups().forSecondRepository();
    }

    @AfterEach
    void stop() throws IOException {
        server.close();
    }

    private List<String> obstacles() throws Exception {
        return server.backups()
                .obstacles(new PostgresSettings(parameters, List.of(), List.of()), Deadline.afterIdleProgram(LIMIT));
    }

    private Optional<String> backUp(Optional<String> type) throws IOException, InterruptedException {
        return ofSecond.runBackup(second, Set.of(), type, phase -> {}, LIMIT);
    }

    private RepositoryHealth inspect() throws IOException, InterruptedException {
        List<RepositoryHealth> results = new ArrayList<>();
        ofSecond.inspect(second, Set.of(), results::add, LIMIT);
        return results.get(0);
    }

    private void startWithBoth(String options) throws Exception {
        server.startWithoutStanza(options);
        assertThat(server.backups().createStanza(first, LIMIT)).endsWith("in repo1 and repo2");
        server.awaitArchiver();
    }

    private String directories() {
        return "repo1-path=" + server.repository + "\nrepo2-path=" + offSite + "\n";
    }

    @Test
    void a_repository_that_is_added_later_gets_its_own_backups_retention_and_verification() throws Exception {
        server.start("");
        server.awaitArchiver();
        assertThat(server.backUp("full")).startsWith("created backup");
        assertThat(obstacles()).singleElement().asString().contains("does not define repo2");
        server.configure("repo2-path=" + offSite + "\n");
        Files.delete(offSite);
        assertThat(obstacles()).singleElement().asString().contains("repo2: " + offSite + " is not a directory");
        offSite = server.directory("off site");
        assertThat(obstacles()).isEmpty();
        assertThat(ofSecond.list(second, LIMIT).warnings()).hasSize(2);

        // pgBackRest would create the stanza in the empty mount point of the first repository too.
        Path unmounted = Files.move(server.repository, server.repository.resolveSibling("unmounted"));
        assertThatThrownBy(this::inspect).hasMessageContaining("while it is missing in repo1");
        assertThat(server.repository).doesNotExist();
        Files.move(unmounted, server.repository);

        server.configure("repo2-retention-full=1\narchive-async=y\n");
        assertThat(backUp(Optional.empty()).orElseThrow()).matches("created backup \\S+F in repo2");
        assertThat(backUp(Optional.empty())).isEmpty();
        String newest = backUp(Optional.of("full")).orElseThrow();
        assertThat(ofSecond.list(second, LIMIT).warnings()).isEmpty();
        assertThat(ofSecond.list(second, LIMIT).all())
                .map(StoredBackup::label)
                .singleElement()
                .matches(newest::contains);
        assertThat(server.list()).map(StoredBackup::label).singleElement().matches(label -> !newest.contains(label));
        assertThat(ofSecond.verify(second, phase -> {}, LIMIT)).contains(" in repo2: restored it");
        assertThat(ofSecond.lastVerification()).isPresent();
        assertThat(server.backups().lastVerification()).isEmpty();
    }

    @Test
    void the_gap_after_a_temporary_removal_fails_the_verification_and_causes_a_backup() throws Exception {
        startWithBoth(directories() + "archive-async=y\n");
        assertThat(backUp(Optional.empty())).isPresent();
        String both = Files.readString(server.config);

        Path unmounted = Files.move(offSite, offSite.resolveSibling("unmounted"));
        assertThatThrownBy(this::inspect).isInstanceOf(StanzaMissing.class).hasMessageContaining("in repo2");
        Files.writeString(server.config, both.replaceAll("repo2-.*\n", ""));
        server.awaitArchiver();
        assertThat(server.backUp("full")).startsWith("created backup");
        Files.move(unmounted, offSite);
        Files.writeString(server.config, both);
        var _ = server.archiveSegment();

        assertThat(server.inspect().gaps()).isEmpty();
        assertThat(inspect().gaps()).hasSize(1);
        // The first repository has the missing WAL, and must not hide the gap.
        assertThatThrownBy(() -> ofSecond.verify(second, phase -> {}, LIMIT)).hasMessageContaining("could not replay");
        assertThat(server.backups().ownFailedVerification()).isEmpty();
        assertThat(server.backUpIfDue()).isEmpty();
        assertThat(backUp(Optional.empty())).isPresent();
        assertThat(ofSecond.verify(second, phase -> {}, LIMIT)).startsWith("verified");
    }

    @Test
    void an_outage_of_the_second_store_is_reported_at_once_and_only_for_that_store() throws Exception {
        try (S3Server store = new S3Server(server.directory("s3"))) {
            store.start();
            startWithBoth("repo1-path=" + server.repository + "\n"
                    + store.pgBackRestOptions().replace("repo1", "repo2"));
            assertThat(backUp(Optional.empty())).isPresent();
            assertThat(server.backUp("full")).startsWith("created backup");
            store.stop();

            long start = System.nanoTime();
            assertThatThrownBy(this::inspect).hasMessageContainingAll("s3 bucket \"backups\"", "unable to connect");
            assertThat(server.inspectAtOnce().gaps()).isEmpty();
            assertThat(server.verify()).startsWith("verified");
            assertThat(Duration.ofNanos(System.nanoTime() - start)).isLessThan(Duration.ofMinutes(2));
        }
    }

    @Test
    void a_restore_from_the_second_repository_does_not_access_an_unreachable_first_one() throws Exception {
        try (S3Server store = new S3Server(server.directory("s3"))) {
            store.start();
            startWithBoth(store.pgBackRestOptions() + "repo2-path=" + offSite + "\n");
            assertThat(backUp(Optional.empty())).isPresent();
            server.primary.execute("CREATE TABLE after_backup AS SELECT 1 AS id");
            String file = server.primary
                    .query("SELECT pg_relation_filepath('after_backup')")
                    .get(0);
            var _ = server.archiveSegment();
            store.stop();

            var host = server.servers.node(1);
            RestorePoint point = RestorePoint.of(second, "latest");
            assertThat(host.done(new FreshRestore(host.settings(), host.account(), point, StanzaUse.TAKE_OVER)
                            .run(phase -> {})))
                    .anyMatch(line -> line.contains("--create-stanza"))
                    .anyMatch(line -> line.contains("repo1 may have later WAL"));
            assertThat(host.dataFile(file)).hasSize(8192);
        }
    }

    @Test
    void a_lost_first_repository_is_created_again_next_to_the_second() throws Exception {
        startWithBoth(directories());
        assertThat(backUp(Optional.empty())).isPresent();
        assertThat(server.backUp("full")).startsWith("created backup");
        FileTree.remove(server.repository);
        var _ = server.directory("repository");

        var host = server.servers.node(1);
        RestorePoint point = RestorePoint.of(first, "latest");
        assertThat(host.failed(
                        new FreshRestore(host.settings(), host.account(), point, StanzaUse.TAKE_OVER).run(phase -> {})))
                .contains("--repository", "--pgbackrest-config", "--repo 2");
        assertThat(server.backups().createStanza(first, LIMIT)).isEqualTo("created stanza test in repo1");
        assertThat(server.backUpIfDue()).isPresent();
        assertThat(server.inspect().lostBackup()).isEmpty();
        assertThat(inspect().gaps()).isEmpty();
        assertThat(ofSecond.list(second, LIMIT).all()).hasSize(1);
    }

    @Test
    void a_restore_from_the_first_repository_says_that_the_second_may_have_later_wal() throws Exception {
        startWithBoth(directories());
        Files.writeString(
                server.primary.dataFile("quorate.settings"),
                SettingsCopy.text(new PostgresSettings(parameters, List.of(), List.of())));
        assertThat(server.backUp("full")).startsWith("created backup");

        var host = server.servers.node(1);
        RestorePoint point = RestorePoint.of(first, "latest");
        assertThat(host.done(
                        new FreshRestore(host.settings(), host.account(), point, StanzaUse.DRILL).run(phase -> {})))
                .anyMatch(line -> line.contains("repo2 may have later WAL"));
    }

    @Test
    void the_upgrade_of_one_stanza_does_not_take_over_another_clusters_stanza_in_the_other_repository()
            throws Exception {
        server.startWithoutStanza(directories());
        Set<Long> earlier = Set.of(createStanzaOfNewSystem("earlier", server.repository));
        long foreign = createStanzaOfNewSystem("foreign", offSite);
        Path info = offSite.resolve("archive/test/archive.info");
        String before = Files.readString(info);

        assertThatThrownBy(() -> server.backups().inspect(first, earlier, health -> {}, LIMIT))
                .hasMessageContainingAll("in repo2 belongs to another", Long.toUnsignedString(foreign));
        assertThat(info).hasContent(before);

        // An outage of the second repository must not keep the first one from accepting WAL.
        FileTree.remove(offSite);
        assertThatThrownBy(() -> server.backups().inspect(first, earlier, health -> {}, LIMIT))
                .hasMessageContaining("could not update the stanza");
        assertThat(server.inspectAtOnce().gaps()).isEmpty();
    }

    /** Returns the system identifier, with which {@code pg_control} begins. */
    private long createStanzaOfNewSystem(String name, Path repository) throws Exception {
        Path data = server.directory(name);
        assertThat(server.primary
                        .runManually("initdb", "--no-sync", "--pgdata=" + data)
                        .isSuccess())
                .isTrue();
        Path config = Files.writeString(
                data.resolve("pgbackrest.conf"), server.globalSection(name) + "repo1-path=" + repository + "\n");
        server.run(
                "pgbackrest",
                "--config=" + config,
                "--stanza=test",
                "--pg1-path=" + data,
                "--no-online",
                "stanza-create");
        return ByteBuffer.wrap(Files.readAllBytes(data.resolve("global/pg_control")))
                .order(ByteOrder.nativeOrder())
                .getLong();
    }
}
