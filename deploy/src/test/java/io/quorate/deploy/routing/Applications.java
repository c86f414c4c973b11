package io.quorate.deploy.routing;

import static java.util.Objects.requireNonNull;

import io.quorate.consensus.needs.Needs;
import io.quorate.deploy.harness.ExternalProgram;
import io.quorate.deploy.harness.Leftovers;
import io.quorate.deploy.harness.LocalCluster;
import io.quorate.deploy.harness.ProgramRun;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * Runs clients that insert five rows a second in a plain retry loop, with real drivers and their default settings.
 * There is one program for each language. Its arguments have the form {@code DRIVER/ROUTE=URL}, and for each attempt it
 * prints the name of the client, the number of the row, the time in milliseconds, and "ok" or the error.
 */
final class Applications implements AutoCloseable {
    private static final Path SOURCES = LocalCluster.SCRIPTS.resolveSibling("src/test/resources/applications");
    private static final Pattern ATTEMPT = Pattern.compile("(?m)^(\\S+/\\S+) (\\d+) (\\d+) (.*)\n");

    private final Path debian = ExternalProgram.fromDebian13("drivers");
    private final Path folder = Files.createTempDirectory("applications");
    private final List<ExternalProgram> programs = new ArrayList<>();
    private final Runnable onExit = this::stop;

    record Attempt(String client, int row, long atMs, String result) {
        boolean isOk() {
            return result.equals("ok");
        }
    }

    Applications() throws IOException {
        Leftovers.add(folder);
        Leftovers.add(onExit);
        Map<String, String> go = Map.of(
                "GO111MODULE",
                "off",
                "CGO_ENABLED",
                "0",
                "GOPATH",
                debian + "/root/usr/share/gocode",
                "GOCACHE",
                debian + "/go-cache");
        ProgramRun.of(
                        go,
                        Duration.ofMinutes(10),
                        List.of(debian + "/root/usr/bin/go", "build", "-o", folder + "/pgx", SOURCES + "/write.go"))
                .checkedOutput();
    }

    /** Starts the clients, which are given by name and URL, and discards the attempts of the previous ones. */
    void start(Map<String, String> clients, String password) throws IOException {
        stop();
        programs.clear();
        Map<List<String>, List<String>> commands = new HashMap<>();
        for (Map.Entry<String, String> client : clients.entrySet()) {
            commands.computeIfAbsent(program(client.getKey()), start -> new ArrayList<>(start))
                    .add(client.getKey() + "=" + client.getValue());
        }
        for (List<String> command : commands.values()) {
            programs.add(ExternalProgram.start(
                    command,
                    Map.of("PGPASSWORD", password, "NODE_PATH", debian + "/root/usr/share/nodejs"),
                    Files.createTempDirectory(folder, "program")));
        }
    }

    private List<String> program(String client) throws IOException {
        return switch (client.substring(0, client.indexOf('/'))) {
            case "jdbc" ->
                List.of(
                        System.getProperty("java.home") + "/bin/java",
                        "-XX:TieredStopAtLevel=1",
                        "-XX:+UseSerialGC",
                        "-cp",
                        requireNonNull(System.getProperty("java.class.path")),
                        HikariApplicationMain.class.getName());
            case "node-postgres" -> List.of(Needs.node().toString(), SOURCES + "/write.js");
            case "pgx" -> List.of(folder + "/pgx");
            default -> List.of(debian + "/bin/python3", SOURCES + "/write.py");
        };
    }

    /** Returns the attempts of all clients in the order of their ends. */
    List<Attempt> attempts() {
        return programs.stream()
                .flatMap(program -> ATTEMPT.matcher(program.describe()).results())
                .map(line -> new Attempt(
                        line.group(1), Integer.parseInt(line.group(2)), Long.parseLong(line.group(3)), line.group(4)))
                .sorted(Comparator.comparingLong(Attempt::atMs))
                .toList();
    }

    /** Returns the clients that have inserted a row since the given time. */
    Set<String> writersSince(long atMs) {
        return attempts().stream()
                .filter(attempt -> attempt.isOk() && attempt.atMs() > atMs)
                .map(Attempt::client)
                .collect(Collectors.toSet());
    }

    /** Returns the distinct errors, for a failure message. */
    String describe() {
        return programs.stream()
                .flatMap(program -> program.describe().lines())
                .filter(line -> !line.endsWith(" ok") && !line.startsWith("\t"))
                .map(line -> line.replaceFirst(" \\d+ \\d+ ", " "))
                .distinct()
                .collect(Collectors.joining("\n", "", "\n"));
    }

    void stop() {
        programs.forEach(ExternalProgram::close);
    }

    @Override
    public void close() {
        stop();
        Leftovers.unregister(onExit);
    }
}
