package io.quorate.agent.app.cli;

import io.quorate.agent.config.AgentConfig;
import io.quorate.agent.os.DurableFiles;
import io.quorate.agent.os.FileOwner;
import io.quorate.agent.postgres.rejoin.RebuildRecord;
import io.quorate.common.CloneOptions;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/** Passes the options of {@code quorate-agent join} to the clone that the agent makes after its first start. */
record FirstClone(CloneOptions options) {
    /** Also replaces the options of an earlier join. */
    void store(AgentConfig node) throws IOException {
        Path state = node.directories().postgres();
        if (node.postgres().isPresent() && (Files.exists(state) || !options.equals(CloneOptions.DEFAULT))) {
            RebuildRecord.of(options)
                    .write(
                            state,
                            DurableFiles.ownedBy(
                                    FileOwner.of(node.postgres().get().data())));
        }
    }
}
