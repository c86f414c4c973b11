package io.quorate.agent.config;

import io.quorate.agent.config.AgentConfig.Directories;
import io.quorate.agent.config.AgentConfig.PostgresConfig;
import io.quorate.agent.os.LockFile;
import io.quorate.agent.os.ProgramRun;
import io.quorate.agent.os.Programs;
import io.quorate.agent.pki.CertificateAuthority;
import io.quorate.agent.pki.HttpsCertificate;
import io.quorate.agent.pki.IdentityException;
import io.quorate.agent.postgres.datadir.NeededVolumes;
import io.quorate.agent.postgres.datadir.PostgresPrograms;
import io.quorate.agent.postgres.datadir.ServerFiles;
import io.quorate.agent.postgres.format.MajorVersions;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Checks the requirements that this machine must meet before the agent starts. Each failure message says how to fix the
 * problem. The checks change nothing.
 */
public final class StartChecks {
    private static final Logger LOG = LoggerFactory.getLogger(StartChecks.class);
    private static final Duration VERSION_TIMEOUT = Duration.ofSeconds(30);

    private final AgentConfig config;
    private final Machine machine;
    private final Predicate<String> isPortChecked;
    private final List<String> failures = new ArrayList<>();

    StartChecks(AgentConfig config, Machine machine) {
        this(config, machine, path -> true);
    }

    private StartChecks(AgentConfig config, Machine machine, Predicate<String> isPortChecked) {
        this.config = config;
        this.machine = machine;
        this.isPortChecked = isPortChecked;
    }

    /** Returns a message for each failed check, or an empty list if the agent may start. */
    public static List<String> failures(AgentConfig config) {
        return new StartChecks(config, new ThisMachine()).run();
    }

    /**
     * Works like {@link #failures} while the node's agent is running, and so holds its ports.
     *
     * @param changed the settings whose values the agent is not using; only their ports are checked
     */
    public static List<String> failuresOfRunningNode(AgentConfig config, Set<String> changed) {
        return new StartChecks(config, new ThisMachine(), changed::contains).run();
    }

    /** Works like {@link #warnings} while the node's agent is running; see {@link #failuresOfRunningNode}. */
    public static List<String> warningsOfRunningNode(AgentConfig config, Set<String> changed) {
        return new StartChecks(config, new ThisMachine(), changed::contains).clientPorts();
    }

    /**
     * Runs the start checks for a node whose configuration file and secrets are still to be written.
     *
     * @param file the agent configuration file
     */
    public static List<String> failuresOfNewNode(AgentConfig config, Path file) {
        StartChecks checks = new StartChecks(config, new ThisMachine());
        if (config.postgres().isPresent() && checks.machine.processUid() == 0) {
            // Files written by root would be owned by root.
            return List.of(
                    "user: this command is running as root, but PostgreSQL cannot run as root. Run it as the PostgreSQL user (usually postgres), which needs write access to "
                            + file.toAbsolutePath().getParent() + " and "
                            + config.directories().state().getParent() + " (install -d -o postgres -g postgres DIR)");
        }
        checks.writable(
                "--config",
                Optional.ofNullable(file.toAbsolutePath().getParent()).orElse(file));
        checks.writable(Schema.SECRETS_DIRECTORY.path(), config.directories().secrets());
        checks.directories();
        config.postgres().ifPresent(checks::server);
        config.postgres().ifPresent(server -> checks.failures.addAll(InitdbChecks.failures(server, checks.machine)));
        checks.addresses();
        return List.copyOf(checks.failures);
    }

    /**
     * Returns why no cluster can be created with the version of this node's data or, without data, of its programs. This is
     * not checked at a start, because an existing cluster must keep running.
     */
    public static Optional<String> unsupportedVersion(AgentConfig config) throws IOException, InterruptedException {
        Optional<String> ofData = config.postgres().map(PostgresConfig::data).flatMap(PostgresBinaries::versionOf);
        Optional<Path> program =
                config.postgres().flatMap(PostgresConfig::binaries).map(bin -> bin.resolve("postgres"));
        if (ofData.isPresent() || program.isEmpty()) {
            return ofData.flatMap(MajorVersions::refusal).map(reason -> "postgres.data: " + reason);
        }
        return MajorVersions.refusal(versionOf(program.get()))
                .map(reason ->
                        program.get() + ": " + reason + ". Install one of these, and put its programs first in PATH");
    }

    /** Returns the version that a PostgreSQL program prints. */
    public static String versionOf(Path program) throws IOException, InterruptedException {
        ProgramRun run = new Programs().run(List.of(program.toString(), "--version"), Map.of(), VERSION_TIMEOUT);
        if (!run.isSuccess()) {
            throw new IOException(program + " --version " + run.summary());
        }
        return PostgresPrograms.versionIn(run.output());
    }

    List<String> run() {
        directories();
        certificateAuthority();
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
    }

    /**
     * Returns a message for each port for load balancers that cannot be opened now. These do not prevent a start,
     * because the database matters more than its health checks. Also warns of a WAL volume that may not be mounted.
     */
    public static List<String> warnings(AgentConfig config) {
        return Stream.concat(
                        new StartChecks(config, new ThisMachine()).clientPorts().stream(),
                        config.postgres().flatMap(InitdbChecks::warning).stream())
                .toList();
    }

    /**
     * Returns what is wrong with the operator's HTTPS files. The agent starts regardless, and leaves the port closed
     * until they are usable.
     */
    public static Optional<String> certificateFailure(AgentConfig config) {
        Optional<AgentConfig.HttpTls> files =
                config.listen().httpTls().filter(any -> config.specified().containsKey(Schema.HTTP_CERT_FILE.path()));
        try {
            return files.isEmpty()
                    ? Optional.empty()
                    : HttpsCertificate.read(
                                    files.get().certificate(), files.get().key())
                            .whyNotValidAt(Instant.now())
                            .map(reason -> Schema.HTTP_CERT_FILE.path() + ": " + reason);
        } catch (IdentityException e) {
            return Optional.of(Schema.HTTP_CERT_FILE.path() + ": " + e.getMessage());
        }
    }

    List<String> clientPorts() {
        config.listen().http().ifPresent(address -> listening(Schema.LISTEN_HTTP, address));
        config.listen().role().ifPresent(address -> listening(Schema.LISTEN_ROLE, address));
        return failures.stream()
                .map(failure -> failure + ". The agent runs without this port, and opens it as soon as it can")
                .toList();
    }

    private void certificateAuthority() {
        Path secrets = config.directories().secrets();
        if (!config.isPlaintext()
                && CertificateAuthority.isNeeded(secrets, config.directories().state())) {
            try {
                var _ = CertificateAuthority.read(secrets);
            } catch (IdentityException e) {
                failures.add(Schema.SECRETS_DIRECTORY.path() + ": " + e.getMessage());
            }
        }
    }

    private void server(PostgresConfig postgres) {
        if (machine.processUid() == 0) {
            failures.add(
                    "user: the agent runs as root, but PostgreSQL cannot run as root. Start the agent as the user that owns "
                            + postgres.data() + " (usually postgres)");
        }
        List<String> ofData = new DataDirectoryChecks(postgres, machine).run();
        // An empty mount point usually belongs to root. The agent must start anyway, to vote and to wait for the
        // volume.
        ServerFiles files = new ServerFiles(
                postgres.data().toAbsolutePath(), config.directories().postgres());
        if (!ofData.isEmpty() && !NeededVolumes.isDataUnmounted(files)) {
            failures.addAll(ofData);
        }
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
            failures.add("postgres.binaries: could not find the PostgreSQL programs ("
                    + String.join(", ", PostgresBinaries.PROGRAMS)
                    + ") in PATH, /usr/lib/postgresql/*/bin or /usr/pgsql-*/bin: " + howToInstall());
            return;
        }
        List<String> missing = PostgresBinaries.missing(directory.get());
        if (!missing.isEmpty()) {
            failures.add("postgres.binaries: directory \"" + directory.get() + "\" does not contain "
                    + String.join(", ", missing) + ": " + howToInstall()
                    + ", or specify the directory that contains these programs");
        }
    }

    private static String howToInstall() {
        return "install the PostgreSQL server (Debian, Ubuntu: apt install postgresql; RPM: dnf install postgresql-server postgresql-contrib)";
    }

    private void directories() {
        Directories directories = config.directories();
        Map<Setting<Path>, Path> own = new LinkedHashMap<>();
        own.put(Schema.STATE_DIRECTORY, directories.state());
        own.put(Schema.RAFT_DIRECTORY, directories.raft());
        own.put(Schema.LEASE_DIRECTORY, directories.lease());
        own.forEach((setting, path) -> writable(setting.path(), path));
        // The secrets directory does not have to be writable, because it may be mounted read-only.
        own.put(Schema.SECRETS_DIRECTORY, directories.secrets());
        List<DirectoryRules.Named> named = new ArrayList<>();
        own.forEach((setting, path) -> named.add(new DirectoryRules.Named(setting, path)));
        config.postgres().ifPresent(server -> named.add(new DirectoryRules.Named(Schema.POSTGRES_DATA, server.data())));
        config.postgres()
                .flatMap(server -> server.initdb().walDirectory())
                .ifPresent(wal -> named.add(new DirectoryRules.Named(Schema.POSTGRES_WAL_DIRECTORY, wal)));
        DirectoryRules.overlaps(named, Paths::withLinksFollowed)
                .forEach(overlap -> failures.add(overlap.setting().path() + ": " + overlap.message()));
    }

    private void writable(String name, Path directory) {
        Paths.whyNotWritable(directory, machine).ifPresent(reason -> failures.add(name + ": " + reason));
    }

    private void listening(Setting<Address> setting, Address address) {
        machine.whyNotListenable(address)
                .filter(reason -> setting.equals(Schema.POSTGRES_LISTEN) || isPortChecked.test(setting.path()))
                .ifPresent(reason -> failures.add(setting.path() + ": cannot listen on " + address + ": " + reason));
    }

    /**
     * Returns true if this node's own server is listening on the configured port. A restarted agent takes over that
     * server, so the port is expected to be in use. If a disk error prevents the check, the server is assumed to be
     * running, because the agent must still start in order to vote and to kill that server.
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
                    .log("could not determine whether PostgreSQL is running, so its port is not checked: " + e);
            return true;
        }
    }
}
