package io.quorate.deploy.harness;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;

/** Migrates a cluster from plaintext to TLS as an operator does: creates a CA and restarts each agent twice. */
public final class TlsChangeover {
    private static final Duration AGENT = Duration.ofSeconds(60);

    /**
     * The problem texts that ask for an agent restart. The two differ because the last report of an agent is still
     * shown for a few seconds after it exits.
     */
    public static final String HAS_CA = "a certificate authority is now available: restart the agent";

    public static final String ALL_ACCEPT_TLS = "all of them now accept TLS: restart the agent";

    private final LocalCluster cluster;

    public TlsChangeover(LocalCluster cluster) {
        this.cluster = cluster;
    }

    /**
     * Runs the whole migration.
     *
     * @param nodes the nodes with the primary last. Its agent must be back before its lease expires.
     */
    public void run(List<String> nodes) throws IOException {
        createCertificateAuthority();
        for (String node : nodes) {
            restartAgent(node);
        }
        for (String node : nodes) {
            awaitProblem(node, ALL_ACCEPT_TLS);
            restartAgent(node);
        }
        awaitComplete(nodes);
    }

    public void createCertificateAuthority() {
        Path secrets = cluster.directory.resolve("secrets");
        ProgramRun made = ProgramRun.of(
                Map.of("JAVA_HOME", System.getProperty("java.home", "")),
                AGENT,
                ServerAccount.command(List.of(
                        cluster.directory.resolve("dist/bin/quorate-agent").toString(),
                        "secrets",
                        "--directory",
                        secrets.toString())));
        assertThat(made.stdout()).contains("kept ", "created " + secrets.resolve("authority.key"));
    }

    public void awaitProblem(String node, String text) {
        cluster.awaitThat("the status reports for " + node + ": " + text, AGENT, () -> hasProblem(node, text));
    }

    private boolean hasProblem(String node, String text) {
        return cluster.status().problemsOf(node).stream().anyMatch(problem -> problem.contains(text));
    }

    public void restartAgent(String node) throws IOException {
        AgentLog log = AgentLog.of(cluster.node(node));
        cluster.restartAgent(node);
        awaitBack(node, log);
    }

    /** Kills the agent, which its supervisor then restarts. */
    public void killAgent(String node) {
        AgentLog log = AgentLog.of(cluster.node(node));
        cluster.succeed("crash", node, "agent", "--restart");
        awaitBack(node, log);
    }

    private void awaitBack(String node, AgentLog log) {
        cluster.awaitThat("the agent of " + node + " runs", AGENT, log::isRunning);
        cluster.awaitHealthy(AGENT);
    }

    /** Waits until these nodes accept only TLS connections and no restart is pending. */
    public void awaitComplete(List<String> nodes) {
        for (String node : nodes) {
            Path file = cluster.node(node).resolve("state/speaks-tls");
            cluster.awaitThat(
                    node + " accepts only TLS connections",
                    AGENT,
                    () -> Files.exists(file)
                            && Files.readString(file).equals("done\n")
                            && !hasProblem(node, "restart the agent"));
        }
    }
}
