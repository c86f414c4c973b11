package io.quorate.agent.app.cli;

import io.quorate.agent.config.AgentConfig;
import io.quorate.agent.config.SlotLists;
import io.quorate.agent.core.observation.StopLimit;
import io.quorate.agent.feature.backup.model.RestorePoint;
import io.quorate.agent.feature.backup.model.StanzaUse;
import io.quorate.agent.feature.backup.restore.IsolatedCopy;
import java.nio.file.Path;
import java.util.Optional;
import java.util.function.Consumer;

class UnusedDataDirectoryWork implements DataDirectoryOperations {
    @Override
    public boolean stop(AgentConfig config, StopLimit limit, Consumer<String> progress) {
        return true;
    }

    @Override
    public SlotLists slotsByConsumer(AgentConfig config) {
        return config.postgres().orElseThrow().adoptedSlots();
    }

    @Override
    public Report checkAdoption(AgentConfig config, boolean isComplete) {
        throw new AssertionError("unexpected call");
    }

    @Override
    public Report detach(AgentConfig config) {
        throw new AssertionError("unexpected call");
    }

    @Override
    public Report detachCopy(Optional<Path> own, Path copy) {
        throw new AssertionError("unexpected call");
    }

    @Override
    public Report restore(AgentConfig config, RestorePoint point, StanzaUse use, Consumer<String> progress) {
        throw new AssertionError("unexpected call");
    }

    @Override
    public Report rehearse(IsolatedCopy.Request copy, int port, Consumer<String> progress) {
        throw new AssertionError("unexpected call");
    }

    @Override
    public Report removeCopy(IsolatedCopy.Request copy) {
        throw new AssertionError("unexpected call");
    }

    @Override
    public Report restoreCopy(IsolatedCopy.Request copy, RestorePoint point, Consumer<String> progress) {
        throw new AssertionError("unexpected call");
    }

    @Override
    public Report undoDetach(AgentConfig config) {
        throw new AssertionError("unexpected call");
    }

    @Override
    public boolean killServer(AgentConfig config) {
        throw new AssertionError("unexpected call");
    }
}
