package io.quorate.agent.loop;

import io.quorate.agent.postgres.ServersUnderTest;
import io.quorate.agent.postgres.SyncContract;

/** Runs the synchronous replication contract tests against {@link FakePostgresServer}. */
public class FakeSyncTest extends SyncContract {
    @Override
    protected ServersUnderTest create() {
        return FakesUnderTest.create();
    }
}
