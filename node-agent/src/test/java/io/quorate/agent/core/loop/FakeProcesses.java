package io.quorate.agent.core.loop;

import io.quorate.agent.os.LoneServerProcess;
import java.time.Duration;
import java.util.Optional;

/**
 * The processes of one fake server. A process is also reported as gone when a new observation of the server is due, so
 * that the agent observes it immediately instead of half a second later.
 */
public record FakeProcesses(FakePostgresServer server) implements LoneServerProcess {
    @Override
    public Optional<Long> postmaster() {
        return server.postmaster();
    }

    @Override
    public boolean isAlive(long pid) {
        return LoneServerProcess.super.isAlive(pid) && !server.isObservationDue();
    }

    @Override
    public boolean killAll(Duration deadline) {
        return server.kill(deadline);
    }
}
