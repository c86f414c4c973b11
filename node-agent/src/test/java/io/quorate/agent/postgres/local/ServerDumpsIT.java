package io.quorate.agent.postgres.local;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.quorate.agent.postgres.DumpPlan;
import io.quorate.agent.postgres.Timetable;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class ServerDumpsIT {
    private static final Duration LIMIT = TestServers.OPERATION_LIMIT;

    private TestServers servers;
    private TestServer node;
    private Path place;

    @BeforeEach
    void create() throws IOException {
        servers = TestServers.create(1);
        node = servers.node(0);
        servers.initialise(node);
        node.done(node.server().startFenced(LIMIT));
        servers.promote(node, 2);
        place = servers.root().resolve("dumps");
        TestServers.makeDirectory(place);
    }

    @AfterEach
    void remove() throws IOException {
        servers.close();
    }

    private ServerBackups dumps() {
        return node.server().upkeep().backups();
    }

    private static List<String> names(Path directory) throws IOException {
        try (Stream<Path> entries = Files.list(directory)) {
            return entries.map(entry -> String.valueOf(entry.getFileName()))
                    .sorted()
                    .toList();
        }
    }

    @Test
    void each_database_has_a_file_that_is_whole_and_the_last_good_dump_stays() throws Exception {
        node.execute("CREATE DATABASE \"it's 100%/\\x=\u00e4\"");
        node.execute("CREATE TABLE t AS SELECT 4711 AS id");
        DumpPlan plan = new DumpPlan(place.toString(), Timetable.parse("* * * * *"), 0, 0, 0);
        Instant now = Instant.parse("2026-12-23T02:00:07Z");
        Path cluster = place.resolve(node.settings().cluster());

        assertThat(dumps().dump(plan, now, LIMIT)).endsWith("2026-12-23T0200Z");
        assertThat(dumps().lastDump(plan, now)).contains(Instant.parse("2026-12-23T02:00:00Z"));
        Path first = cluster.resolve("2026-12-23T0200Z");
        assertThat(names(first)).contains("globals.sql", "postgres.dump", "it%27s%20100%25%2F%5Cx%3D%C3%A4.dump");
        assertThat(node.byHand(
                                "pg_restore",
                                "--file=-",
                                first.resolve("postgres.dump").toString())
                        .output())
                .contains("4711");

        TestServers.makeDirectory(cluster.resolve("2026-12-23T0201Z.lost-node.partial"));
        TestServers.makeDirectory(cluster.resolve("of somebody"));
        assertThat(dumps().dump(plan, now.plusSeconds(120), LIMIT)).endsWith("0202Z");
        assertThat(names(cluster)).containsExactly("2026-12-23T0202Z", "of somebody");

        Files.delete(
                node.dataFile(node.query("SELECT pg_relation_filepath('t')").get(0)));
        assertThatThrownBy(() -> dumps().dump(plan, now.plusSeconds(240), LIMIT))
                .hasMessageContaining("pg_dump");
        assertThat(names(cluster)).containsExactly("2026-12-23T0202Z", "of somebody");
    }
}
