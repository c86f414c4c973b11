package io.quorate.consensus.needs;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.quorate.consensus.ports.FreePorts;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/** SeaweedFS as an S3 server with TLS and one bucket, on the loopback interface. It needs the tools seaweedfs and openssl. */
public final class S3Server implements AutoCloseable {
    public static final String KEY = "TESTKEYID";
    public static final String SECRET = "the-secret-of-the-test";

    private static final String LOOPBACK = "127.0.0.1";
    private static final List<String> SERVICES = List.of("master", "volume", "filer", "s3");

    private final Path directory;
    private final List<Integer> ports =
            Stream.generate(FreePorts::next).limit(2L * SERVICES.size()).toList();
    private Optional<Process> process = Optional.empty();

    /** Prepares a server in an empty directory that the PostgreSQL user can read. */
    public S3Server(Path directory) throws IOException {
        this.directory = directory;
        run("openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:prime256v1 -nodes -keyout key.pem -out cert.pem"
                + " -days 2 -subj /CN=localhost -addext subjectAltName=DNS:localhost");
        Files.setPosixFilePermissions(directory.resolve("cert.pem"), PosixFilePermissions.fromString("rw-r--r--"));
        Files.writeString(directory.resolve("s3.json"), """
                {"identities": [{"name": "test", "actions": ["Admin"], "credentials": [{"accessKey": "%s", "secretKey": "%s"}]}]}
                """.formatted(KEY, SECRET));
    }

    /** Returns the lines of pgBackRest's configuration file for this server. */
    public String pgBackRestOptions() {
        return """
                repo1-type=s3
                repo1-path=/demo
                repo1-s3-bucket=backups
                repo1-s3-endpoint=localhost
                repo1-s3-uri-style=path
                repo1-s3-region=test
                repo1-s3-key=%s
                repo1-s3-key-secret=%s
                repo1-storage-port=%d
                repo1-storage-ca-file=%s
                """.formatted(KEY, SECRET, port(), directory.resolve("cert.pem"));
    }

    public int port() {
        return port("s3");
    }

    private int port(String service) {
        return ports.get(2 * SERVICES.indexOf(service));
    }

    private int grpcPort(String service) {
        return ports.get(2 * SERVICES.indexOf(service) + 1);
    }

    /** Starts the server with the objects that it had before, and waits until it can store one. */
    public void start() throws IOException {
        List<String> command = new ArrayList<>(List.of(Needs.seaweedFs().toString(), "server", "-dir=" + directory));
        command.addAll(List.of("-ip=" + LOOPBACK, "-ip.bind=" + LOOPBACK, "-master.telemetry=false"));
        command.addAll(List.of("-master.electionTimeout=1s", "-master.volumeSizeLimitMB=256", "-volume.max=40"));
        command.addAll(List.of("-volume.preStopSeconds=0", "-volume.minFreeSpace=100MiB"));
        command.addAll(List.of("-s3", "-s3.iam=false", "-s3.port.iceberg=0", "-s3.config=s3.json"));
        command.addAll(List.of("-s3.cert.file=cert.pem", "-s3.key.file=key.pem"));
        for (String service : SERVICES) {
            command.add("-" + service + ".port=" + port(service));
            command.add("-" + service + ".port.grpc=" + grpcPort(service));
        }
        ProcessBuilder builder = builder(command);
        builder.environment().clear();
        builder.environment().put("HOME", directory.toString());
        process = Optional.of(builder.start());
        HttpClient client = HttpClient.newHttpClient();
        HttpRequest put = HttpRequest.newBuilder(
                        URI.create("http://" + LOOPBACK + ":" + port("filer") + "/buckets/backups/ready"))
                .timeout(Duration.ofSeconds(20))
                .PUT(HttpRequest.BodyPublishers.ofString("ready"))
                .build();
        await("SeaweedFS in " + directory)
                .atMost(Duration.ofMinutes(2))
                .ignoreExceptionsInstanceOf(IOException.class)
                .until(() -> {
                    new Socket(InetAddress.getLoopbackAddress(), port()).close();
                    return client.send(put, HttpResponse.BodyHandlers.discarding())
                                    .statusCode()
                            == 201;
                });
    }

    /** Makes the server silent. The kernel still accepts its connections. */
    public void freeze() throws IOException {
        run("kill -STOP " + process.orElseThrow().pid());
    }

    public void thaw() throws IOException {
        run("kill -CONT " + process.orElseThrow().pid());
    }

    /** Kills the server, so that its port is closed. */
    public void stop() throws IOException {
        process.ifPresent(running -> running.destroyForcibly().onExit().join());
        process = Optional.empty();
        for (String service : SERVICES) {
            Files.deleteIfExists(Path.of("/tmp/seaweedfs-" + service + "-" + port(service) + ".sock"));
            Files.deleteIfExists(Path.of("/tmp/seaweedfs-" + service + "-grpc-" + grpcPort(service) + ".sock"));
        }
    }

    private void run(String command) throws IOException {
        Process finished =
                builder(List.of("/bin/sh", "-c", command)).start().onExit().join();
        assertThat(finished.exitValue()).as(command).isZero();
    }

    private ProcessBuilder builder(List<String> command) {
        return new ProcessBuilder(command)
                .directory(directory.toFile())
                .redirectErrorStream(true)
                .redirectOutput(ProcessBuilder.Redirect.appendTo(
                        directory.resolve("server.log").toFile()));
    }

    @Override
    public void close() throws IOException {
        stop();
    }
}
