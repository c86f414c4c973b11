package io.quorate.deploy.degradation;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.deploy.harness.LocalCluster;
import io.quorate.deploy.harness.ProgramRun;
import io.quorate.deploy.harness.ServerAccount;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;

/** Measures the heap of one running agent process from its garbage collection log, without changing its options. */
record AgentHeap(String pid, Path log) {
    private static final Pattern COLLECTION = Pattern.compile("([0-9]+)M->([0-9]+)M\\(");

    /** Turns on the garbage collection log of the node's agent. */
    static AgentHeap watch(LocalCluster cluster, String node) throws IOException {
        String pid = Files.readString(cluster.node(node).resolve("agent.pid")).strip();
        AgentHeap heap = new AgentHeap(pid, cluster.node(node).resolve("log/gc-" + pid + ".log"));
        heap.jcmd("VM.log", "output=" + heap.log(), "what=gc");
        return heap;
    }

    /** Runs a full collection and returns the megabytes that remain. Fails if the process has exited. */
    int liveMegabytes() throws IOException {
        jcmd("GC.run");
        List<Integer> after = sizes(2);
        return after.getLast();
    }

    /** Returns the largest heap use before any collection, which includes garbage. */
    int peakMegabytes() throws IOException {
        return sizes(1).stream().max(Integer::compare).orElseThrow();
    }

    private List<Integer> sizes(int group) throws IOException {
        return COLLECTION
                .matcher(Files.readString(log))
                .results()
                .map(collection -> Integer.parseInt(collection.group(group)))
                .toList();
    }

    private void jcmd(String... command) {
        String jcmd = Path.of(System.getProperty("java.home"), "bin", "jcmd").toString();
        ProgramRun run = ProgramRun.of(
                Map.of(), Duration.ofMinutes(1), ServerAccount.command(List.of(jcmd, pid, String.join(" ", command))));
        assertThat(run.exitCode()).as(run.output()).isZero();
    }
}
