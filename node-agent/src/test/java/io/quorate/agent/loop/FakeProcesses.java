package io.quorate.agent.loop;

import io.quorate.agent.os.LoneServerProcess;
import java.time.Duration;
import java.util.Optional;

/**
 * The processes of one fake server. It tells a process as gone also when a look at its server is due: the watch then looks at once,
 * where it would have done so half a second later.
 */
public record FakeProcesses(FakePostgresServer server) implements LoneServerProcess {
    @Override
    public Optional<Long> postmaster() {
        return server.postmaster();
    }

    @Override
    public boolean isAlive(long pid) {
        return LoneServerProcess.super.isAlive(pid) && !server.isLookDue();
    }

    @Override
    public boolean endAll(Duration deadline) {
        return server.endAtOnce(deadline);
    }
}
