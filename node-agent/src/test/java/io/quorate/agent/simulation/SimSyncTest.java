package io.quorate.agent.simulation;

import io.quorate.agent.postgres.ServersUnderTest;
import io.quorate.agent.postgres.SyncContract;

/** {@link SimServerPort} under the contract of what commits wait for. */
public class SimSyncTest extends SyncContract {
    @Override
    protected ServersUnderTest create() {
        return new SimServers();
    }
}
