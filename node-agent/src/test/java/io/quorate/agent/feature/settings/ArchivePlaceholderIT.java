package io.quorate.agent.feature.settings;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.agent.postgres.archive.OwnArchiver;
import io.quorate.agent.postgres.archive.ServerArchive;
import io.quorate.agent.postgres.local.TestServer;
import io.quorate.agent.postgres.local.TestServers;
import io.quorate.agent.postgres.session.ServerSession;
import io.quorate.consensus.model.PostgresSettings;
import io.quorate.consensus.model.SettingsVersion;
import io.quorate.consensus.model.Timeline;
import io.quorate.consensus.needs.Requires;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests that a new cluster starts archiving without a restart, and discards WAL only while nothing needs it. */
@Tag("backup")
@Tag("versions")
class ArchivePlaceholderIT {
    private static final Duration LIMIT = Duration.ofSeconds(30);
    private static final String READY =
            "SELECT count(*)::text FROM pg_ls_dir('pg_wal/archive_status') name WHERE name LIKE '%.ready'";

    private TestServers servers;
    private TestServer a;
    private Path archive;

    @BeforeEach
    void create() throws IOException {
        servers = TestServers.create(2);
        a = servers.node(0);
        archive = servers.root().resolve("archive");
        TestServers.makeDirectory(archive);
        servers.makePrimary(a);
    }

    @AfterEach
    void remove() throws IOException {
        servers.close();
    }

    @Test
    void the_placeholder_is_silent_and_a_real_command_needs_no_restart() throws Exception {
        ServerArchive archiving = a.upkeep().archive();
        String discarded = a.completeSegment();
        awaitArchiver(a);
        assertThat(archiving.poll(List.of(), LIMIT)).isEmpty();
        assertThat(archiving.mark()).isEmpty();
        assertThat(a.server().statistics(LIMIT).archiver().isEnabled()).isFalse();
        assertThat(a.server().problems()).isEmpty();

        apply(a, archivingTo(archive));
        String archived = a.completeSegment();
        awaitArchiver(a);

        assertThat(archive.resolve(archived)).exists();
        assertThat(archive.resolve(discarded)).doesNotExist();
        assertThat(archiving.poll(List.of(), LIMIT)).isEmpty();
        awaitArchiver(a);
        assertThat(archive.resolve(archived.substring(0, 8) + ".history")).exists();
        assertThat(archiving.poll(List.of(), LIMIT)).isEmpty();
        assertThat(archiving.mark()).isPresent();
        assertThat(a.server().statistics(LIMIT).archiver().isEnabled()).isTrue();
        assertThat(a.server().problems()).isEmpty();
    }

    @Test
    void a_standby_that_is_promoted_before_it_has_installed_the_command_discards_nothing() throws Exception {
        TestServer b = servers.node(1);
        servers.makeStandby(b, a);
        a.done(a.server().stopFast(LIMIT));
        b.nodeSettings().recorded(archivingTo(archive));

        servers.promote(b, 3);
        String first = b.completeSegment();
        apply(b, archivingTo(archive));
        b.completeSegment();
        awaitArchiver(b);

        assertThat(archive.resolve("00000003.history")).exists();
        assertThat(archive.resolve(first)).exists();
    }

    @Test
    void only_a_file_that_the_own_command_has_archived_counts_as_evidence() throws Exception {
        OwnArchiver archiver = a.upkeep().ownArchiver();
        Instant start = Instant.now();
        Timeline own = new Timeline(Long.parseLong(a.completeSegment().substring(0, 8), 16));
        awaitArchiver(a);
        assertThat(archiver.hasArchived(own, start)).as("the placeholder").isFalse();

        alterSystem(a, "false");
        a.completeSegment();
        assertThat(archiver.hasArchived(own, start)).as("a failing command").isFalse();

        alterSystem(a, "cp %p " + archive + "/%f");
        a.completeSegment();
        awaitArchiver(a);
        a.done(a.server().stopFast(LIMIT));
        assertThat(archiver.hasArchived(own, start)).isTrue();
        assertThat(archiver.hasArchived(own, Instant.now())).as("a new agent").isFalse();
    }

    @Test
    void a_primary_without_the_command_of_its_predecessor_retains_its_wal_and_reports_that() throws Exception {
        TestServer b = servers.node(1);
        servers.makeStandby(b, a);
        a.done(a.server().stopFast(LIMIT));
        b.nodeSettings().recorded(version(Map.of("archive.required", "on")));

        servers.promote(b, 3);
        String first = b.completeSegment();

        assertThat(b.query("SHOW archive_command")).containsExactly("");
        var _ = b.upkeep().reconcile(true, LIMIT);
        assertThat(b.server().problems()).anyMatch(problem -> problem.contains("has no archiver"));

        apply(b, version(Map.of("archive.required", "on", "archive_command", "cp %p " + archive + "/%f")));
        b.completeSegment();
        awaitArchiver(b);
        assertThat(archive.resolve(first)).exists();
        assertThat(absence(b)).isEmpty();
    }

    @Test
    void the_end_of_archiving_ends_the_problem_and_releases_the_wal() throws Exception {
        assertThat(absence(a)).isEmpty();
        apply(a, version(Map.of("archive_mode", "on")));
        a.completeSegment();
        assertThat(absence(a)).singleElement().asString().contains("archive_command is empty");

        apply(a, version(Map.of("archive.required", "on", "archive_mode", "off")));
        assertThat(absence(a)).isEmpty();
        var _ = a.upkeep().reconcile(true, LIMIT);
        a.completeSegment();
        awaitArchiver(a);
    }

    private static List<String> absence(TestServer node) throws IOException, SQLException {
        try (ServerSession session = node.openSession()) {
            return node.upkeep().ownArchiver().absence(session);
        }
    }

    private void alterSystem(TestServer node, String command) {
        node.execute("ALTER SYSTEM SET archive_command = '" + command + "'");
        node.execute("SELECT pg_reload_conf()");
        servers.await(() -> node.query("SHOW archive_command").equals(List.of(command)), () -> "the reload");
    }

    @ParameterizedTest
    @CsvSource({"backup.stanza, demo", "archive_mode, on", "archive.required, on"})
    void a_cluster_that_wants_an_archive_retains_its_wal_on_a_node_without_a_command(String name, String value)
            throws Exception {
        apply(a, version(Map.of(name, value)));

        assertThat(a.query("SHOW archive_command")).containsExactly("");
    }

    @Test
    @Requires(minPostgres = 15)
    void a_library_replaces_the_placeholder() throws Exception {
        apply(a, version(Map.of("archive_library", "basic_archive")));

        assertThat(a.query("SHOW archive_command")).containsExactly("");
    }

    @Test
    void data_without_the_mark_runs_without_archive_mode() throws Exception {
        a.done(a.server().stopFast(LIMIT));
        Files.delete(a.settings().data().resolve("quorate.archive_mode"));
        a.done(a.server().startFenced(LIMIT));
        servers.promote(a, 3);

        assertThat(a.query("SHOW archive_mode")).containsExactly("off");
        assertThat(a.server().statistics(LIMIT).configuration().pending()).isEmpty();
    }

    private static SettingsVersion archivingTo(Path directory) {
        return version(Map.of("archive_mode", "on", "archive_command", "cp %p " + directory + "/%f"));
    }

    private static SettingsVersion version(Map<String, String> parameters) {
        return new SettingsVersion(1, new PostgresSettings(parameters, List.of(), List.of()), "ops", 1);
    }

    private static void apply(TestServer node, SettingsVersion version) throws IOException, InterruptedException {
        node.nodeSettings().recorded(version);
        node.nodeSettings().apply(version, LIMIT);
    }

    private void awaitArchiver(TestServer node) {
        servers.await(() -> node.query(READY).equals(List.of("0")), () -> "no file waits for the archiver");
    }
}
