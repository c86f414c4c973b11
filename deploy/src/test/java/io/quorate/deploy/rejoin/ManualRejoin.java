package io.quorate.deploy.rejoin;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.consensus.ports.FreePorts;
import io.quorate.deploy.harness.Leftovers;
import io.quorate.deploy.harness.LocalCluster;
import io.quorate.deploy.harness.ProgramRun;
import io.quorate.deploy.harness.ServerAccount;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;

/**
 * Turns a copy of a crashed primary into a standby with PostgreSQL's own tools. The copy has its own configuration file
 * and port, and no agent knows it. Closing stops its server and deletes it.
 */
final class ManualRejoin implements AutoCloseable {
    static final String APPLICATION_NAME = "manual";

    private static final Duration LIMIT = Duration.ofMinutes(20);

    private final Path programs = LocalCluster.postgresPrograms();
    private final List<String> steps = new ArrayList<>();
    private final Runnable onExit = this::stop;
    private final Path original;
    private final Path home;
    private final Path data;
    private final Path config;
    private final String source;

    ManualRejoin(LocalCluster cluster, String former, String primary) throws IOException {
        this.original = cluster.data(former);
        this.home = ServerAccount.newDirectory(cluster.directory);
        this.data = home.resolve("data");
        this.config = home.resolve("postgresql.conf");
        this.source = "host=127.0.0.1 port=" + cluster.postgresPort(primary)
                + " user=quorate_replication dbname=postgres sslmode=require application_name=" + APPLICATION_NAME
                + " passfile=" + cluster.node(former).resolve("state/postgres/passfile");
        Leftovers.add(onExit);
    }

    /** Copies the data directory of the crashed node without its fence, and returns the copy. */
    Path copy() throws IOException {
        succeed(List.of("cp", "-a", original.toString(), data.toString()));
        for (String name : List.of("standby.signal", "recovery.signal", "postmaster.pid")) {
            Files.deleteIfExists(data.resolve(name));
        }
        // Without wal_keep_size, the checkpoint after crash recovery would remove the WAL that pg_rewind reads.
        Files.writeString(config, """
                listen_addresses = ''
                port = %d
                unix_socket_directories = '%s'
                hba_file = '%s'
                shared_buffers = 128MB
                max_wal_size = 8GB
                wal_keep_size = 100GB
                wal_log_hints = on
                primary_conninfo = '%s'
                """.formatted(
                        FreePorts.next(),
                        home,
                        Files.writeString(home.resolve("pg_hba.conf"), "local all all peer\n"),
                        source));
        return data;
    }

    /** Runs crash recovery as pg_rewind would, then pg_rewind, and starts the server. */
    void run() {
        String directory = data.toString();
        String configFile = "--config_file=" + config;
        step("postgres", "--single", "-F", "-D", directory, configFile, "template1");
        // pg_rewind copies standby.signal from the source, where it is part of the fence.
        assertThat(step("pg_rewind", "-D", directory, "--source-server=" + source))
                .contains("rewinding from last common checkpoint");
        step("pg_ctl", "start", "-D", directory, "-o", configFile, "-l", home + "/log", "-t" + LIMIT.toSeconds());
    }

    /** Returns how long each program ran. */
    String steps() {
        return String.join(", ", steps);
    }

    private String step(String program, String... arguments) {
        List<String> command = new ArrayList<>(List.of(programs.resolve(program).toString()));
        command.addAll(List.of(arguments));
        long start = System.nanoTime();
        String output = succeed(command);
        steps.add(String.format(Locale.ROOT, "%s %.1f s", program, (System.nanoTime() - start) / 1e9));
        return output;
    }

    private String succeed(List<String> command) {
        ProgramRun run = ProgramRun.of(Map.of(), LIMIT, ServerAccount.command(command));
        assertThat(run.exitCode())
                .as(() -> command + ": " + run.output() + LocalCluster.end(home.resolve("log")))
                .isZero();
        return run.output();
    }

    /** Stops the server if it is running. */
    void stop() {
        if (Files.exists(data.resolve("postmaster.pid"))) {
            succeed(List.of(programs.resolve("pg_ctl").toString(), "stop", "-D", data.toString(), "-m", "immediate"));
        }
    }

    @Override
    public void close() throws IOException {
        stop();
        Leftovers.unregister(onExit);
        LocalCluster.remove(home);
    }
}
