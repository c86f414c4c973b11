package io.quorate.deploy.harness;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.awaitility.Awaitility;

/**
 * Runs {@code pg_ctl} on a data directory as its owner, as an operator would who knows PostgreSQL but not Quorate.
 *
 * @param port the port on which a manually started server listens
 * @param folder the directory for the log and the socket of that server
 */
public record ManualPgCtl(Path programs, Path data, int port, Path folder) {
    private static final Duration DEADLINE = Duration.ofSeconds(60);
    private static final String SECONDS = "20";

    public static ManualPgCtl on(LocalCluster cluster, String name) {
        return new ManualPgCtl(
                LocalCluster.postgresPrograms(),
                cluster.data(name),
                cluster.postgresPort(name),
                cluster.node(name).resolve("log"));
    }

    /** Starts the server. The stderr of the result contains the server log. */
    public ProgramRun start() throws IOException {
        awaitReaped();
        Path log = folder.resolve("by-hand.log");
        String options = "-p " + port + " -c listen_addresses=127.0.0.1 -k " + folder;
        ProgramRun run = pgCtl("start", "-t", SECONDS, "-l", log.toString(), "-o", options);
        return new ProgramRun(run.exitCode(), run.stdout() + run.stderr(), Files.readString(log));
    }

    public ProgramRun promote() {
        return pgCtl("promote", "-t", SECONDS);
    }

    public ProgramRun stop() {
        return pgCtl("stop", "-m", "fast", "-t", SECONDS);
    }

    /** Waits until the previous postmaster has been reaped. Until then, PostgreSQL considers it alive. */
    private void awaitReaped() throws IOException {
        Path file = data.resolve("postmaster.pid");
        if (!Files.exists(file)) {
            return;
        }
        String pid = Files.readAllLines(file).get(0).strip();
        Awaitility.await("process " + pid + " has been reaped")
                .atMost(DEADLINE)
                .until(() -> !Files.exists(Path.of("/proc", pid)));
    }

    private ProgramRun pgCtl(String action, String... options) {
        List<String> arguments = new ArrayList<>(List.of(action, "-D", data.toString(), "-w"));
        arguments.addAll(List.of(options));
        return run(Map.of(), "pg_ctl", arguments);
    }

    /** Runs a PostgreSQL program as the server user. */
    public ProgramRun run(Map<String, String> environment, String program, List<String> arguments) {
        List<String> command = new ArrayList<>(List.of(programs.resolve(program).toString()));
        command.addAll(arguments);
        return ProgramRun.of(environment, DEADLINE, ServerAccount.command(command));
    }
}
