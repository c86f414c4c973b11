package io.quorate.consensus.ratis;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.lang.reflect.Proxy;
import java.nio.file.Path;
import java.util.Map;
import java.util.UUID;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.server.DivisionInfo;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.raftlog.RaftLog;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class FollowerRequestsTest {
    @Test
    void a_snapshot_is_refused_until_the_committed_entries_have_been_replayed(@TempDir Path group) {
        RaftLog log = stub(RaftLog.class, Map.of("getLastCommittedIndex", 9L));
        DivisionInfo info = stub(DivisionInfo.class, Map.of("getLastAppliedIndex", 8L, "getCurrentTerm", 1L));
        var division = stub(RaftServer.Division.class, Map.of("getRaftLog", log, "getInfo", info));
        LogEvents events = stub(LogEvents.class, Map.of());
        LogMarker empty = LogMarker.of(new LogMarker.Identity(UUID.randomUUID(), 1), LogCondition.INTACT);
        var marker = new MarkerWriter(group.resolve("marker"), group, empty, events);
        var requests = new FollowerRequests(division, marker, events, () -> true);

        assertThatThrownBy(() -> requests.install(InstallSnapshotRequestProto.getDefaultInstance())
                        .join())
                .hasMessageContaining("still replaying");
    }

    private static <T> T stub(Class<T> type, Map<String, Object> results) {
        return type.cast(Proxy.newProxyInstance(
                type.getClassLoader(),
                new Class<?>[] {type},
                (proxy, method, arguments) -> results.get(method.getName())));
    }
}
