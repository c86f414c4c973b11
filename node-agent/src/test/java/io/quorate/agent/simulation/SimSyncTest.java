package io.quorate.agent.simulation;

import io.quorate.agent.core.server.ServersUnderTest;
import io.quorate.agent.core.server.SyncContract;

/** Runs the synchronous replication contract tests against {@link SimServerPort}. */
public class SimSyncTest extends SyncContract {
    @Override
    protected ServersUnderTest create() {
        return new SimServers();
    }
}
