package io.quorate.deploy.harness;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;

/**
 * Measures the resources that an agent and its helpers use: the guards for Quorate, and etcd for Patroni.
 *
 * @param server the processes of the node's server, which also work for the agent
 */
public record IdleCost(long agent, List<Long> helpers, NodeProcesses server) {
    private static final double KIB_PER_MIB = 1024;
    private static final Duration CLOCK_TICK = Duration.ofMillis(10);

    /** The positions of utime, stime, cutime and cstime after the command name in the stat file of proc(5). */
    private static final List<Integer> TIME_FIELDS = List.of(11, 12, 13, 14);

    public static IdleCost of(LocalCluster cluster, String node) throws IOException {
        long agent = Long.parseLong(
                Files.readString(cluster.node(node).resolve("agent.pid")).strip());
        return new IdleCost(
                agent,
                cluster.guards(node).pids(),
                new NodeProcesses(cluster.node(node).resolve("data")));
    }

    public List<Long> pids() {
        return Stream.concat(Stream.of(agent), helpers.stream()).toList();
    }

    /** Returns the CPU time of the agent, the helpers and the server, including their exited children. */
    public Duration processorTime() throws IOException {
        return processorTimeOf(pids()).plus(serverProcessorTime());
    }

    /** Returns the CPU time of the server. The time of a backend that has exited is part of the postmaster's. */
    private Duration serverProcessorTime() throws IOException {
        while (true) {
            List<Long> processes = server.postgres();
            try {
                return processorTimeOf(processes);
            } catch (IOException e) {
                if (server.postgres().containsAll(processes)) {
                    throw e;
                }
            }
        }
    }

    private static Duration processorTimeOf(List<Long> pids) throws IOException {
        long ticks = 0;
        for (long pid : pids) {
            String stat = Files.readString(Path.of("/proc", Long.toString(pid), "stat"));
            String[] fields = stat.substring(stat.lastIndexOf(')') + 2).split(" ", -1);
            ticks += TIME_FIELDS.stream()
                    .mapToLong(field -> Long.parseLong(fields[field]))
                    .sum();
        }
        return CLOCK_TICK.multipliedBy(ticks);
    }

    /**
     * Returns a memory value of the agent process in MiB.
     *
     * @param field the name of a field of the {@code status} file described in proc(5)
     */
    public double mebibytes(String field) throws IOException {
        return mebibytesOf(agent, field);
    }

    /** Returns the sum of a memory value of the agent and the helpers in MiB. */
    public double totalMebibytes(String field) throws IOException {
        double sum = 0;
        for (long pid : pids()) {
            sum += mebibytesOf(pid, field);
        }
        return sum;
    }

    private static double mebibytesOf(long pid, String field) throws IOException {
        return Files.readAllLines(Path.of("/proc", Long.toString(pid), "status")).stream()
                .filter(line -> line.startsWith(field + ":"))
                .map(line -> Long.parseLong(line.replaceAll("\\D", "")) / KIB_PER_MIB)
                .findFirst()
                .orElseThrow();
    }
}
