package io.quorate.agent.config;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.consensus.model.Member;
import io.quorate.consensus.model.MemberKind;
import io.quorate.consensus.model.NodeId;
import java.io.IOException;
import java.lang.reflect.Field;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests which settings a joining node copies. The addresses are only compared; nothing connects to them. */
class SharedSettingsTest {
    private static final Member FIRST = member("n1", "192.0.2.1", 0, Member.FIRST_INCARNATION);
    private static final Member SECOND = member("n2", "192.0.2.2", 0, Member.FIRST_INCARNATION);

    @TempDir
    Path root;

    private static Member member(String name, String host, int offset, int incarnation) {
        return new Member(
                new NodeId(name),
                MemberKind.DATA,
                host + ":" + (7400 + offset),
                host + ":" + (7401 + offset),
                host + ":" + (5432 + offset),
                Member.DEFAULT_PRIORITY,
                incarnation);
    }

    private static SharedSettings select(Map<String, String> offered, Member self, Member... members) {
        return SharedSettings.select(
                offered, new JoiningHost(self, Optional.of(members[0]), List.of(members), Optional.empty()));
    }

    private AgentConfig configOfSecond(Map<String, String> shared) throws ConfigException {
        NodeFile.Locations paths = new NodeFile.Locations(
                Path.of("/q/state"),
                Path.of("/q/raft"),
                Path.of("/q/secrets"),
                Optional.empty(),
                Path.of("/q/data"),
                Optional.empty());
        String text = new NodeFile("demo", SECOND.id(), List.of(FIRST, SECOND), shared, paths).text();
        return ConfigFile.readForNewNode(root.resolve("agent.yaml"), Optional.of(text), Map.of())
                .config();
    }

    @Test
    void every_setting_has_a_scope_that_fits_its_type() throws IllegalAccessException {
        List<Object> declared = new ArrayList<>();
        for (Field field : Schema.class.getDeclaredFields()) {
            if (field.getType() == Setting.class) {
                declared.add(field.get(Schema.class));
            }
        }
        assertThat(declared).containsExactlyInAnyOrderElementsOf(Schema.NODE_SETTINGS);
        for (Setting<?> setting : Schema.NODE_SETTINGS) {
            Class<?> type = setting.format().type();
            assertThat(setting.scope())
                    .as(setting.path())
                    .isIn(
                            type == Address.class
                                    ? List.of(Scope.LISTENER)
                                    : type == Path.class
                                            ? List.of(Scope.NODE, Scope.FILE, Scope.PROGRAM)
                                            : List.of(Scope.NODE, Scope.SHARED));
        }
    }

    @Test
    void every_shared_setting_of_the_example_file_reaches_the_new_file() throws Exception {
        Path all = Files.writeString(
                root.resolve("all.yaml"),
                Files.readString(Path.of("src/main/example/quorate-agent.example.yaml"))
                        .replaceAll("(?m)^( *)#(?=[a-z])", "$1"));
        Map<String, String> offered = new HashMap<>();
        ConfigFile.read(all, Map.of()).values().forEach(value -> offered.put(value.path(), value.value()));

        SharedSettings selection = select(offered, SECOND, FIRST, SECOND);

        for (Setting<?> setting : Schema.NODE_SETTINGS) {
            if (setting.scope() == Scope.SHARED) {
                assertThat(selection.values()).containsEntry(setting.path(), offered.get(setting.path()));
            } else if (setting.scope() == Scope.NODE) {
                assertThat(selection.values()).doesNotContainKey(setting.path());
            }
        }
        assertThat(configOfSecond(selection.values()).listen().role()).contains(Address.parse("0.0.0.0:8009"));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', useHeadersInDisplayName = true, textBlock = """
            setting         | offered           | source    | joining   | ports | copied
            listen.http     | 0.0.0.0:8008      | 192.0.2.1 | 192.0.2.2 | 0     | 0.0.0.0:8008
            listen.http     | [::]:8008         | 192.0.2.1 | 192.0.2.2 | 0     | [::]:8008
            listen.http     | 127.0.0.1:8008    | 192.0.2.1 | 192.0.2.2 | 0     | 127.0.0.1:8008
            listen.role     | 192.0.2.1:8009    | 192.0.2.1 | 192.0.2.2 | 10    | 192.0.2.2:8009
            listen.http     | 198.51.100.1:8008 | 192.0.2.1 | 192.0.2.2 | 0     |
            listen.http     | 127.0.0.1:8008    | 127.0.0.1 | 127.0.0.2 | 0     | 127.0.0.2:8008
            listen.http     | 127.0.0.1:8008    | localhost | 127.0.0.2 | 0     | 127.0.0.2:8008
            listen.http     | 0.0.0.0:8008      | 127.0.0.1 | 127.0.0.2 | 0     |
            listen.http     | 192.0.2.1:8008    | 192.0.2.1 | 192.0.2.1 | 10    |
            listen.http     | 127.0.0.1:8008    | 192.0.2.1 | 192.0.2.1 | 10    |
            postgres.listen | 0.0.0.0:5432      | 192.0.2.1 | 192.0.2.2 | 10    | 0.0.0.0:5442
            postgres.listen | 0.0.0.0:5432      | 192.0.2.1 | 192.0.2.1 | 10    | 0.0.0.0:5442
            postgres.listen | 0.0.0.0:5432      | 127.0.0.1 | 127.0.0.2 | 0     |
            postgres.listen | 0.0.0.0:6000      | 192.0.2.1 | 192.0.2.2 | 0     |
            listen.raft     | 0.0.0.0:7400      | 192.0.2.1 | 192.0.2.2 | 10    | 0.0.0.0:7410
            listen.api      | 192.0.2.1:7401    | 192.0.2.1 | 192.0.2.2 | 10    | 192.0.2.2:7411
            """)
    void a_listener_is_adapted_to_the_joining_host(
            String setting, String offered, String source, String joining, int ports, String copied) {
        Member self = member("n2", joining, ports, 2);

        SharedSettings selection = select(Map.of(setting, offered), self, member("n1", source, 0, 1), self);

        assertThat(selection.values().get(setting)).isEqualTo(copied);
    }

    @Test
    void the_listen_option_replaces_the_own_address_but_never_opens_a_loopback_port() {
        JoiningHost host = new JoiningHost(SECOND, Optional.of(FIRST), List.of(FIRST, SECOND), Optional.of("0.0.0.0"));

        assertThat(SharedSettings.select(Map.of("listen.http", "192.0.2.1:8008", "listen.role", "127.0.0.1:8009"), host)
                        .values())
                .isEqualTo(Map.of("listen.http", "0.0.0.0:8008", "listen.role", "127.0.0.1:8009"));
    }

    @Test
    void of_two_initial_members_on_one_host_only_the_first_gets_the_http_port() {
        Member third = member("n3", "192.0.2.2", 10, Member.FIRST_INCARNATION);
        Map<String, String> offered = Map.of("listen.http", "0.0.0.0:8008");

        assertThat(select(offered, SECOND, FIRST, SECOND, third).values()).isEqualTo(offered);
        assertThat(select(offered, third, FIRST, SECOND, third).values()).isEmpty();
    }

    @Test
    void the_report_lists_what_was_copied_and_why_the_rest_was_not() throws ConfigException {
        SharedSettings selection = select(
                Map.of(
                        "node",
                        "n1",
                        "postgres.data",
                        "/a",
                        "primary_crash.action",
                        "restart",
                        "hooks.timeout",
                        "20s",
                        "listen.http",
                        "198.51.100.1:8008",
                        "postgres.binaries",
                        "/missing/bin",
                        "later.setting",
                        "1"),
                SECOND,
                FIRST,
                SECOND);
        Map<String, String> written = new HashMap<>(selection.values());
        written.put("hooks.timeout", "30s");

        assertThat(selection.report(configOfSecond(written)))
                .containsExactly(
                        "settings copied from n1:",
                        "  primary_crash.action: restart",
                        "settings not copied from n1:",
                        "  hooks.timeout: this node's own configuration has 30s instead of 20s",
                        "  later.setting: this version of Quorate does not know the setting",
                        "  listen.http: 198.51.100.1:8008 is specific to the host of n1: set listen.http in this node's configuration file",
                        "  postgres.binaries: \"/missing/bin\" does not exist on this host, so the default applies",
                        "  postgres.data: specific to each node");
    }

    @Test
    void a_missing_hook_is_copied_with_a_warning() throws Exception {
        Path hook = root.resolve("hook");
        Map<String, String> offered = Map.of("hooks.on_role_change", hook.toString());
        AgentConfig result =
                configOfSecond(select(offered, SECOND, FIRST, SECOND).values());

        assertThat(result.hooks().onRoleChange()).contains(hook);
        assertThat(select(offered, SECOND, FIRST, SECOND).warnings(result))
                .singleElement()
                .asString()
                .startsWith("hooks.on_role_change: \"" + hook + "\" does not exist on this host");
        chmod(Files.createFile(hook), "rw-r--r--");
        assertThat(select(offered, SECOND, FIRST, SECOND).warnings(result))
                .singleElement()
                .asString()
                .contains("cannot execute");
        chmod(hook, "rwxr-xr-x");
        assertThat(select(offered, SECOND, FIRST, SECOND).warnings(result)).isEmpty();
    }

    @Test
    void a_program_that_any_user_could_provide_is_not_copied() throws Exception {
        Path open = chmod(Files.createDirectory(root.resolve("open")), "rwxrwxrwx");
        Path inOpen = chmod(Files.createFile(open.resolve("hook")), "rwxr-xr-x");
        Path sticky = Files.setAttribute(Files.createDirectory(root.resolve("sticky")), "unix:mode", 01777);

        for (Path hook : List.of(
                inOpen,
                open.resolve("a/missing"),
                sticky.resolve("missing"),
                chmod(Files.createFile(root.resolve("writable")), "rwxrwxrwx"),
                Files.createSymbolicLink(root.resolve("link"), inOpen))) {
            SharedSettings selection = select(Map.of("hooks.on_role_change", hook.toString()), SECOND, FIRST, SECOND);
            assertThat(selection.values()).as(hook.toString()).isEmpty();
            assertThat(selection.report(configOfSecond(Map.of())))
                    .anyMatch(line -> line.contains("is writable by all"));
        }
    }

    @Test
    void nodes_on_one_host_do_not_share_their_parameter_file() throws IOException {
        Map<String, String> offered = Map.of(
                "postgres.config", Files.createFile(root.resolve("own.conf")).toString());
        Member neighbor = member("n2", "192.0.2.1", 10, 2);

        assertThat(select(offered, SECOND, FIRST, SECOND).values()).isEqualTo(offered);
        assertThat(select(offered, neighbor, FIRST, neighbor).values()).isEmpty();
    }

    private static Path chmod(Path path, String permissions) throws IOException {
        return Files.setPosixFilePermissions(path, PosixFilePermissions.fromString(permissions));
    }
}
