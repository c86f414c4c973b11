package io.quorate.deploy.fencing;

import static java.util.Objects.requireNonNull;

import io.quorate.deploy.harness.Answer;
import io.quorate.deploy.harness.NetworkedCluster;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;

/**
 * An application that runs on a node's host and connects only to the local server, so that a network partition isolates
 * the two together. It is a separate process because a JVM can be in only one network namespace. Its clock is
 * comparable with this JVM's, because on Linux {@link System#nanoTime} counts from system boot.
 */
final class NodeLocalClient implements AutoCloseable {
    static final String ROW = "row";
    static final String WRITABLE = "writable";

    private static final Duration SOCKET_TIMEOUT = Duration.ofSeconds(25);
    private static final Duration EXIT_TIMEOUT = SOCKET_TIMEOUT.plusSeconds(15);
    private static final String TABLE = "lonely";

    private final Path output = Files.createTempFile("lonely-client", ".out");
    private final Process process;

    private NodeLocalClient(NetworkedCluster cluster, String node) throws IOException {
        List<String> command = List.of(
                Path.of(System.getProperty("java.home", ""), "bin", "java").toString(),
                "-Xmx64m",
                "-XX:+UseSerialGC",
                "-XX:TieredStopAtLevel=1",
                "-cp",
                requireNonNull(System.getProperty("java.class.path")),
                NodeLocalClientMain.class.getName(),
                TABLE);
        ProcessBuilder builder = new ProcessBuilder(cluster.network.on(node, command));
        builder.environment().put(NodeLocalClientMain.URL, cluster.jdbcUrlOf(node, SOCKET_TIMEOUT));
        process = builder.redirectOutput(output.toFile())
                .redirectError(ProcessBuilder.Redirect.INHERIT)
                .start();
    }

    /** Starts the client. The caller must wait for its first rows. */
    static NodeLocalClient start(NetworkedCluster cluster, String node) throws IOException {
        return new NodeLocalClient(cluster, node);
    }

    String table() {
        return TABLE;
    }

    /** Returns the acknowledged rows that the client has reported so far. */
    List<Answer> rows() {
        return readOutput(ROW);
    }

    /** Returns the responses in which the server reported that it was writable. */
    List<Answer> writable() {
        return readOutput(WRITABLE);
    }

    /** Stops the client. Afterwards its output is complete. */
    void stop() throws IOException {
        process.getOutputStream().close();
        try {
            if (!process.waitFor(EXIT_TIMEOUT.toSeconds(), TimeUnit.SECONDS) || process.exitValue() != 0) {
                throw new AssertionError("the client did not exit cleanly: " + process);
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new AssertionError("interrupted while waiting for " + process, e);
        }
    }

    /** Parses the client's output. The last line is ignored if it is incomplete. */
    private List<Answer> readOutput(String kind) {
        try {
            String text = Files.readString(output);
            return text.substring(0, text.lastIndexOf('\n') + 1)
                    .lines()
                    .map(line -> List.of(line.split(" ", -1)))
                    .filter(fields -> fields.get(0).equals(kind))
                    .map(words -> new Answer(number(words, 1), number(words, 2), number(words, 3), number(words, 4)))
                    .toList();
        } catch (IOException e) {
            throw new AssertionError("could not read the client's output", e);
        }
    }

    private static long number(List<String> fields, int index) {
        return Long.parseLong(fields.get(index));
    }

    @Override
    public void close() throws IOException {
        process.destroyForcibly();
        Files.delete(output);
    }
}
