package io.quorate.agent.feature.backup.engine;

import static io.quorate.agent.postgres.archive.BackedUpServer.LIMIT;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.quorate.agent.feature.backup.engine.BackupInfo.Damage;
import io.quorate.agent.postgres.archive.BackedUpServer;
import io.quorate.agent.postgres.datadir.Deadline;
import io.quorate.agent.postgres.local.TestServer;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests changes of the repository while another process holds one of pgBackRest's locks. */
@Tag("slow")
@Tag("backup")
class RepositoryLockedIT {
    private static final String BRIEFLY = "sleep 3";

    private final List<Process> holders = new ArrayList<>();
    private BackedUpServer server;
    private PgBackRest tool;

    @BeforeEach
    void create() throws IOException {
        server = new BackedUpServer(3);
        server.startWithoutStanza("repo1-path=" + server.repository + "\n");
        tool = new PgBackRest(server.primary.server().context(), server.plan);
    }

    @AfterEach
    void remove() throws IOException {
        for (Process holder : holders) {
            holder.descendants().forEach(ProcessHandle::destroyForcibly);
            holder.destroyForcibly();
        }
        server.close();
    }

    @Test
    void a_stanza_is_created_when_the_lock_has_been_released() throws Exception {
        holdLock("archive", BRIEFLY);

        assertThat(server.backups().createStanza(server.plan, LIMIT)).startsWith("created stanza");
        assertThat(server.backUp("full")).startsWith("created backup");
    }

    @Test
    void a_lock_that_is_not_released_is_reported() throws Exception {
        holdLock("archive", "sleep " + LIMIT.toSeconds());

        assertThatThrownBy(() -> server.backups().createStanza(server.plan, LIMIT))
                .hasMessageContaining("is another pgBackRest process running?");
    }

    @Test
    void a_stanza_is_updated_when_the_lock_has_been_released() throws Exception {
        Set<Long> earlier = createStanzaOfEarlierSystem();
        holdLock("archive", BRIEFLY);

        makeReady(earlier);

        assertThat(tool.needsUpgrade(earlier, Deadline.in(LIMIT))).isFalse();
    }

    @Test
    void a_stanza_that_another_cluster_takes_during_the_wait_is_left_alone() throws Exception {
        Set<Long> earlier = createStanzaOfEarlierSystem();
        holdLock("archive", BRIEFLY + "; " + commandOfNewSystem("stanza-upgrade", 2));

        assertThatThrownBy(() -> makeReady(earlier)).hasMessageContaining("belongs to another database system");
    }

    @Test
    void a_backup_is_marked_when_the_lock_has_been_released() throws Exception {
        tool.createStanza(Deadline.in(LIMIT));
        assertThat(server.backUp("full")).startsWith("created backup");
        String label = server.list().get(0).label();
        holdLock("backup", BRIEFLY);

        tool.annotate(label, BackupInfo.FAILED, Damage.CORRUPT_DATA.name(), Deadline.in(LIMIT));

        assertThat(tool.info(Deadline.in(LIMIT)).damage(label)).contains(Damage.CORRUPT_DATA);
    }

    private void makeReady(Set<Long> earlier) throws Exception {
        new StanzaChanges(server.primary.server().context()).makeReady(server.plan, earlier, Deadline.in(LIMIT));
    }

    private Set<Long> createStanzaOfEarlierSystem() throws Exception {
        server.run("sh", "-c", commandOfNewSystem("stanza-create", 1));
        return Set.of(tool.info(Deadline.in(LIMIT)).contents().system());
    }

    /** Initializes another node, and returns a command for its database system that does not use the test's locks. */
    private String commandOfNewSystem(String command, int node) throws IOException {
        TestServer other = server.servers.node(node);
        other.done(other.server().initialise(LIMIT));
        return "pgbackrest " + String.join(" ", server.plan.locationOptions()) + " --no-online --pg1-path="
                + other.settings().data() + " --lock-path=" + server.directory("locks-" + node) + " " + command;
    }

    /** Holds a lock while the script runs. It locks two files, because the name depends on pgBackRest's version. */
    private void holdLock(String type, String script) throws IOException {
        Path lock = server.servers.root().resolve("node-locks/test-" + type);
        Process holder = new ProcessBuilder(server.asServerUser(
                        "flock", lock + ".lock", "flock", lock + "-1.lock", "sh", "-c", "echo locked; " + script))
                .redirectErrorStream(true)
                .start();
        holders.add(holder);
        assertThat(holder.inputReader(UTF_8).readLine()).isEqualTo("locked");
    }
}
