package io.quorate.agent.postgres.repair;

import io.quorate.agent.os.DurableFiles;
import io.quorate.agent.os.RawText;
import io.quorate.agent.postgres.config.ConfigTree;
import io.quorate.agent.postgres.config.DebianServer;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** Hides the node's data directory from Debian's tools, which would stop the server or delete its data, and undoes that for a detach. */
public record DebianRegistration(Path data, Path root) {
    /**
     * Unregisters the servers of this data directory, and returns the renames and the reasons why a server is still registered.
     *
     * @param userConfig the node's own parameter file, which may be or include Debian's
     */
    public RepairResult unregister(Path userConfig) throws IOException {
        List<String> done = new ArrayList<>();
        List<String> problems = new ArrayList<>();
        for (DebianServer server : DebianServer.of(root, data)) {
            if (!server.isRegistered()) {
                continue;
            }
            Optional<String> remedy = remedy(server, userConfig);
            if (remedy.isPresent()) {
                problems.add("a purge of postgresql-" + server.version() + " would delete the data, because "
                        + server.config() + " names it: " + remedy.get());
            } else {
                DurableFiles.ofAgent().rename(server.config(), server.unregisteredConfig());
                done.add("renamed " + server.config() + " to "
                        + server.unregisteredConfig().getFileName()
                        + ", so that Debian's tools cannot stop the server or delete its data");
            }
        }
        return new RepairResult(done, problems);
    }

    /** Registers the server again, unless the data has another major version by now. Returns messages for the operator. */
    public List<String> register() throws IOException {
        List<String> done = new ArrayList<>();
        for (DebianServer server : DebianServer.of(root, data)) {
            if (!server.isRegistered() && server.hasVersionOf(data)) {
                DurableFiles.ofAgent().rename(server.unregisteredConfig(), server.config());
                done.add("restored " + server.config() + ", so that Debian's tools know the server again");
            }
        }
        return done;
    }

    /** Returns what the operator must do before the server can be unregistered without harm. */
    private Optional<String> remedy(DebianServer server, Path userConfig) throws IOException {
        for (ConfigTree.Line line : ConfigTree.linesOf(userConfig)) {
            if (Files.isSameFile(line.file(), server.config())) {
                return Optional.of("this node reads that file through postgres.config; use a copy instead");
            }
        }
        if (!Files.isWritable(server.directory())) {
            return Optional.of("make " + server.directory() + " writable for the agent's user");
        }
        // Without the registration, pg_wrapper sends local clients to another registered server, or else to port 5432.
        // After a major
        // upgrade, the purge is the greater danger.
        String port = server.parameter("port").orElse("5432");
        Path mapping = root.resolveSibling("postgresql-common").resolve("user_clusters");
        boolean isMapped = Files.isReadable(mapping)
                && RawText.read(mapping).lines().anyMatch(line -> !line.startsWith("#") && line.contains(":" + port));
        boolean isDefault = port.equals("5432")
                && DebianServer.all(root).stream().noneMatch(other -> other.isRegistered() && !other.equals(server));
        return isDefault || isMapped || !server.hasVersionOf(data)
                ? Optional.empty()
                : Optional.of("psql needs that file to find the server; add the line \"* * " + server.version()
                        + " /run/postgresql:" + port + " *\" to " + mapping);
    }
}
