package io.quorate.agent.postgres.local;

import io.quorate.agent.postgres.PostgresServerContract;
import io.quorate.agent.postgres.ServersUnderTest;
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
