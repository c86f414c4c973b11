package io.quorate.agent.postgres.local;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.agent.os.StandInServer;
import io.quorate.consensus.segments.SharedSegment;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * The tests start hundreds of servers. If each leaked its shared memory, PostgreSQL could no longer start on the
 * machine after a few runs.
 */
@Tag("failover")
class TestServersIT {
    @Test
    void a_frozen_server_leaves_neither_its_segment_nor_files_in_shared_memory() throws IOException {
        SharedSegment segment;
        List<Path> files;
        try (TestServers servers = TestServers.replicating(1)) {
            TestServer node = servers.node(0);
            segment = SharedSegment.of(node.settings().data()).orElseThrow();
            files = Files.readAllLines(Path.of("/proc", segment.creator(), "maps")).stream()
                    .filter(line -> line.contains("/dev/shm/PostgreSQL."))
                    .map(line -> Path.of(line.substring(line.indexOf('/'))))
                    .toList();
            node.query("SELECT pid FROM pg_stat_activity WHERE backend_type = 'checkpointer'")
                    .forEach(pid -> StandInServer.stop(Long.parseLong(pid)));
            StandInServer.stop(Long.parseLong(segment.creator()));
            assertThat(segment.exists()).isTrue();
            assertThat(files).isNotEmpty().allMatch(Files::exists);
        }
        assertThat(segment.exists()).isFalse();
        assertThat(files).noneMatch(Files::exists);
    }

    @Test
    void the_segment_of_a_killed_server_is_released_and_not_that_of_one_that_runs() throws IOException {
        SharedSegment segment;
        try (TestServers servers = TestServers.replicating(1)) {
            TestServer node = servers.node(0);
            segment = SharedSegment.of(node.settings().data()).orElseThrow();
            SharedSegment.releaseBelow(servers.root());
            // A running postmaster could notice that its children were killed, and release the segment itself.
            StandInServer.stop(node.processes().postmaster().orElseThrow());
            assertThat(node.processes().killAll(TestServers.OPERATION_LIMIT)).isTrue();
            assertThat(segment.exists()).isTrue();
        }
        assertThat(segment.exists()).isFalse();
    }
}
