package io.quorate.agent.simulation;

import io.quorate.agent.os.LoneServerProcess;
import java.time.Duration;
import java.util.Optional;

/** The operating system's view of the processes of a {@link SimPostgres}. */
public record SimProcesses(SimPostgres server) implements LoneServerProcess {
    @Override
    public Optional<Long> postmaster() {
        return server.postmaster();
    }

    @Override
    public boolean killAll(Duration deadline) {
        if (server.isRunning()) {
            server.kill();
        }
        return true;
    }
}
