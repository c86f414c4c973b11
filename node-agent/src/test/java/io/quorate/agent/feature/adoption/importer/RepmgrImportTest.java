package io.quorate.agent.feature.adoption.importer;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.agent.config.ConfigException;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class RepmgrImportTest {
    private static final String FILE = """
            # repmgr
            node_id=1
            node_name = 'node1'\t# who
            conninfo='host=10.0.0.1 port=5433 user=repmgr password=''secret'' dbname=repmgr'\r
            data_directory=/data/pg # where
            pg_bindir /usr/lib/postgresql/15/bin
            priority=60
            follow_command=/usr/bin/repmgr standby follow --upstream-node-id=%n
            service_start_command = 'sudo pg_ctlcluster 15 main start'
            mine = 1
            """;

    @Test
    void a_node_is_imported() throws ConfigException {
        Imported imported = Imports.of(FILE);
        Imported.Node node = Imports.node(imported);

        assertThat(node.cluster()).isEqualTo("main");
        assertThat(node.id()).hasToString("node1");
        assertThat(node.postgres()).hasToString("10.0.0.1:5433");
        assertThat(node.priority()).isEqualTo(30);
        assertThat(node.own())
                .isEqualTo(Map.of(
                        "postgres.adopt",
                        "true",
                        "postgres.local_clients",
                        "true",
                        "postgres.binaries",
                        "/usr/lib/postgresql/15/bin",
                        "postgres.data",
                        "/data/pg"));
        assertThat(String.join("\n", imported.remarks()))
                .contains(
                        "FILE: cluster: repmgr has no cluster name",
                        "FILE:8: follow_command, service_start_command: not needed: the agent starts, stops and promotes",
                        "FILE:10: mine: unknown setting")
                .doesNotContain("secret");
    }

    @Test
    void each_error_is_reported_without_showing_the_connection_string() {
        assertThat(Imports.problems("node_name=a\nconninfo='host=b password='secret''\n= x\n"))
                .containsExactly(
                        "FILE:2: conninfo: mismatched quotes: expected 'VALUE' on one line,"
                                + " with '' for a quote inside the value",
                        "FILE:3: syntax error: expected NAME = 'VALUE'");
        assertThat(Imports.problems("node_name=a\nconninfo='password=secret'\ndata_directory='data'\npriority=high\n"))
                .anyMatch(problem -> problem.startsWith("FILE:2: conninfo: the value has no host and port"))
                .anyMatch(problem ->
                        problem.startsWith("FILE:3: data_directory: invalid value \"data\": expected an absolute path"))
                .anyMatch(
                        problem -> problem.startsWith("FILE:4: priority: invalid value \"high\": expected an integer"))
                .noneMatch(problem -> problem.contains("secret"));
        assertThat(Imports.problems("ssl = on\nport = 5432\n"))
                .anyMatch(problem -> problem.contains("unrecognized file format"));
        assertThat(Imports.problems("cluster: demo\nnode: a\n"))
                .anyMatch(problem -> problem.contains("unrecognized file format"));
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            quoteCharacter = '"',
            value = {
                "host=a                                  | a    | 5432",
                "host = 'a' port= 1 dbname=''            | a    | 1",
                "user=x\\ host=b host=c                  | c    | 5432",
                "hostaddr=10.0.0.1                       | 10.0.0.1 | 5432",
                "postgresql://u:p@a:7/db?sslmode=require | a    | 7",
                "postgres://[::1]/db                     | ::1  | 5432",
                "host=/run/postgresql                    |      |",
                "host='a                                 |      |",
                "nothing                                 |      |"
            })
    void connection_strings_are_read_as_libpq_reads_them(String text, String host, String port) {
        assertThat(Conninfo.parse(text))
                .isEqualTo(Optional.ofNullable(host).map(name -> new Conninfo(name, String.valueOf(port))));
    }

    @Test
    void any_quoted_value_is_parsed_back_unchanged() throws ConfigException {
        Random random = new Random(7);
        String letters = "'\\\"= #\tab1\u00FC";
        for (int i = 0; i < 3000; i++) {
            String value = random.ints(random.nextInt(12), 0, letters.length())
                    .mapToObj(each -> String.valueOf(letters.charAt(each)))
                    .reduce("", String::concat);
            String quoted = "'" + value.replace("\\", "\\\\").replace("'", random.nextBoolean() ? "''" : "\\'") + "'";
            Entries read = RepmgrText.read(new ImportSource("F", "a" + "= ".substring(i % 3 / 2) + quoted + " # b"));
            assertThat(read.take("a").map(Entry::text)).as(quoted).contains(value);

            String conninfo = "x='" + value.replace("\\", "\\\\").replace("'", "\\'") + "' host=h";
            assertThat(Conninfo.parse(conninfo)).as(conninfo).contains(new Conninfo("h", "5432"));
            assertThat(Conninfo.parse(value)).as(value).isNotNull();
        }
    }
}
