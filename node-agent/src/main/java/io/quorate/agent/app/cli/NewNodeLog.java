package io.quorate.agent.app.cli;

import io.quorate.agent.config.AgentConfig.PostgresConfig;
import io.quorate.agent.config.ConfigException;
import io.quorate.agent.config.ConfigFile;
import io.quorate.agent.config.NodeFile;
import io.quorate.agent.core.server.ServerLogConfig;
import io.quorate.agent.postgres.datadir.FormerServerLog;
import io.quorate.agent.postgres.datadir.ServerOutput;
import io.quorate.common.host.FailureText;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFileAttributeView;
import java.nio.file.attribute.PosixFilePermissions;
import java.nio.file.attribute.UserPrincipal;
import java.util.Map;
import java.util.Optional;

/**
 * Chooses the server log of a new node. The choice is written to its configuration file, so existing nodes keep their
 * path.
 *
 * @param directory the distribution's log directory; empty unless Quorate was installed from its package
 * @param isRotated true if logrotate covers that directory
 */
record NewNodeLog(Optional<Path> directory, boolean isRotated) {
    private static final String LOG = "postgres.log";
    private static final String MAX_SIZE = "postgres.log_max_size";

    /** The limit without logrotate. It is high, so that a logrotate that is installed later normally comes first. */
    private static final String MAX_SIZE_WITHOUT_LOGROTATE = "256MB";

    static NewNodeLog onThisHost() {
        boolean isPackage =
                Path.of(System.getProperty("quorate.home", "")).normalize().equals(Path.of("/usr/lib/quorate"));
        return new NewNodeLog(
                Optional.of(FormerServerLog.DEBIAN_DIRECTORY).filter(path -> isPackage && Files.isDirectory(path)),
                Files.isExecutable(Path.of("/usr/sbin/logrotate"))
                        && Files.exists(Path.of("/etc/logrotate.d/postgresql-common")));
    }

    /**
     * Returns the file with the settings for the server log.
     *
     * @param offered the settings of the node that a joining node copies from; empty for the first node
     */
    NodeFile addTo(NodeFile file, Map<String, String> offered) throws IOException {
        Path data = Path.of(
                file.own().getOrDefault("postgres.data", file.locations().data().toString()));
        Optional<String> kept = (Files.isReadable(data) ? FormerServerLog.find(data) : Optional.<String>empty())
                .filter(former -> !Path.of(former).startsWith(data))
                .or(() -> Optional.ofNullable(offered.get(LOG)).filter(ServerLogConfig.JOURNAL::equals));
        if (kept.isPresent()) {
            return file.withDefaults(Map.of(LOG, kept.get()));
        }
        Optional<Path> standard = directory
                .map(path -> path.resolve(name(file)))
                .filter(path -> ServerOutput.whyNotWritable(path).isEmpty());
        if (standard.isPresent()) {
            NodeFile named = file.withDefaults(Map.of(LOG, standard.get().toString()));
            return isRotated
                    ? named
                    : named.withDefaults(Map.of(MAX_SIZE, offered.getOrDefault(MAX_SIZE, MAX_SIZE_WITHOUT_LOGROTATE)));
        }
        String limit = offered.get(MAX_SIZE);
        return limit == null ? file : file.withDefaults(Map.of(MAX_SIZE, limit));
    }

    /** Returns the file name. A node with its own base directory may be one of several on the host. */
    private static String name(NodeFile file) {
        boolean isDefault = file.locations().state().equals(Path.of("/var/lib/quorate/state"));
        return "postgresql-" + file.cluster() + (isDefault ? "" : "-" + file.node()) + ".log";
    }

    /**
     * Creates a missing log file in the distribution's directory as pg_createcluster does, readable by the group adm.
     * Only root can assign that group. The directory has the sticky bit, so no other user can replace the file while
     * root owns it.
     */
    void createAsRoot(Path configFile, PrintWriter err) {
        if (directory.isEmpty()) {
            return;
        }
        try {
            Optional<Path> missing = ConfigFile.read(configFile, Map.of())
                    .config()
                    .postgres()
                    .map(PostgresConfig::log)
                    .flatMap(ServerLogConfig::file)
                    .filter(log -> Optional.ofNullable(log.getParent()).equals(directory))
                    .filter(log -> Files.notExists(log, LinkOption.NOFOLLOW_LINKS));
            if (missing.isPresent()) {
                UserPrincipal owner = Files.getOwner(configFile.toAbsolutePath().resolveSibling("."));
                create(
                        missing.get(),
                        owner.getName().equals("root") ? Files.getOwner(configFile, LinkOption.NOFOLLOW_LINKS) : owner);
            }
        } catch (ConfigException | IOException e) {
            err.println("warning: could not make the server log readable by the group adm: " + FailureText.of(e));
        }
    }

    private static void create(Path log, UserPrincipal owner) throws IOException {
        Files.createFile(log, PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rw-r-----")));
        PosixFileAttributeView view =
                Files.getFileAttributeView(log, PosixFileAttributeView.class, LinkOption.NOFOLLOW_LINKS);
        try {
            view.setGroup(log.getFileSystem().getUserPrincipalLookupService().lookupPrincipalByGroupName("adm"));
        } finally {
            view.setOwner(owner);
        }
    }
}
