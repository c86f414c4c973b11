package io.quorate.agent.simulation;

import io.quorate.agent.postgres.ServersUnderTest;
import io.quorate.agent.postgres.SyncContract;

/** Runs the synchronous replication contract tests against {@link SimServerPort}. */
public class SimSyncTest extends SyncContract {
    @Override
    protected ServersUnderTest create() {
        return new SimServers();
    }
}
