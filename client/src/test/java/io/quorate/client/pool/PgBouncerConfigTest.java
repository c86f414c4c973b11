package io.quorate.client.pool;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Map;
import java.util.Random;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class PgBouncerConfigTest {
    @Test
    void only_a_configuration_without_databases_may_be_replaced() {
        assertThat(PgBouncerConfig.isInUse(
                        ";; comment\r\n[databases]\r\n;a = b\r\n\r\n[pgbouncer]\r\nlisten_port = 1\r\n;%include x"))
                .isFalse();
        assertThat(PgBouncerConfig.isInUse("[pgbouncer]\n[databases]\n  shop = host=a"))
                .isTrue();
        assertThat(PgBouncerConfig.isInUse("[pgbouncer]\n%include more.ini")).isTrue();
    }

    @Test
    void prepared_statements_are_enabled_once_and_a_value_of_the_user_stays() {
        assertThat(PgBouncerConfig.isAtLeast("PgBouncer 1.20.1", 21)).isFalse();
        assertThat(PgBouncerConfig.isAtLeast("PgBouncer 1.21.0", 21)).isTrue();
        assertThat(PgBouncerConfig.withPreparedStatements("[pgbouncer]\n"))
                .isEqualTo("[pgbouncer]\nmax_prepared_statements = 200\n");
        assertThat(PgBouncerConfig.withPreparedStatements("[pgbouncer]\nmax_prepared_statements = 0\n"))
                .doesNotContain("200");
    }

    @Test
    void a_new_password_replaces_only_the_line_of_its_role() {
        Random random = new Random(1);
        String others = "\"a\"\"\" \"x\"\n\"ab\" \"y\"\n";
        String users = others;
        for (int round = 0; round < 200; round++) {
            String password =
                    random.ints(8, ' ', 0x180).mapToObj(Character::toString).collect(Collectors.joining());
            users = PgBouncerConfig.withUser(users, "a", password);
        }

        assertThat(PgBouncerConfig.withUser(users, "a", "p\"$1")).isEqualTo(others + "\"a\" \"p\"\"$1\"\n");
    }

    @Test
    void a_link_is_neither_read_nor_written_through(@TempDir Path directory) throws IOException {
        Path secret = Files.writeString(directory.resolve("secret"), "secret");
        Path link = Files.createSymbolicLink(directory.resolve("userlist.txt"), secret);

        assertThatThrownBy(() -> PoolFiles.read(link)).hasMessageContaining("expected a regular file");
        PoolFiles.OWN.write(link, "new");

        assertThat(secret).hasContent("secret");
        assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(link)))
                .isEqualTo("rw-------");
    }

    @Test
    void removing_a_role_keeps_the_other_lines() {
        String others = ";\"a\" \"x\"\r\n" + PgBouncerConfig.withUser("", "a\"", "\u00c5\"$1");
        String users = "\"a\"\t\"y\" \"\"\r\n" + others;

        assertThat(PgBouncerConfig.passwords(users)).isEqualTo(Map.of("a", "y", "a\"", "\u00c5\"$1"));
        assertThat(PgBouncerConfig.withoutUser(users, "a")).isEqualTo(others);
    }

    @Test
    void auth_query_is_enabled_once_and_replaces_no_other_lookup() throws IOException {
        String settings = AuthQuery.enable("[pgbouncer]\n;auth_user = x\n", "shop_auth");

        assertThat(AuthQuery.user(settings)).contains("shop_auth");
        assertThat(AuthQuery.enable(settings, "shop_auth")).isEqualTo(settings);
        assertThat(AuthQuery.user("[pgbouncer]\nauth_user = own\n")).isEmpty();
        assertThatThrownBy(() -> AuthQuery.enable(settings, "blog_auth")).hasMessageContaining("another auth_user");
    }

    @Test
    void a_service_of_another_user_is_refused() throws IOException {
        PoolHost.requireServiceUser("Warning: the unit file changed on disk\nUser=postgres");
        PoolHost.requireServiceUser("User=");
        assertThatThrownBy(() -> PoolHost.requireServiceUser("User=pgbouncer")).hasMessageContaining("systemctl edit");
    }
}
