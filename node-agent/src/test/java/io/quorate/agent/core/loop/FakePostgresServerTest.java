package io.quorate.agent.core.loop;

import io.quorate.agent.core.server.PostgresServerContract;
import io.quorate.agent.core.server.ServersUnderTest;

/** Runs the server contract tests against {@link FakePostgresServer}. */
public class FakePostgresServerTest extends PostgresServerContract {
    @Override
    protected ServersUnderTest create() {
        return FakesUnderTest.create();
    }
}
