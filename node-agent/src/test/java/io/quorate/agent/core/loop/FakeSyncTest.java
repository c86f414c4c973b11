package io.quorate.agent.core.loop;

import io.quorate.agent.core.server.ServersUnderTest;
import io.quorate.agent.core.server.SyncContract;

/** Runs the synchronous replication contract tests against {@link FakePostgresServer}. */
public class FakeSyncTest extends SyncContract {
    @Override
    protected ServersUnderTest create() {
        return FakesUnderTest.create();
    }
}
