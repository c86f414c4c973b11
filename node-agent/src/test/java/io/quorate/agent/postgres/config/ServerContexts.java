package io.quorate.agent.postgres.config;

import io.quorate.agent.core.server.ReservedSpace;
import io.quorate.agent.core.server.ServerAccount;
import io.quorate.agent.core.server.ServerConfig;
import io.quorate.agent.os.DataDirectoryProcesses;
import io.quorate.consensus.model.NodeId;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/** Creates contexts for tests that need a node's files but no server. */
public final class ServerContexts {
    private ServerContexts() {}

    /** Returns a node with the directories {@code data}, which is not created, and {@code state}. */
    public static ServerContext below(Path root) throws IOException {
        Path data = root.resolve("data");
        ServerConfig settings = new ServerConfig(
                "main",
                new NodeId("n1"),
                root.resolve("bin"),
                data,
                Files.createDirectories(root.resolve("state")),
                "127.0.0.1",
                5432,
                root.resolve("user.conf"),
                root.resolve("user_hba.conf"),
                "postgres",
                root.resolve("secrets"),
                "app",
                "appdb",
                1L << 30,
                new ReservedSpace(root, 0));
        return ServerContext.of(settings, ServerAccount.ofAgent(), new DataDirectoryProcesses(data));
    }
}
