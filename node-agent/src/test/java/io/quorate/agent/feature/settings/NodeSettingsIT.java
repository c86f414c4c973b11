package io.quorate.agent.feature.settings;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.quorate.agent.core.fencing.StandingFence;
import io.quorate.agent.core.server.ActionResult;
import io.quorate.agent.core.server.RestartSteps;
import io.quorate.agent.core.server.ServerStatistics;
import io.quorate.agent.core.server.ServerStatistics.PendingRestart;
import io.quorate.agent.os.DurableFiles;
import io.quorate.agent.os.FileOwner;
import io.quorate.agent.pki.ServerCertificate;
import io.quorate.agent.postgres.config.HbaText;
import io.quorate.agent.postgres.local.TestServer;
import io.quorate.agent.postgres.local.TestServers;
import io.quorate.consensus.model.Epoch;
import io.quorate.consensus.model.PermanentSlot;
import io.quorate.consensus.model.PostgresSettings;
import io.quorate.consensus.model.SettingsVersion;
import io.quorate.consensus.model.SyncSet;
import io.quorate.consensus.model.Timeline;
import io.quorate.consensus.model.WalPosition;
import io.quorate.consensus.needs.Requires;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests the cluster-wide settings on a real server. */
@Tag("maintenance")
class NodeSettingsIT {
    private static final Duration LIMIT = Duration.ofSeconds(30);

    /** The first version in which a standby with lower limits than its primary pauses replay instead of exiting. */
    private static final int WITH_PAUSE = 14;

    private static final int WITH_VIEW_OF_MAPS = 15;

    private TestServers servers;
    private TestServer a;

    @BeforeEach
    void create() throws IOException {
        servers = TestServers.create(2);
        a = servers.node(0);
        servers.makePrimary(a);
    }

    @AfterEach
    void remove() throws IOException {
        servers.close();
    }

    private static SettingsVersion version(long number, Map<String, String> parameters, String... hbaLines) {
        return new SettingsVersion(number, new PostgresSettings(parameters, List.of(hbaLines), List.of()), "ops", 1);
    }

    private void apply(SettingsVersion version) throws IOException, InterruptedException {
        a.nodeSettings().recorded(version);
        a.nodeSettings().apply(version, LIMIT);
    }

    private List<String> problems(Map<String, String> parameters, String... hbaLines)
            throws IOException, InterruptedException {
        return a.nodeSettings().problems(version(1, parameters, hbaLines).settings(), LIMIT);
    }

    private String show(String parameter) {
        return a.query("SHOW " + parameter).get(0);
    }

    private int version() {
        return Integer.parseInt(show("server_version_num")) / 10_000;
    }

    private void restart(long timeline) {
        a.done(a.server().stopFast(LIMIT));
        a.done(a.server().startFenced(LIMIT));
        servers.promote(a, timeline);
    }

    @Test
    void a_parameter_takes_effect_at_once_or_is_reported_as_pending_restart() throws Exception {
        apply(version(1, Map.of("work_mem", "7MB", "max_connections", "123")));

        assertThat(show("work_mem")).isEqualTo("7MB");
        assertThat(show("max_connections")).isEqualTo("100");
        assertThat(a.server().problems()).contains("max_connections is 100, and 123 after a restart");
        ServerStatistics.Configuration configuration =
                a.server().statistics(LIMIT).configuration();
        assertThat(configuration.version()).isEqualTo(1);
        assertThat(configuration.pending()).containsExactly(new PendingRestart("max_connections", "100", "123", false));

        restart(3);
        apply(version(1, Map.of("work_mem", "7MB", "max_connections", "123")));

        assertThat(show("max_connections")).isEqualTo("123");
        assertThat(a.server().problems()).isEmpty();

        apply(version(2, Map.of("max_connections", "123")));
        assertThat(show("work_mem")).isEqualTo("4MB");
    }

    @Test
    void a_version_of_the_same_number_with_other_content_takes_effect_as_well() throws Exception {
        apply(version(1, Map.of("work_mem", "7MB")));

        apply(version(1, Map.of("work_mem", "9MB")));

        assertThat(show("work_mem")).isEqualTo("9MB");
    }

    @Test
    void what_postgresql_does_not_understand_is_named_before_anything_is_changed() throws Exception {
        assertThat(problems(Map.of("work_mem", "64XB"))).anyMatch(text -> text.contains("work_mem"));
        assertThat(problems(Map.of("wrok_mem", "64MB")))
                .containsExactly("unrecognized configuration parameter \"wrok_mem\"");
        assertThat(problems(Map.of(), "host all all all nonsense"))
                .singleElement()
                .asString()
                .contains("nonsense");
        assertThat(problems(Map.of("work_mem", "64MB"), "host all report 10.0.0.0/8 scram-sha-256"))
                .isEmpty();
        assertThat(show("work_mem")).isEqualTo("4MB");
        assertThat(a.queryAsApplication("SELECT 1::text")).containsExactly("1");
    }

    @Test
    void a_library_that_this_node_lacks_is_named_and_what_is_recorded_hinders_no_other_change() throws Exception {
        Map<String, String> missing = Map.of("shared_preload_libraries", "pg_stat_statements,no_such_library");
        assertThat(problems(missing))
                .containsExactly("shared_preload_libraries: library no_such_library is not installed");
        assertThat(problems(Map.of("session_preload_libraries", "auto_explain")))
                .isEmpty();

        a.nodeSettings().recorded(version(1, missing));

        assertThat(problems(missing)).isEmpty();
    }

    @Test
    void encryption_is_not_switched_on_without_the_files_that_the_next_start_needs() throws Exception {
        Path data = a.settings().data();
        assertThat(problems(Map.of("ssl", "on", "ssl_key_file", "other.key")))
                .containsExactly(
                        "ssl_cert_file: file " + data.resolve("server.crt") + " is missing or unreadable",
                        "ssl_key_file: file " + data.resolve("other.key") + " is missing or unreadable");
        assertThat(problems(Map.of("ssl_key_file", "other.key"))).isEmpty();

        DurableFiles writer = DurableFiles.ownedBy(FileOwner.of(data));
        writer.write(data.resolve("server.crt"), "");
        writer.write(data.resolve("other.key"), "");
        assertThat(problems(Map.of("ssl", "on", "ssl_key_file", "other.key")))
                .singleElement()
                .asString()
                .contains("could not load server certificate file");

        String pair = ServerCertificate.createFallback("test", "node-a");
        writer.write(data.resolve("server.crt"), pair);
        writer.write(data.resolve("other.key"), pair);

        assertThat(problems(Map.of("ssl", "on", "ssl_key_file", "other.key"))).isEmpty();
    }

    @Test
    void cluster_wide_hba_rules_precede_the_nodes_own_and_apply_only_while_clients_are_admitted()
            throws IOException, InterruptedException, SQLException {
        apply(version(1, Map.of(), "host all app all reject"));

        assertThat(refusalOfApplication()).contains("pg_hba.conf rejects connection");

        a.done(a.server().stopFast(LIMIT));
        a.done(a.server().startFenced(LIMIT));
        apply(version(2, Map.of(), "host all app all trust"));
        assertThat(refusalOfApplication()).contains("no pg_hba.conf entry");
        servers.promote(a, 3);
        assertThat(a.queryAsApplication("SELECT 1::text")).containsExactly("1");
    }

    @Tag("slow")
    @Test
    @Requires(minPostgres = WITH_VIEW_OF_MAPS)
    void lines_of_pg_ident_conf_are_there_beside_the_agents_own_also_after_a_start() throws Exception {
        PostgresSettings broken = new PostgresSettings(Map.of(), List.of(), List.of("staff /( app"));
        assertThat(a.nodeSettings().problems(broken, LIMIT))
                .singleElement()
                .asString()
                .contains("staff /( app");
        apply(new SettingsVersion(1, broken, "ops", 1));
        assertThat(a.server().problems())
                .singleElement()
                .asString()
                .contains("pg_ident.conf entries are not in effect on this node");
        PostgresSettings good =
                new PostgresSettings(Map.of(), List.of(), List.of("staff /^(.*)@example\\.com$ \\1", "staff root app"));

        apply(new SettingsVersion(2, good, "ops", 1));

        assertThat(maps()).contains("staff", "quorate");
        assertThat(a.server().problems()).isEmpty();
        restart(3);
        assertThat(maps()).contains("staff", "quorate");
        apply(version(3, Map.of()));
        assertThat(maps()).containsOnly("quorate");
    }

    private List<String> maps() {
        return a.query("SELECT map_name FROM pg_ident_file_mappings WHERE error IS NULL");
    }

    private String refusalOfApplication() throws IOException {
        try {
            return String.valueOf(a.queryAsApplication("SELECT 1::text"));
        } catch (SQLException e) {
            return String.valueOf(e.getMessage());
        }
    }

    @Test
    void a_damaged_file_of_the_node_is_not_blamed_on_the_cluster_wide_parameters() throws Exception {
        Path file = a.dataFile("postgresql.auto.conf");
        byte[] intact = Files.readAllBytes(file);
        SettingsVersion version = version(1, Map.of("work_mem", "7MB"));
        Files.write(file, new byte[100]);

        assertThatThrownBy(() -> apply(version)).hasMessageContaining("postgresql.auto.conf");
        assertThat(a.server().problems()).noneMatch(problem -> problem.contains("cluster-wide settings"));

        Files.write(file, intact);
        apply(version);

        assertThat(show("work_mem")).isEqualTo("7MB");
        assertThat(a.server().problems()).isEmpty();
    }

    @Test
    void settings_that_keep_the_server_from_starting_give_way_to_the_last_ones_that_did_not() throws Exception {
        apply(version(1, Map.of("work_mem", "7MB")));
        restart(3);
        SettingsVersion wrong = version(2, Map.of("work_mem", "8MB", "superuser_reserved_connections", "100"));
        apply(wrong);
        assertThat(show("work_mem")).isEqualTo("8MB");

        restart(4);
        apply(wrong);

        assertThat(show("work_mem")).isEqualTo("7MB");
        assertThat(a.server().problems())
                .singleElement()
                .asString()
                .contains(
                        "version 2 of the cluster-wide settings is not in effect on this node",
                        "superuser_reserved_connections");
        assertThat(a.server().statistics(LIMIT).configuration().refusal())
                .hasValueSatisfying(reason -> assertThat(reason).contains("PostgreSQL did not start"));

        apply(version(3, Map.of("work_mem", "8MB")));
        assertThat(show("work_mem")).isEqualTo("8MB");
        assertThat(a.server().problems()).isEmpty();
        assertThat(a.server().statistics(LIMIT).configuration().refusal()).isEmpty();
    }

    @Tag("slow")
    @Test
    void a_library_that_is_not_installed_costs_no_other_setting_and_is_loaded_once_it_is() throws Exception {
        Path late = servers.root().resolve("late.so");
        String both = "pg_stat_statements, " + late;
        SettingsVersion version = version(1, Map.of("work_mem", "8MB", "shared_preload_libraries", both));
        a.nodeSettings().recorded(version);
        restart(3);
        a.restartAgent();
        a.nodeSettings().recorded(version);
        restart(4);
        apply(version);
        a.upkeep().reconcile(true, LIMIT);

        assertThat(show("work_mem")).isEqualTo("8MB");
        assertThat(show("shared_preload_libraries")).isEqualTo("pg_stat_statements");
        assertThat(a.server().problems())
                .singleElement()
                .asString()
                .contains(late + " is listed in shared_preload_libraries but is not installed on this node");
        a.done(a.server().checkpoint(LIMIT));

        Files.copy(
                Path.of(
                        a.query("SELECT setting FROM pg_config WHERE name = 'PKGLIBDIR'")
                                .get(0),
                        "auto_explain.so"),
                late);
        a.upkeep().reconcile(true, LIMIT);
        assertThat(a.server().problems())
                .containsExactly("shared_preload_libraries is pg_stat_statements, and " + both + " after a restart");
        restart(5);
        assertThat(show("shared_preload_libraries")).isEqualTo(both);

        apply(version(2, Map.of("work_mem", "9MB", "shared_preload_libraries", both)));
        Files.delete(late);
        a.done(a.server().stopFast(LIMIT));
        assertThat(a.failed(a.server().startFenced(LIMIT)))
                .as("the library was loaded before, and the data may need it")
                .contains(late.toString());
    }

    /** This happens on an adopted server, where ALTER SYSTEM would override the cluster-wide parameter. */
    @Test
    void an_alter_system_value_that_equals_the_cluster_wide_one_is_removed() throws Exception {
        a.execute("ALTER SYSTEM SET work_mem = '7MB'");
        a.execute("ALTER SYSTEM SET temp_buffers = '9MB'");
        apply(version(1, Map.of("work_mem", "7MB", "temp_buffers", "10MB")));
        assertThat(show("temp_buffers")).isEqualTo("9MB");
        assertThat(Files.readString(a.dataFile("postgresql.auto.conf")))
                .as("a node that is cloned now, and comes up with the next version")
                .doesNotContain("work_mem");

        apply(version(2, Map.of("work_mem", "8MB")));

        assertThat(show("work_mem")).isEqualTo("8MB");
        assertThat(show("temp_buffers")).as("that was set here on purpose").isEqualTo("9MB");
        a.execute("ALTER SYSTEM SET work_mem = '8MB'");
        apply(version(2, Map.of("work_mem", "8MB")));
        assertThat(Files.readString(a.dataFile("postgresql.auto.conf")))
                .as("later, too")
                .doesNotContain("work_mem");
    }

    @Test
    void settings_that_prevent_new_sessions_are_reverted_immediately() throws Exception {
        apply(version(1, Map.of("work_mem", "7MB")));

        apply(version(2, Map.of("work_mem", "8MB", "session_preload_libraries", "no_such_library")));

        assertThat(show("work_mem")).isEqualTo("7MB");
        assertThat(a.server().problems()).singleElement().asString().contains("could not open a session: ");
    }

    @Tag("slow")
    @Test
    void a_standby_is_restarted_with_the_higher_limits_of_its_primary() throws Exception {
        TestServer b = servers.node(1);
        servers.makeStandby(b, a);
        SettingsVersion more = version(1, Map.of("max_connections", "140"));
        apply(more);
        b.nodeSettings().apply(more, LIMIT);
        NodeSettings settings = b.nodeSettings();
        b.execute("SELECT pg_wal_replay_pause()");
        assertThat(settings.lackingForReplay(LIMIT)).as("paused manually").isEmpty();
        b.execute("SELECT pg_wal_replay_resume()");

        boolean isPaused = version() >= WITH_PAUSE;
        restart(3);
        ActionResult<?> follow = b.server().follow(a.asUpstream(), LIMIT);
        if (isPaused) {
            b.done(follow);
            servers.await(() -> b.server().observe().isReplayPaused(), () -> "the replay of node-b is paused");
            assertThat(settings.lackingForReplay(LIMIT)).containsExactly(Map.entry("max_connections", "140"));
            settings.shutDownPausedStandby(Map.of("max_connections", "140"), LIMIT);
        }
        servers.await(() -> b.processes().all().isEmpty(), () -> "the server of node-b has exited");
        servers.startStandby(b, a);
        assertThat(b.query("SHOW max_connections")).containsExactly("140");
        assertThat(b.observe().isReplayPaused()).isFalse();
    }

    @Tag("slow")
    @Test
    void lower_limits_apply_to_the_primary_first_and_then_to_the_standbys() throws Exception {
        TestServer b = servers.node(1);
        servers.makeStandby(b, a);
        SettingsVersion less = version(1, Map.of("max_connections", "40", "max_worker_processes", "5"));
        apply(less);
        b.nodeSettings().apply(less, LIMIT);
        restartStandby(b);
        assertThat(b.query("SHOW max_connections")).containsExactly("100");
        List<PendingRestart> primaryFirst = List.of(
                new PendingRestart("max_connections", "100", "40", true),
                new PendingRestart("max_worker_processes", "8", "5", true));
        assertThat(pending(a)).isEqualTo(primaryFirst);
        assertThat(pending(b)).isEqualTo(primaryFirst);

        restart(3);

        assertThat(show("max_connections")).isEqualTo("40");
        assertThat(pending(a)).isEmpty();
        a.execute("CREATE TABLE written (id int)");
        b.done(b.server().follow(a.asUpstream(), LIMIT));
        servers.await(
                () -> pending(b).contains(new PendingRestart("max_connections", "100", "40", false)),
                () -> "node-b has received the primary's value: " + pending(b));
        restartStandby(b);
        assertThat(b.query("SHOW max_connections")).containsExactly("40");
        assertThat(pending(b)).isEmpty();
        assertThat(a.log() + b.log()).as("no start failed first").doesNotContain("because of insufficient parameter");
    }

    private void restartStandby(TestServer node) {
        node.done(node.server().stopFast(LIMIT));
        servers.startStandby(node, a);
    }

    private static List<PendingRestart> pending(TestServer node) {
        try {
            return node.server().statistics(LIMIT).configuration().pending();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Tag("slow")
    @Test
    void a_primary_keeps_its_old_limits_if_the_new_ones_are_too_low_to_start() throws Exception {
        apply(version(1, Map.of("max_connections", "3")));

        restart(3);

        assertThat(show("max_connections")).isEqualTo("100");
        assertThat(pending(a)).containsExactly(new PendingRestart("max_connections", "100", "3", true));
        a.execute("CREATE TABLE written (id int)");
    }

    /**
     * PostgreSQL 18, and 16 and 17 since May 2025, refuse to start a standby that has logical slots but no hot standby.
     */
    @Tag("slow")
    @Test
    void a_restart_in_place_lowers_the_limits_and_keeps_the_logical_slots() throws Exception {
        Files.writeString(a.settings().userConfig(), "wal_level = logical\n");
        restart(3);
        a.execute("SELECT slot_name FROM pg_create_logical_replication_slot('changes', 'test_decoding')");
        a.execute("CREATE TABLE written AS SELECT 7 AS id");
        int version = Integer.parseInt(show("server_version_num"));
        boolean isPromotionBlocked = (version >= 160009 && version / 10000 != 17) || version >= 170005;
        Map<String, String> less = Map.of("max_connections", "40");

        assertThat(problems(less)).isEmpty();
        apply(version(1, less));
        restart(4);
        assertThat(show("max_connections")).isEqualTo(isPromotionBlocked ? "100" : "40");
        assertThat(a.server().problems().toString().contains("needs a restart of the primary in place"))
                .isEqualTo(isPromotionBlocked);
        assertThat(a.log()).doesNotContain("exists on the standby");

        WalPosition served = a.observe().position().orElseThrow();
        RestartSteps steps = a.server().restartSteps().orElseThrow();
        a.done(steps.stopForRestart(LIMIT));
        a.done(steps.startAsPrimary(served, () -> true, LIMIT));

        assertThat(show("max_connections")).isEqualTo("40");
        apply(version(1, less));
        assertThat(a.server().problems()).isEmpty();
        assertThat(a.query("SELECT data FROM pg_logical_slot_peek_changes('changes', NULL, NULL)"))
                .contains("table public.written: INSERT: id[integer]:7");
    }

    @Tag("slow")
    @Test
    void a_new_slot_is_refused_if_its_output_plugin_is_not_installed_or_not_allowed() throws Exception {
        Files.writeString(a.settings().userConfig(), "wal_level = logical\n");
        restart(3);

        assertThat(problemsOfSlot("test_decoding", Map.of())).isEmpty();
        assertThat(problemsOfSlot("absent", Map.of()))
                .singleElement()
                .asString()
                .startsWith("output plugin absent of slot cdc is not installed");
        a.nodeSettings().recorded(new SettingsVersion(1, withSlot("absent", Map.of()), "ops", 1));
        assertThat(problemsOfSlot("absent", Map.of("work_mem", "7MB")))
                .as("once it is recorded")
                .isEmpty();

        if (!a.query("SELECT 1 FROM pg_settings WHERE name = 'output_plugin_libraries'")
                .isEmpty()) {
            String plugin = "$libdir/test_decoding";
            Map<String, String> allowed = Map.of("output_plugin_libraries", "pgoutput, \"" + plugin + "\"");
            assertThat(problemsOfSlot(plugin, Map.of()))
                    .singleElement()
                    .asString()
                    .contains("is not allowed");
            assertThat(problemsOfSlot(plugin, allowed)).isEmpty();
            apply(new SettingsVersion(2, withSlot(plugin, allowed), "ops", 1));
            assertThat(problemsOfSlot(plugin, Map.of()))
                    .as("a reset")
                    .singleElement()
                    .asString()
                    .contains("is not allowed");
        }
    }

    private static PostgresSettings withSlot(String plugin, Map<String, String> parameters) {
        return new PostgresSettings(parameters, List.of(), List.of())
                .withSlots(List.of(new PermanentSlot("cdc", "postgres", plugin)));
    }

    private List<String> problemsOfSlot(String plugin, Map<String, String> parameters)
            throws IOException, InterruptedException {
        return a.nodeSettings().problems(withSlot(plugin, parameters), LIMIT);
    }

    @Test
    void an_unsafe_lease_kills_the_server_that_was_applying_lower_limits() throws Exception {
        apply(version(1, Map.of("max_connections", "40")));
        a.done(a.server().stopFast(LIMIT));
        a.done(a.server().startFenced(LIMIT));

        String reason =
                a.failed(a.server().promote(new Timeline(3), new Epoch(3), SyncSet.ASYNCHRONOUS, () -> false, LIMIT));

        assertThat(reason).contains("the lease is no longer safe");
        assertThat(a.processes().all()).isEmpty();
        assertThat(new StandingFence(a.settings().data()).isRaised()).isTrue();
        a.done(a.server().startFenced(LIMIT));
        servers.promote(a, 3);
        assertThat(show("max_connections")).isEqualTo("40");
    }

    @Tag("slow")
    @Test
    void a_server_that_was_down_starts_with_earlier_settings_where_no_session_begins_with_the_new_ones()
            throws Exception {
        a.done(a.server().stopFast(LIMIT));
        SettingsVersion wrong = version(1, Map.of("work_mem", "8MB", "session_preload_libraries", "no_such_library"));
        a.nodeSettings().recorded(wrong);

        a.done(a.server().startFenced(LIMIT));
        apply(wrong);

        assertThat(show("work_mem")).isEqualTo("4MB");
        assertThat(a.server().problems())
                .singleElement()
                .asString()
                .contains("could not open a session with the new settings");
    }

    @Tag("slow")
    @Test
    void a_server_that_was_down_when_they_changed_starts_with_the_new_ones() {
        a.done(a.server().stopFast(LIMIT));
        a.nodeSettings().recorded(version(1, Map.of("max_connections", "123")));

        a.done(a.server().startFenced(LIMIT));

        assertThat(show("max_connections")).isEqualTo("123");
    }

    /** The rules cannot be cluster-wide here, so the other nodes each have their own file. */
    @Test
    void a_node_without_its_own_hba_rules_refuses_all_clients_and_reports_it()
            throws IOException, InterruptedException {
        Files.writeString(a.settings().userHba(), "# none yet\n");

        apply(version(1, Map.of(), HbaText.PER_NODE_RULES_MARKER));
        assertThat(a.server().problems()).anyMatch(text -> text.contains("has no rules, but each node needs its own"));

        String byAgent = "# Who may connect while this node serves clients (pg_hba.conf's syntax). Yours to change.\n";
        Files.writeString(a.settings().userHba(), byAgent + "host all all all scram-sha-256\n");
        apply(version(1, Map.of(), HbaText.PER_NODE_RULES_MARKER));
        assertThat(a.server().problems()).anyMatch(text -> text.contains("has no rules, but each node needs its own"));
        restart(3);
        assertThat(refusalOfApplication()).contains("no pg_hba.conf entry");

        Files.writeString(a.settings().userHba(), "host all all all scram-sha-256\n");
        apply(version(1, Map.of(), HbaText.PER_NODE_RULES_MARKER));
        assertThat(a.server().problems()).noneMatch(text -> text.contains("each node needs its own"));
    }
}
