package io.quorate.client.pool;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.quorate.client.Endpoint;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class DatabasesFileTest {
    private static final Endpoint DB2 = new Endpoint("db2", 5433);

    @TempDir
    Path directory;

    @Test
    void a_missing_file_is_created_for_all_databases_and_not_rewritten() throws IOException {
        DatabasesFile file = new DatabasesFile(directory.resolve("databases.ini"));

        assertThat(file.pointAt(Endpoint.parse("[fd00::2]:5432"))).isTrue();
        assertThat(file.pointAt(Endpoint.parse("[fd00::2]:5432"))).isFalse();
        assertThat(file.path()).content().endsWith("[databases]\n* = host=fd00::2 port=5432\n");
        assertThat(directory.toFile().list()).containsExactly("databases.ini");
    }

    @Test
    void only_hosts_and_ports_change_and_the_file_mode_and_symlink_are_preserved() throws IOException {
        Path real = Files.writeString(directory.resolve("real"), """
                \uFEFF; für alle: host=db1\r
                app = pool_size=20 host=db1,db3 port = 1\r

                  'my shop'=connect_query='SET x = ''host=db1''' password=a=b
                [users]
                app = pool_mode=session
                %include more.ini""");
        Files.setPosixFilePermissions(real, PosixFilePermissions.fromString("rw-r-----"));
        Path link = Files.createSymbolicLink(directory.resolve("link"), real);

        assertThat(new DatabasesFile(link).pointAt(DB2)).isTrue();

        assertThat(Files.readString(real, UTF_8)).isEqualTo("""
                ; für alle: host=db1\r
                app = host=db2 port=5433 pool_size=20\r

                'my shop' = host=db2 port=5433 connect_query='SET x = ''host=db1''' password=a=b
                [users]
                app = pool_mode=session
                %include more.ini""");
        assertThat(link).isSymbolicLink();
        assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(real)))
                .isEqualTo("rw-r-----");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '"', textBlock = """
            app password=secret            | line 2 does not define a database: expected NAME = KEY=VALUE
            app = password='secret         | line 2 (database app) has a syntax error at character 6:
            app = password=secret ; so     | line 2 (database app) has a syntax error at character 22:
            app = port=1\u00a0password=secret | line 2 (database app) has a syntax error at character 6:
            ; app = password=secret        | the file defines no database: expected lines such as
            """)
    void an_invalid_line_is_reported_without_its_values_and_left_unchanged(String line, String message)
            throws IOException {
        Path path = Files.writeString(directory.resolve("databases.ini"), "[databases]\n" + line + "\n");

        assertThatThrownBy(() -> new DatabasesFile(path).pointAt(DB2))
                .hasMessageStartingWith(path + ": " + message)
                .hasMessageNotContaining("secret");
        assertThat(path).content().contains(line);
    }
}
