package io.quorate.deploy.upgrade;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.MissingNode;
import io.quorate.client.invocation.ExitCode;
import io.quorate.consensus.needs.Needs;
import io.quorate.deploy.harness.ClusterShape;
import io.quorate.deploy.harness.DataIncarnation;
import io.quorate.deploy.harness.Leftovers;
import io.quorate.deploy.harness.LocalCluster;
import io.quorate.deploy.harness.NodeNetwork;
import io.quorate.deploy.harness.ProgramRun;
import io.quorate.deploy.harness.UnpackedPrograms;
import io.quorate.deploy.harness.Waiting;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.atomic.AtomicReference;

/**
 * Runs the current programs on a cluster that a released version created and stopped.
 *
 * <p>The cluster's Raft log contains fixed addresses and the path of its backup repository. Therefore every command runs in a network
 * namespace of the cluster's own, and in a mount namespace in which the unpacked cluster appears at its original path.
 */
final class ReleasedCluster implements AutoCloseable {
    private static final Path ORIGINAL_PATH = Path.of("/var/lib/quorate-released");
    private static final Path POSTGRESQL = Path.of("/usr/lib/postgresql/15/bin");
    private static final String HOST = "host";
    private static final Duration COMMAND = Duration.ofMinutes(4);

    private final String version;
    private final Path folder;
    private final Map<String, String> environment;
    private final boolean ownsMountPoint;
    private final NodeNetwork network;

    private ReleasedCluster(String version, Path folder) throws IOException {
        this.version = version;
        this.folder = folder;
        this.environment = Map.of(
                "PG_CLUSTER_CONF_ROOT", "/nonexistent",
                "HOME", folder.toString(),
                "JAVA_HOME", requireNonNull(System.getProperty("java.home")),
                "QUORATE_LOCAL_ARCHIVE", UnpackedPrograms.ofThisRun().programs().toString(),
                "QUORATE_LOCAL_DIR", ORIGINAL_PATH.toString());
        this.ownsMountPoint = Files.notExists(ORIGINAL_PATH);
        Files.createDirectories(ORIGINAL_PATH);
        this.network = NodeNetwork.of(List.of(HOST));
    }

    /** Unpacks the stopped cluster of this version. Skips the test without root privileges or without PostgreSQL 15. */
    static ReleasedCluster unpack(String version) throws IOException {
        Needs.require(Files.isDirectory(POSTGRESQL), "PostgreSQL 15 in " + POSTGRESQL);

        Path folder = Files.createTempDirectory("quorate").toRealPath();
        Leftovers.add(folder);
        Files.setPosixFilePermissions(folder, PosixFilePermissions.fromString("rwxr-xr-x"));
        String archive = requireNonNull(ReleasedCluster.class.getResource("/released/" + version + ".tar.xz"))
                .getPath();
        ProgramRun tar = ProgramRun.of(Map.of(), COMMAND, List.of("tar", "xJpf", archive, "-C", folder.toString()));
        assertThat(tar.exitCode()).as(tar.output()).isZero();
        for (String node : ClusterShape.ofData(3).names()) {
            DataIncarnation.carryOver(directoryIn(folder).resolve(node));
        }
        return new ReleasedCluster(version, folder);
    }

    private static Path directoryIn(Path folder) {
        return folder.resolve("quorate-released");
    }

    /** Returns the names of one kind that the version of this cluster has released. */
    List<String> releasedNames(ReleasedInterface.Kind kind) {
        return ReleasedInterface.names(version, kind);
    }

    /** Runs a script of {@code deploy/local}. */
    ProgramRun run(String script, String... arguments) {
        List<String> command =
                new ArrayList<>(List.of(LocalCluster.SCRIPTS.resolve(script).toString()));
        command.addAll(List.of(arguments));
        return runOnHost(command);
    }

    /** Runs a script of {@code deploy/local}, requires that it succeeds, and returns its standard output. */
    String succeed(String script, String... arguments) {
        ProgramRun run = run(script, arguments);
        assertThat(run.exitCode())
                .as(() -> script + " " + List.of(arguments) + ": " + run.output() + describe())
                .isZero();
        return run.stdout();
    }

    /** Runs {@code clusterctl} with JSON output. Repeats it while there is no quorum, as during a change of Raft leader. */
    JsonNode json(String... command) {
        List<String> arguments = new ArrayList<>(List.of("-o", "json"));
        arguments.addAll(List.of(command));
        AtomicReference<JsonNode> result = new AtomicReference<>(MissingNode.getInstance());
        awaitThat("a majority answers " + arguments, () -> {
            ProgramRun run = run("clusterctl", arguments.toArray(String[]::new));
            result.set(run.json());
            return run.exitCode() != ExitCode.NO_QUORUM.number();
        });
        return requireNonNull(result.get());
    }

    /** Runs a program in the cluster's namespaces. {@code ip netns exec} creates a mount namespace for each call. */
    ProgramRun runOnHost(List<String> command) {
        List<String> mounted = new ArrayList<>(List.of(
                "sh",
                "-c",
                "mount --bind \"$1\" \"$2\" && shift 2 && exec \"$@\"",
                "sh",
                directoryIn(folder).toString(),
                ORIGINAL_PATH.toString()));
        mounted.addAll(command);
        return ProgramRun.of(environment, COMMAND, network.on(HOST, mounted));
    }

    void awaitThat(String what, Callable<Boolean> condition) {
        Waiting.until(what, Duration.ofMinutes(2), condition, this::describe);
    }

    private String describe() {
        return run("clusterctl", "events").output()
                + run("clusterctl", "status").output();
    }

    @Override
    public void close() throws IOException {
        ProgramRun down;
        try {
            down = run("down");
        } finally {
            network.close();
            LocalCluster.remove(folder);
            if (ownsMountPoint) {
                Files.delete(ORIGINAL_PATH);
            }
        }
        assertThat(down.exitCode()).as(down.output()).isZero();
    }
}
