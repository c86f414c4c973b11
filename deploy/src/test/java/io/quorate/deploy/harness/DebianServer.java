package io.quorate.deploy.harness;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.deploy.PortBases;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.Map;

/**
 * A PostgreSQL server laid out as by Debian's packages, with its configuration outside the data directory and not
 * managed by Quorate. Closing it stops the server and removes all files.
 */
public final class DebianServer implements AutoCloseable {
    private final Path folder;
    private final Path home;
    private final ManualPgCtl server;

    private DebianServer(Path folder, Path home) throws IOException {
        this.folder = folder;
        this.home = home;
        this.server =
                new ManualPgCtl(LocalCluster.postgresPrograms(), home.resolve("data"), PortBases.free(1) + 1, home);
    }

    /** Creates and starts a server with the given settings in {@code conf.d} and the given pg_hba.conf rules. */
    public static DebianServer make(String settings, String hbaRules) throws IOException {
        Path folder = Files.createTempDirectory("quorate").toRealPath();
        Leftovers.add(folder);
        Files.setPosixFilePermissions(folder, PosixFilePermissions.fromString("rwxr-xr-x"));
        DebianServer server = new DebianServer(folder, ServerAccount.newDirectory(folder));
        try {
            server.initialise(settings, hbaRules);
            server.start();
            return server;
        } catch (IOException | RuntimeException | Error e) {
            server.close();
            throw e;
        }
    }

    private void initialise(String settings, String hbaRules) throws IOException {
        run("initdb", "-D", data().toString(), "-U", "postgres", "-A", "trust");
        Path etc = etc();
        Files.createDirectories(etc.resolve("conf.d"));
        for (String file : List.of("postgresql.conf", "pg_hba.conf", "pg_ident.conf")) {
            Files.move(data().resolve(file), etc.resolve(file));
        }
        Files.writeString(etc.resolve("postgresql.conf"), """
                # Büro
                data_directory = '%s'
                hba_file = '%s/pg_hba.conf'
                ident_file = '%s/pg_ident.conf'
                external_pid_file = '%s/15-main.pid'
                port = %d
                unix_socket_directories = '%s'
                cluster_name = '15/main'
                datestyle = 'iso, dmy'
                include_dir = 'conf.d'
                include_if_exists = 'more.conf'
                """.formatted(data(), etc, etc, home, server.port(), home));
        Files.writeString(etc.resolve("conf.d/tuning.conf"), settings);
        Files.writeString(etc.resolve("pg_hba.conf"), "local all all trust\n" + hbaRules);
    }

    private Path etc() {
        return home.resolve("etc/postgresql/15/main");
    }

    public Path data() {
        return server.data();
    }

    /** Creates a directory that can hold a tablespace. */
    public Path newDirectory() throws IOException {
        return ServerAccount.newDirectory(home);
    }

    private void start() {
        run(
                "pg_ctl",
                "start",
                "-w",
                "-D",
                data().toString(),
                "-l",
                home + "/by-hand.log",
                "-o",
                "-c config_file=" + etc().resolve("postgresql.conf"));
    }

    public void stop() {
        ProgramRun run = server.stop();
        assertThat(run.exitCode()).as(run.output()).isZero();
    }

    public String query(String sql) {
        return run("psql", "-h", home.toString(), "-p", String.valueOf(server.port()), "-U", "postgres", "-Atc", sql);
    }

    String endOfLog() {
        return LocalCluster.end(home.resolve("by-hand.log"));
    }

    private String run(String program, String... arguments) {
        ProgramRun run = server.run(Map.of(), program, List.of(arguments));
        assertThat(run.exitCode()).as(program + ": " + run.output()).isZero();
        return run.stdout().strip();
    }

    @Override
    public void close() throws IOException {
        if (!new NodeProcesses(data()).postgres().isEmpty()) {
            System.out.println(server.stop().output());
        }
        LocalCluster.remove(folder);
    }
}
