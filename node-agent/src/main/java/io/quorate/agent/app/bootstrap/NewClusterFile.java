package io.quorate.agent.app.bootstrap;

import io.quorate.agent.os.DurableFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/**
 * Records that this node created its cluster with a version that enables {@code degraded_switchover} by default. The first
 * Raft command cannot carry the setting, because an older agent among the initial members would reject that command and
 * diverge. The coordinator therefore passes this fact on when the cluster switches to the format that has the setting.
 */
public record NewClusterFile(Path stateDirectory) {
    void set(boolean isNew) throws IOException {
        if (isNew) {
            DurableFiles.ofAgent().write(file(), "");
        } else {
            DurableFiles.ofAgent().delete(file());
        }
    }

    public boolean exists() {
        return Files.exists(file());
    }

    private Path file() {
        return stateDirectory.resolve("new-cluster");
    }
}
