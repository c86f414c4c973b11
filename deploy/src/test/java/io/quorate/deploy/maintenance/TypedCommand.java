package io.quorate.deploy.maintenance;

import io.quorate.deploy.harness.NetworkedCluster;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/** A clusterctl command that runs in the background, and whose output is read as it appears. */
final class TypedCommand {
    private final Process process;
    private final CompletableFuture<Result> result;

    /**
     * The result of a command that has exited.
     *
     * @param longestSilence the longest time in which the command printed no line
     */
    record Result(String line, int exitCode, String output, Duration longestSilence) {}

    TypedCommand(NetworkedCluster cluster, String node, String line) throws IOException {
        process = cluster.beginClusterctl(node, List.of(line.split(" ", -1)));
        result = CompletableFuture.supplyAsync(() -> read(line), task -> new Thread(task, "clusterctl").start());
    }

    private Result read(String line) {
        StringBuilder output = new StringBuilder();
        long last = System.nanoTime();
        long longest = 0;
        try (BufferedReader reader = process.inputReader(StandardCharsets.UTF_8)) {
            for (String next = ""; next != null; ) {
                next = reader.readLine();
                long now = System.nanoTime();
                longest = Math.max(longest, now - last);
                last = now;
                output.append(next == null ? "" : "    " + next + "\n");
            }
        } catch (IOException e) {
            throw new UncheckedIOException("could not read the output of " + line, e);
        }
        return new Result(line, process.onExit().join().exitValue(), output.toString(), Duration.ofNanos(longest));
    }

    /** Sends SIGTERM, because a test that runs in the background passes on an ignored SIGINT to its children. */
    void interrupt() {
        if (!process.isAlive()) {
            return;
        }
        Stream.concat(process.descendants(), Stream.of(process.toHandle()))
                .toList()
                .forEach(ProcessHandle::destroy);
    }

    /** Returns the result. If the command does not exit within the given time, interrupts it first. */
    Result finish(Duration patience) {
        CompletableFuture.delayedExecutor(patience.toMillis(), TimeUnit.MILLISECONDS)
                .execute(this::interrupt);
        return result.orTimeout(patience.plusMinutes(1).toMillis(), TimeUnit.MILLISECONDS)
                .join();
    }
}
