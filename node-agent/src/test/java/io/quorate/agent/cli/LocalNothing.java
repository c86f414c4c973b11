package io.quorate.agent.cli;

import io.quorate.agent.backup.model.RestorePoint;
import io.quorate.agent.config.AgentConfig;
import io.quorate.agent.observation.StopLimit;
import java.nio.file.Path;
import java.util.Optional;
import java.util.function.Consumer;

final class LocalNothing implements DataDirectoryWork {
    @Override
    public boolean stop(AgentConfig config, StopLimit limit, Consumer<String> news) {
        return true;
    }

    @Override
    public Report checkAdoption(AgentConfig config) {
        throw new AssertionError("unexpected call");
    }

    @Override
    public Report release(AgentConfig config) {
        throw new AssertionError("unexpected call");
    }

    @Override
    public Report releaseCopy(Optional<Path> own, Path copy) {
        throw new AssertionError("unexpected call");
    }

    @Override
    public Report restore(AgentConfig config, RestorePoint point, Consumer<String> news) {
        throw new AssertionError("unexpected call");
    }

    @Override
    public Report takeBack(AgentConfig config) {
        throw new AssertionError("unexpected call");
    }

    @Override
    public boolean endServer(AgentConfig config) {
        throw new AssertionError("unexpected call");
    }
}
