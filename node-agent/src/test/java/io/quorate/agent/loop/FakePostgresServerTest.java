package io.quorate.agent.loop;

import io.quorate.agent.postgres.PostgresServerContract;
import io.quorate.agent.postgres.ServersUnderTest;

/** {@link FakePostgresServer} under the contract. */
public class FakePostgresServerTest extends PostgresServerContract {
    @Override
    protected ServersUnderTest create() {
        return FakesUnderTest.create();
    }
}
