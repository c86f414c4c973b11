package io.quorate.agent.simulation;

import io.quorate.agent.postgres.PostgresServerContract;
import io.quorate.agent.postgres.ServersUnderTest;

/** Runs the server contract tests against {@link SimServerPort}. */
public class SimServerPortTest extends PostgresServerContract {
    @Override
    protected ServersUnderTest create() {
        return new SimServers();
    }
}
