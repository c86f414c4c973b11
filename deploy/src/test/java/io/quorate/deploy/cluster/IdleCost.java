package io.quorate.deploy.cluster;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;

/** Measures the resources that an agent and its guards use on their host. */
record IdleCost(long agent, List<Long> guards) {
    private static final double KIB_PER_MIB = 1024;

    static IdleCost of(LocalCluster cluster, String node) throws IOException {
        long agent = Long.parseLong(
                Files.readString(cluster.node(node).resolve("agent.pid")).strip());
        return new IdleCost(agent, cluster.guards(node).pids());
    }

    /** Returns the CPU time that the agent and the guards have used since they started. */
    Duration processorTime() {
        return Stream.concat(Stream.of(agent), guards.stream())
                .map(pid -> ProcessHandle.of(pid)
                        .flatMap(process -> process.info().totalCpuDuration())
                        .orElseThrow(() -> new AssertionError("process " + pid + " has exited")))
                .reduce(Duration.ZERO, Duration::plus);
    }

    /**
     * Returns a memory value of the agent process in MiB.
     *
     * @param field the name of a field of the {@code status} file described in proc(5)
     */
    double mebibytes(String field) throws IOException {
        return Files.readAllLines(Path.of("/proc", Long.toString(agent), "status")).stream()
                .filter(line -> line.startsWith(field + ":"))
                .map(line -> Long.parseLong(line.replaceAll("\\D", "")) / KIB_PER_MIB)
                .findFirst()
                .orElseThrow();
    }
}
