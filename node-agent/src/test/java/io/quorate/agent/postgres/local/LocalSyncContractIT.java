package io.quorate.agent.postgres.local;

import io.quorate.agent.core.server.ServersUnderTest;
import io.quorate.agent.core.server.SyncContract;
import java.io.IOException;
import org.junit.jupiter.api.Tag;

/** Runs the synchronous replication contract tests against {@link LocalPostgresServer}. */
@Tag("failover")
@Tag("versions")
public class LocalSyncContractIT extends SyncContract {
    @Override
    protected ServersUnderTest create() throws IOException {
        return RealServers.create();
    }
}
