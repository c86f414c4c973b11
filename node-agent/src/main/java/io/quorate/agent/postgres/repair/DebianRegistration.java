package io.quorate.agent.postgres.repair;

import io.quorate.agent.os.DurableFiles;
import io.quorate.agent.os.RawText;
import io.quorate.agent.postgres.config.ConfigTree;
import io.quorate.agent.postgres.config.DebianServer;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;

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
        List<DebianServer> own = DebianServer.of(root, data);
        for (DebianServer server : DebianServer.all(root)) {
            if (!server.isRegistered() || !(own.contains(server) || sharesTablespace(server))) {
                continue;
            }
            // A former standby stays registered, because it is the way back from a migration.
            Optional<String> remedy = own.contains(server)
                    ? remedy(server, userConfig)
                    : Optional.of(
                            "that server has the same tablespaces; rename the file when you no longer need the server");
            if (remedy.isPresent()) {
                problems.add("a purge of postgresql-" + server.version() + " would delete the data, because "
                        + server.config() + " leads to it: " + remedy.get());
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

    private boolean sharesTablespace(DebianServer server) throws IOException {
        Optional<String> directory = server.parameter("data_directory");
        return directory.isPresent()
                && server.hasVersionOf(data)
                && !Collections.disjoint(tablespaces(data), tablespaces(Path.of(directory.get())));
    }

    private static List<Path> tablespaces(Path directory) throws IOException {
        List<Path> locations = new ArrayList<>();
        for (Path link : DebianServer.entries(directory.resolve("pg_tblspc"))) {
            if (Files.exists(link)) {
                locations.add(link.toRealPath());
            }
        }
        return locations;
    }

    /** Returns an enabled backup unit or a mapping of pg_wrapper that names the server, and would fail without it. */
    private Optional<Path> dependent(DebianServer server, Path mapping) throws IOException {
        Pattern line = Pattern.compile(
                "(?m)^[^#\\n]*\\b" + Pattern.quote(server.version()) + "\\h+" + Pattern.quote(server.name()) + "\\h");
        for (Path file : List.of(mapping, Path.of(System.getProperty("user.home", "/"), ".postgresqlrc"))) {
            if (Files.isReadable(file) && line.matcher(RawText.read(file)).find()) {
                return Optional.of(file);
            }
        }
        String unit = "pg_\\w+@" + Pattern.quote(server.version() + "-" + server.name()) + "\\.\\w+";
        for (Path wants : DebianServer.entries(root.resolveSibling("systemd").resolve("system"))) {
            for (Path link : DebianServer.entries(wants)) {
                if (link.toFile().getName().matches(unit)) {
                    return Optional.of(link);
                }
            }
        }
        return Optional.empty();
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
        // After a major upgrade, the purge is the greater danger.
        String port = server.parameter("port").orElse("5432");
        Path mapping = root.resolveSibling("postgresql-common").resolve("user_clusters");
        Optional<Path> dependent = dependent(server, mapping).filter(any -> server.hasVersionOf(data));
        if (dependent.isPresent()) {
            return Optional.of(dependent.get() + " still names that server; disable the unit or remove the entry");
        }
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
