package io.quorate.agent.loop;

import io.quorate.agent.postgres.ServersUnderTest;
import io.quorate.agent.postgres.SyncContract;

/** {@link FakePostgresServer} under the contract of what commits wait for. */
public class FakeSyncTest extends SyncContract {
    @Override
    protected ServersUnderTest create() {
        return FakesUnderTest.create();
    }
}
