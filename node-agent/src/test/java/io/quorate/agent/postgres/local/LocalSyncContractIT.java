package io.quorate.agent.postgres.local;

import io.quorate.agent.postgres.ServersUnderTest;
import io.quorate.agent.postgres.SyncContract;
import java.io.IOException;

/** {@link LocalPostgresServer} under the contract of what commits wait for. */
public class LocalSyncContractIT extends SyncContract {
    @Override
    protected ServersUnderTest create() throws IOException {
        return RealServers.create();
    }
}
