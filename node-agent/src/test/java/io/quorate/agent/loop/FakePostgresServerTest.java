package io.quorate.agent.loop;

import io.quorate.agent.postgres.PostgresServerContract;
import io.quorate.agent.postgres.ServersUnderTest;

/** Runs the server contract tests against {@link FakePostgresServer}. */
public class FakePostgresServerTest extends PostgresServerContract {
    @Override
    protected ServersUnderTest create() {
        return FakesUnderTest.create();
    }
}
