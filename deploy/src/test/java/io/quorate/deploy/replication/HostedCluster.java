package io.quorate.deploy.replication;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.deploy.harness.ClusterStatus;
import io.quorate.deploy.harness.FreshHosts;
import io.quorate.deploy.harness.InProcessClusterctl;
import io.quorate.deploy.harness.Incident;
import io.quorate.deploy.harness.LocalCluster;
import io.quorate.deploy.harness.ObservedCluster;
import io.quorate.deploy.harness.ProgramRun;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/** One of several clusters on fresh hosts. The nodes of each cluster are called n1, n2 and so on, so that their names collide. */
record HostedCluster(FreshHosts machines, String name, List<String> hosts) implements ObservedCluster {
    String host(String node) {
        return hosts.get(Integer.parseInt(node.substring(1)) - 1);
    }

    List<String> nodes() {
        return IntStream.rangeClosed(1, hosts.size())
                .mapToObj(number -> "n" + number)
                .toList();
    }

    String addresses() {
        return hosts.stream().map(machines::address).collect(Collectors.joining(","));
    }

    Path state(String node) {
        return machines.data(host(node)).resolveSibling("state");
    }

    String password(String role) throws IOException {
        return Files.readString(state("n1").resolveSibling("etc/secrets/" + role + ".password"))
                .strip();
    }

    ProgramRun init(String options) {
        return machines.type(
                host("n1"),
                "quorate-agent init " + name
                        + nodes().stream()
                                .map(node -> " " + node + "=" + machines.address(host(node)))
                                .collect(Collectors.joining())
                        + " " + options);
    }

    void create(String options) {
        ProgramRun init = init(options);
        assertThat(init.exitCode()).as(init.output()).isZero();
        machines.startService(hosts.get(0));
        for (int i = 1; i < hosts.size(); i++) {
            assertThat(machines.type(hosts.get(i), FreshHosts.joinCommands(init).get(i - 1))
                            .checkedOutput())
                    .isNotEmpty();
            machines.startService(hosts.get(i));
        }
    }

    /** Runs clusterctl in this process. The arguments are separated by spaces. */
    ProgramRun run(String arguments) {
        return InProcessClusterctl.run(
                state("n1").resolve("tls/operator.pem").toString(),
                hosts.stream().map(host -> machines.address(host, 7401)).collect(Collectors.joining(",")),
                arguments.split(" "));
    }

    String succeed(String arguments) {
        ProgramRun run = run(arguments);
        assertThat(run.exitCode())
                .as(() -> arguments + ": " + run.output() + describe())
                .isZero();
        return run.output();
    }

    @Override
    public ClusterStatus status() {
        ProgramRun run = run("-o json status");
        return run.stdout().isBlank() ? ClusterStatus.NONE : new ClusterStatus(run.json());
    }

    void await(String what, Predicate<ClusterStatus> condition) {
        await(name + " " + what, Incident.STREAMS, condition);
    }

    void awaitPrimary() {
        awaitHealthy(hosts.size() - 1, Incident.STREAMS);
    }

    void awaitFollowing() {
        await(
                "follows its source",
                status -> nodes().stream().allMatch(node -> status.state(node).equals("streaming"))
                        && status.primary().isEmpty()
                        && !status.hasProblem("source_unavailable", ""));
    }

    /** Returns how many lines of the node's agent log contain the text. */
    long logged(String node, String text) throws IOException {
        return Files.readAllLines(machines.log(host(node))).stream()
                .filter(line -> line.contains(text))
                .count();
    }

    @Override
    public String describe() {
        return run("status").output()
                + hosts.stream()
                        .map(host -> LocalCluster.end(machines.log(host)))
                        .collect(Collectors.joining());
    }
}
