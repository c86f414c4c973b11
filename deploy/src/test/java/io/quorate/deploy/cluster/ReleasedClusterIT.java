package io.quorate.deploy.cluster;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/**
 * A cluster that agents of commit e4f5f91 have founded and stopped opens with the present ones: what is stored in format 1 is never lost. Its
 * nodes know each other by fixed addresses, so they have a host of their own. Is skipped where root can make none, or without PostgreSQL 15.
 */
class ReleasedClusterIT {
    private static final List<String> NODES = ClusterShape.ofData(3).names();
    private static final String HOST = "host";
    private static final Duration COMMAND = Duration.ofMinutes(4);
    private static final Path PROGRAMS = Path.of("/usr/lib/postgresql/15/bin");
    /** Where it stood when it was stopped. */
    private static final String OLD_PLACE = "/var/lib/quorate-released";

    private NodeNetwork network;
    private Path folder;
    private Path directory;

    @BeforeEach
    void unpack() throws IOException {
        Optional<String> obstacle = Files.isDirectory(PROGRAMS)
                ? NodeNetwork.obstacle()
                : Optional.of("there is no PostgreSQL 15 in " + PROGRAMS);
        // A class that is skipped as a whole is counted nowhere, and its reason shown nowhere.
        obstacle.ifPresent(why -> System.out.println("ReleasedClusterIT is skipped: " + why));
        assumeTrue(obstacle.isEmpty());
        folder = Files.createTempDirectory("quorate").toRealPath();
        Leftovers.add(folder);
        Files.setPosixFilePermissions(folder, PosixFilePermissions.fromString("rwxr-xr-x"));
        Path archive = Path.of(requireNonNull(ReleasedClusterIT.class.getResource("/released/e4f5f91.tar.xz"))
                .getPath());
        succeed(List.of("tar", "xJpf", archive.toString(), "-C", folder.toString()));
        directory = folder.resolve("quorate-released");
        for (String node : NODES) {
            moveHere(directory.resolve(node));
            DataLife.goesOnIn(directory.resolve(node));
        }
        network = NodeNetwork.of(List.of(HOST));
    }

    /** As somebody does who restores it in another place. */
    private void moveHere(Path node) throws IOException {
        try (Stream<Path> files = Files.walk(node.resolve("state"))) {
            List<Path> texts =
                    new ArrayList<>(files.filter(Files::isRegularFile).toList());
            texts.add(node.resolve("quorate-agent.yaml"));
            for (Path text : texts) {
                String before = Files.readString(text);
                if (before.contains(OLD_PLACE)) {
                    Files.writeString(text, before.replace(OLD_PLACE, directory.toString()));
                }
            }
        }
    }

    @AfterEach
    void remove() throws IOException {
        if (network != null) {
            run("down", "--purge");
            network.close();
            LocalCluster.remove(folder);
        }
    }

    private ProgramRun run(String script, String... arguments) {
        List<String> command =
                new ArrayList<>(List.of(LocalCluster.SCRIPTS.resolve(script).toString()));
        command.addAll(List.of(arguments));
        return ProgramRun.of(environment(), COMMAND, network.on(HOST, command));
    }

    private Map<String, String> environment() {
        try {
            return Map.of(
                    "HOME", folder.toString(),
                    "JAVA_HOME", requireNonNull(System.getProperty("java.home")),
                    "QUORATE_LOCAL_ARCHIVE",
                            UnpackedPrograms.ofThisRun().programs().toString(),
                    "QUORATE_LOCAL_DIR", directory.toString());
        } catch (IOException e) {
            throw new AssertionError("the programs cannot be unpacked", e);
        }
    }

    private static ProgramRun succeed(List<String> command) {
        ProgramRun run = ProgramRun.of(Map.of(), COMMAND, command);
        assertThat(run.exitCode()).as(command + ": " + run.output()).isZero();
        return run;
    }

    private JsonNode json(String... command) {
        List<String> arguments = new ArrayList<>(List.of("-o", "json"));
        arguments.addAll(List.of(command));
        return run("clusterctl", arguments.toArray(String[]::new)).json();
    }

    @Test
    void what_agents_of_format_1_have_stored_opens_whole() {
        ProgramRun up = run("up");
        assertThat(up.exitCode()).as(up.output()).isZero();

        ProgramRun rows = run("psql", "-Atc", "SELECT count(*) FROM keep");
        assertThat(rows.stdout()).as(rows.output()).isEqualTo("5000\n");
        assertThat(json("history").findValuesAsText("epoch")).startsWith("1", "2");
        JsonNode settings = json("settings", "show");
        assertThat(settings.path("version").asInt()).as(settings.toString()).isEqualTo(1);
        assertThat(settings.path("slots")).as(settings.toString()).hasSize(1);
        assertThat(run("clusterctl", "member", "list").stdout()).containsPattern("n3 .* 70\\b");
        Waiting.until(
                "the cluster uses the latest format",
                Duration.ofSeconds(60),
                () -> run("clusterctl", "events").stdout().contains("format 6 of the log"),
                () -> run("clusterctl", "events").output()
                        + run("clusterctl", "status").output());
    }
}
