package io.quorate.agent.simulation;

import io.quorate.agent.postgres.PostgresServerContract;
import io.quorate.agent.postgres.ServersUnderTest;

/** {@link SimServerPort} under the contract. */
public class SimServerPortTest extends PostgresServerContract {
    @Override
    protected ServersUnderTest create() {
        return new SimServers();
    }
}
