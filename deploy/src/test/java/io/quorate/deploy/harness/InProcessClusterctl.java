package io.quorate.deploy.harness;

import io.quorate.client.cli.ClusterctlMain;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;

/**
 * Runs clusterctl queries in this process. Tests poll several times per second, and starting a JVM for each poll would
 * cost more than the cluster itself. {@code ClusterctlIT} tests the packaged program, which also runs every command
 * that changes something.
 */
public final class InProcessClusterctl {
    private static final int MAX_NODES = 9;

    private InProcessClusterctl() {}

    /**
     * Runs a clusterctl query.
     *
     * @param cluster the directory that contains the files of the nodes
     * @param endpoints a comma-separated list of agent endpoints
     */
    public static ProgramRun run(Path cluster, String endpoints, String... arguments) {
        return run(access(cluster), endpoints, arguments);
    }

    public static ProgramRun run(String access, String endpoints, String... arguments) {
        List<String> all = new ArrayList<>(List.of("--endpoints=" + endpoints));
        all.addAll(List.of(arguments));
        StringWriter out = new StringWriter();
        StringWriter err = new StringWriter();
        try (PrintWriter stdout = new PrintWriter(out);
                PrintWriter stderr = new PrintWriter(err)) {
            int exitCode =
                    ClusterctlMain.run(Map.of("CLUSTERCTL_ACCESS", access), stdout, stderr, all.toArray(String[]::new));
            return new ProgramRun(exitCode, out.toString(), err.toString());
        }
    }

    /** Returns the client certificate file of any node that has one, or "none" for a plaintext cluster. */
    static String access(Path cluster) {
        return IntStream.rangeClosed(1, MAX_NODES)
                .mapToObj(number -> cluster.resolve("n" + number + "/state/tls/operator.pem"))
                .filter(Files::exists)
                .findFirst()
                .map(Path::toString)
                .orElse("none");
    }
}
