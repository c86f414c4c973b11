package io.quorate.agent.postgres.local;

import io.quorate.agent.core.server.PostgresServerContract;
import io.quorate.agent.core.server.ServersUnderTest;
import java.io.IOException;
import org.junit.jupiter.api.Tag;

/** Runs the server contract tests against {@link LocalPostgresServer}. */
@Tag("failover")
@Tag("versions")
public class LocalPostgresServerContractIT extends PostgresServerContract {
    @Override
    protected ServersUnderTest create() throws IOException {
        return RealServers.create();
    }
}
