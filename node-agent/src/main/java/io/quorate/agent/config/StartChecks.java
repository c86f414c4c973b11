package io.quorate.agent.config;

import io.quorate.agent.config.AgentConfig.Directories;
import io.quorate.agent.config.AgentConfig.PostgresConfig;
import io.quorate.agent.os.LockFile;
import io.quorate.agent.pki.Authority;
import io.quorate.agent.pki.IdentityException;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** What must be right on this machine before the agent starts; each failure is a sentence that says what to do. Changes nothing. */
public final class StartChecks {
    private static final Logger LOG = LoggerFactory.getLogger(StartChecks.class);

    private final AgentConfig config;
    private final Machine machine;
    private final List<String> failures = new ArrayList<>();

    StartChecks(AgentConfig config, Machine machine) {
        this.config = config;
        this.machine = machine;
    }

    /** Everything that stands in the way, empty when the agent may start. */
    public static List<String> failures(AgentConfig config) {
        return new StartChecks(config, new ThisMachine()).run();
    }

    /**
     * The same for a node whose file and secrets are still to be written.
     *
     * @param file of the agent
     */
    public static List<String> failuresOfNewNode(AgentConfig config, Path file) {
        StartChecks checks = new StartChecks(config, new ThisMachine());
        if (config.postgres().isPresent() && checks.machine.processUid() == 0) {
            // Whoever writes the files owns them.
            return List.of(
                    "user: this is root, and PostgreSQL refuses to run as root: run this as the user that it runs as, usually"
                            + " postgres, who needs " + file.toAbsolutePath().getParent() + " and "
                            + config.directories().state().getParent() + " (install -d -o postgres -g postgres DIR)");
        }
        checks.writable(
                "--config",
                Optional.ofNullable(file.toAbsolutePath().getParent()).orElse(file));
        checks.writable(Schema.SECRETS_DIRECTORY.path(), config.directories().secrets());
        checks.directories();
        config.postgres().ifPresent(checks::server);
        checks.addresses();
        return List.copyOf(checks.failures);
    }

    List<String> run() {
        directories();
        authority();
        config.postgres().ifPresent(postgres -> {
            server(postgres);
            failures.addAll(SecretFiles.failures(config.directories().secrets(), Schema.SECRETS_DIRECTORY.path()));
        });
        addresses();
        return List.copyOf(failures);
    }

    private void addresses() {
        config.postgres().ifPresent(this::serverAddress);
        listening(Schema.LISTEN_RAFT, config.listen().raft());
        listening(Schema.LISTEN_API, config.listen().api());
        config.listen().http().ifPresent(address -> listening(Schema.LISTEN_HTTP, address));
        config.listen().role().ifPresent(address -> listening(Schema.LISTEN_ROLE, address));
    }

    private void authority() {
        Path secrets = config.directories().secrets();
        if (!config.isPlaintext()
                && Authority.isNeeded(secrets, config.directories().state())) {
            try {
                Authority unused = Authority.read(secrets);
            } catch (IdentityException e) {
                failures.add(Schema.SECRETS_DIRECTORY.path() + ": " + e.getMessage());
            }
        }
    }

    private void server(PostgresConfig postgres) {
        if (machine.processUid() == 0) {
            failures.add("user: the agent runs as root, and PostgreSQL refuses to: start it as the user that owns "
                    + postgres.data() + " (usually postgres)");
        }
        failures.addAll(new DataDirectoryChecks(postgres, machine).run());
        binaries(postgres);
    }

    private void serverAddress(PostgresConfig postgres) {
        if (!isOwnServerListening(postgres)
                && !machine.isLastServerRunning(config.directories().lease())) {
            listening(Schema.POSTGRES_LISTEN, postgres.listen());
        }
    }

    private void binaries(PostgresConfig postgres) {
        Optional<Path> directory = postgres.binaries();
        if (directory.isEmpty()) {
            failures.add("postgres.binaries: PostgreSQL's programs (" + String.join(", ", PostgresBinaries.PROGRAMS)
                    + ") are not in PATH, /usr/lib/postgresql/*/bin or /usr/pgsql-*/bin: " + howToInstall());
            return;
        }
        List<String> missing = PostgresBinaries.missing(directory.get());
        if (!missing.isEmpty()) {
            failures.add("postgres.binaries: " + directory.get() + " lacks " + String.join(", ", missing) + ": "
                    + howToInstall() + ", or name the directory that has them");
        }
    }

    private static String howToInstall() {
        return "install the server (Debian, Ubuntu: apt install postgresql; RPM: dnf install postgresql-server"
                + " postgresql-contrib)";
    }

    private void directories() {
        Directories directories = config.directories();
        Map<Setting<Path>, Path> own = new LinkedHashMap<>();
        own.put(Schema.STATE_DIRECTORY, directories.state());
        own.put(Schema.RAFT_DIRECTORY, directories.raft());
        own.put(Schema.LEASE_DIRECTORY, directories.lease());
        own.forEach((setting, path) -> writable(setting.path(), path));
        // Only read: it may be mounted so that nobody writes there.
        own.put(Schema.SECRETS_DIRECTORY, directories.secrets());
        List<DirectoryRules.Named> named = new ArrayList<>();
        own.forEach((setting, path) -> named.add(new DirectoryRules.Named(setting, path)));
        config.postgres().ifPresent(server -> named.add(new DirectoryRules.Named(Schema.POSTGRES_DATA, server.data())));
        DirectoryRules.overlaps(named, Paths::withLinksFollowed)
                .forEach(overlap -> failures.add(overlap.setting().path() + ": " + overlap.sentence()));
    }

    private void writable(String name, Path directory) {
        Paths.whyNotWritable(directory, machine).ifPresent(reason -> failures.add(name + ": " + reason));
    }

    private void listening(Setting<Address> setting, Address address) {
        machine.whyNotListenable(address)
                .ifPresent(reason -> failures.add(setting.path() + ": cannot listen on " + address + ": " + reason));
    }

    /**
     * A restarted agent takes over the server that it finds: its port is in use, and rightly so. Where a broken disk hides it, it may be there;
     * the agent is needed for its vote, and to end that server.
     */
    private boolean isOwnServerListening(PostgresConfig postgres) {
        String port = Integer.toString(postgres.listen().port());
        try {
            return LockFile.read(postgres.data())
                    .filter(file -> file.port().filter(port::equals).isPresent())
                    .flatMap(LockFile::pid)
                    .filter(machine::isAlive)
                    .isPresent();
        } catch (IOException e) {
            LOG.atWarn()
                    .addKeyValue("file", LockFile.in(postgres.data()))
                    .log("whether a server runs here is not known, its port is not checked: " + e);
            return true;
        }
    }
}
