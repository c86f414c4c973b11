package io.quorate.agent.postgres.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.quorate.agent.core.server.ReservedSpace;
import io.quorate.agent.core.server.ServerConfig;
import io.quorate.agent.core.server.Upstream;
import io.quorate.agent.postgres.datadir.ConfigLine;
import io.quorate.agent.postgres.datadir.ConfigText;
import io.quorate.agent.postgres.datadir.ServerFiles;
import io.quorate.agent.postgres.session.UpstreamConfig;
import io.quorate.consensus.model.Epoch;
import io.quorate.consensus.model.MoveCounts;
import io.quorate.consensus.model.NodeId;
import io.quorate.consensus.transport.HostName;
import java.net.InetAddress;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;

class ConfigTextTest {
    private static final ServerConfig SETTINGS = new ServerConfig(
            "main",
            new NodeId("node-a"),
            Path.of("/bin"),
            Path.of("/srv/data"),
            Path.of("/srv/state"),
            "10.0.0.1",
            5432,
            Path.of("/etc/quorate/user.conf"),
            Path.of("/etc/quorate/user_hba.conf"),
            "postgres",
            Path.of("/srv/secrets"),
            "app",
            "appdb",
            1L << 30,
            new ReservedSpace(Path.of("/srv"), 0));
    private static final ServerFiles FILES = new ServerFiles(SETTINGS.data(), SETTINGS.state());

    @Test
    void a_value_with_quotes_and_backslashes_is_escaped_and_one_with_a_line_break_refused() {
        assertThat(ConfigText.setting("a", "it's \\ here")).isEqualTo("a = 'it''s \\\\ here'\n");
        assertThatThrownBy(() -> ConfigText.quoted("a\nb")).isInstanceOf(IllegalArgumentException.class);
    }

    @Test
    void names_are_found_in_every_spelling_that_postgresql_takes() {
        String text = "# port = 1\n\nPort 5433\n  work_mem='4MB' # note\nquorate.x = 1\ninclude 'a.conf'\n";

        assertThat(ConfigText.namesIn(text)).containsExactly("port", "work_mem", "quorate.x");
    }

    @Test
    void a_value_is_found_in_every_form_that_postgresql_takes() {
        assertThat(ConfigText.valueIn("a = 'it''s \\\\ here' # 'note'")).isEqualTo("it's \\ here");
        assertThat(ConfigText.valueIn("fsync off # note")).isEqualTo("off");
        assertThat(ConfigText.valueIn("port=5433#note")).isEqualTo("5433");
        assertThat(ConfigText.valueIn("a = ''")).isEmpty();
        assertThat(ConfigText.valueIn("# a = 1")).isEmpty();
    }

    @Test
    void relative_includes_become_absolute_when_a_file_moves() {
        String text = "include 'a.conf'\ninclude_dir = 'conf.d'   # all\ninclude_if_exists '/etc/b.conf'\nport = 1\n";

        assertThat(ConfigText.movedFrom("/srv/data", text)).isEqualTo("""
                        include '/srv/data/a.conf'
                        include_dir = '/srv/data/conf.d'   # all
                        include_if_exists '/etc/b.conf'
                        port = 1
                        """);
    }

    @Test
    void an_include_needs_no_quotes_and_may_have_any() {
        String text = "include_if_exists = extra.conf # more\r\nINCLUDE'it''s\\040here'\ninclude ''\nincluded.x = y";

        assertThat(ConfigText.movedFrom("/srv/data", text))
                .isEqualTo("include_if_exists = '/srv/data/extra.conf' # more\r\nINCLUDE'/srv/data/it''s here'\n"
                        + "include ''\nincluded.x = y");
    }

    @Test
    void letters_beyond_ascii_hide_no_name() {
        String text = "port = 1 # \u00c5\u0085\r\n\u00fc.a\u00df = 2\nwork_mem='\u0085'\r# a\rport = 1\n";

        assertThat(ConfigText.namesIn(text)).containsExactly("port", "\u00fc.a\u00df", "work_mem");
    }

    @Test
    void managed_parameters_are_removed_from_the_auto_conf_and_the_rest_stays() {
        AutoConfig cleaned = AutoConfig.clean("""
                # Do not edit
                work_mem = '7MB'
                PRIMARY_CONNINFO = 'host=x'
                synchronous_standby_names = '*'
                quorate.reload = 'x'
                """);

        assertThat(cleaned.kept()).isEqualTo("# Do not edit\nwork_mem = '7MB'\n");
        assertThat(cleaned.removed())
                .extracting(ForeignSetting::toString)
                .containsExactly(
                        "primary_conninfo = '(hidden)' (ALTER SYSTEM)",
                        "synchronous_standby_names = '*' (ALTER SYSTEM)",
                        "quorate.reload = 'x' (ALTER SYSTEM)");
    }

    @Test
    void the_users_file_comes_after_the_defaults_and_before_the_managed_parameters() {
        String text = new ManagedConfig(SETTINGS, FILES).text(15);

        int user = text.indexOf("include_if_exists = '/etc/quorate/user.conf'");
        assertThat(text.indexOf("wal_keep_size")).isBetween(0, user);
        assertThat(text.indexOf("max_slot_wal_keep_size")).isBetween(0, user);
        assertThat(text.indexOf("listen_addresses = '10.0.0.1'")).isGreaterThan(user);
        assertThat(text.indexOf("include = '/srv/state/upstream.conf'")).isGreaterThan(user);
        ConfigText.namesIn(text.substring(user))
                .forEach(name ->
                        assertThat(OwnedSettings.includes(name)).as(name).isTrue());
    }

    @Test
    void a_parameter_is_not_written_for_a_version_that_lacks_it() {
        ManagedConfig config = new ManagedConfig(SETTINGS, FILES);

        assertThat(config.text(15)).contains("promote_trigger_file = ''");
        assertThat(config.text(16)).doesNotContain("promote_trigger_file").doesNotContain("sync_replication_slots");
        assertThat(config.text(17)).contains("sync_replication_slots = 'off'", "synchronized_standby_slots = ''");
    }

    @Test
    void an_upstream_is_named_with_slot_and_pass_file_and_without_a_password() {
        Upstream upstream = new Upstream(new NodeId("node-b"), "10.0.0.2", 5433, new Epoch(8));

        String text = UpstreamConfig.streaming(
                UpstreamConfig.slotOf(SETTINGS.node(), MoveCounts.NONE), "node-a_e8", upstream, FILES.passwords(), 15);

        assertThat(text)
                .contains("host=''10.0.0.2'' port=5433 user=quorate_replication")
                .contains("application_name=''node-a_e8''")
                .contains("passfile=''/srv/state/passfile''")
                .contains("primary_slot_name = 'quorate_node_a'")
                .contains("quorate.upstream = 'node-b'")
                .contains("options=''-c wal_sender_timeout=5s''")
                .isEqualTo(UpstreamConfig.updated(text))
                .containsOnlyOnce("password=")
                .contains("password=''''");
        assertThat(UpstreamConfig.updated(UpstreamConfig.none())).isEqualTo(UpstreamConfig.none());
        assertThat(UpstreamConfig.none()).contains("primary_conninfo = ''").contains("primary_slot_name = ''");
    }

    @Test
    void no_generated_hba_rule_uses_trust_and_the_users_rules_come_last() {
        assertThat(HbaText.closed("postgres"))
                .doesNotContain("trust")
                .doesNotContain("host all all", "local all all")
                .contains("host all quorate_agent all reject\nhost replication quorate_agent all reject\n");
        assertThat(HbaText.open("postgres", HbaText.Sockets.PUBLIC, "", "host all app samenet scram-sha-256"))
                .startsWith(HbaText.closed("postgres"))
                .endsWith("host all app samenet scram-sha-256\n");
        assertThat(HbaText.ident(List.of("root", "postgres"), "postgres", "staff anna app\n"))
                .contains("quorate \"root\" \"postgres\"\n")
                .contains("quorate \"postgres\" \"postgres\"\n")
                .contains("quorate \"postgres\" \"quorate_agent\"\n")
                .endsWith("staff anna app\n");
    }

    @Test
    void the_name_of_an_included_file_ends_with_its_line() {
        for (String end : List.of("\n", "\r\n", " # mine\n", "")) {
            ConfigLine line = ConfigLine.parse("include_dir extras" + end).orElseThrow();
            assertThat(line.value()).isEqualTo("extras");
            assertThat(line.isRelativeInclude()).isTrue();
        }
    }

    @Test
    void a_standby_connects_to_the_resolved_addresses_and_is_not_reconfigured_while_they_stay_the_same()
            throws Exception {
        Upstream upstream = new Upstream(new NodeId("n1"), "db1.invalid", 5432, Epoch.NONE);
        String before = UpstreamConfig.streaming("slot", "n2", upstream, Path.of("/state/passwords"), 15);
        HostName.of(upstream.host())
                .remember(List.of(InetAddress.getByName("127.0.0.2"), InetAddress.getByName("127.0.0.3")));

        String after = UpstreamConfig.updated(before);

        assertThat(after)
                .contains("host=''db1.invalid,db1.invalid''", "hostaddr=''127.0.0.2,127.0.0.3''")
                .isEqualTo(UpstreamConfig.streaming("slot", "n2", upstream, Path.of("/state/passwords"), 15))
                .isEqualTo(UpstreamConfig.updated(after));
    }
}
