package io.quorate.agent.feature.detach;

import io.quorate.agent.os.RawText;
import io.quorate.agent.postgres.config.DebianServer;
import io.quorate.agent.postgres.config.OriginalConfiguration;
import io.quorate.agent.postgres.config.ServerContext;
import io.quorate.agent.postgres.datadir.DataDirectoryProbe;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/**
 * The configuration with which the detached server starts on this host.
 *
 * @param file the path of postgresql.conf
 * @param exists false if this host has no configuration for the server, so that the detach must write one
 * @param debian the Debian server that this data directory belongs to
 * @param outdated the Debian servers of another major version that still point to this data directory
 */
record OwnConfiguration(Path file, boolean exists, Optional<DebianServer> debian, List<DebianServer> outdated) {
    static final String FILE_NAME = "postgresql.conf";

    /**
     * Locates the configuration.
     *
     * @param debianRoot the directory of Debian's server configurations, which need not exist
     */
    static OwnConfiguration find(ServerContext context, Path debianRoot) throws IOException {
        Path data = context.files().data();

        List<DebianServer> servers = DebianServer.of(debianRoot, data).stream()
                .filter(DebianServer::isRegistered)
                .toList();
        List<DebianServer> outdated =
                servers.stream().filter(server -> !server.hasVersionOf(data)).toList();
        Optional<DebianServer> debian =
                servers.stream().filter(server -> !outdated.contains(server)).findFirst();
        Optional<Path> file = debian.map(DebianServer::config);
        if (file.isEmpty()) {
            file = new OriginalConfiguration(context)
                    .configFile()
                    .filter(Files::isReadable)
                    .filter(recorded -> outdated.stream()
                            .noneMatch(server -> server.config().equals(recorded)));
        }
        Path inData = data.resolve(FILE_NAME);
        boolean exists = file.isPresent() || (DataDirectoryProbe.exists(inData) && !hasUpgradeDefaults(data));
        return new OwnConfiguration(file.orElse(inData), exists, debian, outdated);
    }

    /**
     * Returns true if the files in the data directory are those of the initdb run of a major upgrade. They remain if the
     * old directory had none, and would let every local user connect as a superuser.
     */
    private static boolean hasUpgradeDefaults(Path data) throws IOException {
        Path hba = data.resolve("pg_hba.conf");
        if (!DataDirectoryProbe.exists(hba)) {
            return false;
        }
        List<String> rules = RawText.read(hba)
                .lines()
                .map(String::strip)
                .filter(line -> !line.isEmpty() && !line.startsWith("#"))
                .map(line -> line.replaceAll("\\s.*\\s", " "))
                .toList();
        return rules.equals(
                List.of("local trust", "host reject", "host reject", "local trust", "host reject", "host reject"));
    }
}
