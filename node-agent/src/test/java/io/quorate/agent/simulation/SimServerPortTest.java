package io.quorate.agent.simulation;

import io.quorate.agent.core.server.PostgresServerContract;
import io.quorate.agent.core.server.ServersUnderTest;

/** Runs the server contract tests against {@link SimServerPort}. */
public class SimServerPortTest extends PostgresServerContract {
    @Override
    protected ServersUnderTest create() {
        return new SimServers();
    }
}
