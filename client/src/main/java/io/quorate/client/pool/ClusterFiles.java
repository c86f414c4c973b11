package io.quorate.client.pool;

import io.quorate.client.AccessFile;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** The files beside the databases file with which a pool covers two clusters. */
record ClusterFiles(Path databases) {
    /** How long 'pgbouncer use' waits. An older request is ignored, because the next primary there may be a rehearsal. */
    static final Duration REQUEST_TIMEOUT = Duration.ofSeconds(15);

    private static final Pattern CHOICE = Pattern.compile("cluster: (\\S+)\nepoch: (\\d{1,18})\nclusters: (.+)\n");

    /**
     * The cluster that the pool uses.
     *
     * @param epoch the epoch of that cluster's last known primary
     * @param clusters the names from which an operator can choose
     */
    record Choice(String cluster, long epoch, List<String> clusters) {}

    /** Returns the name of the first cluster, which only a certificate shows. */
    static String nameOfFirst(Optional<AccessFile> access) {
        return access.map(AccessFile::cluster).orElse("default");
    }

    Path otherCertificate() {
        return Path.of(databases + ".other.pem");
    }

    Path otherAgents() {
        return Path.of(databases + ".other.agents");
    }

    Path choice() {
        return Path.of(databases + ".cluster");
    }

    /** Returns the file in which an operator requests a cluster. The controller deletes it when the pool has moved. */
    Path request() {
        return Path.of(databases + ".use");
    }

    Optional<AccessFile> readOther() throws IOException {
        return PoolFiles.read(otherCertificate()).isEmpty()
                ? Optional.empty()
                : Optional.of(AccessFile.read(otherCertificate()));
    }

    /** Returns the stored choice, or empty if the file is missing or damaged. */
    Optional<Choice> readChoice() throws IOException {
        return Optional.of(CHOICE.matcher(PoolFiles.read(choice())))
                .filter(Matcher::matches)
                .map(text -> new Choice(
                        text.group(1),
                        Long.parseLong(text.group(2)),
                        List.of(text.group(3).split(" ", -1))));
    }

    /** Stores the choice durably, so that a power failure cannot return the pool to a lost site. */
    void write(Choice chosen, PoolFiles files) throws IOException {
        files.write(
                choice(),
                "cluster: " + chosen.cluster() + "\nepoch: " + chosen.epoch() + "\nclusters: "
                        + String.join(" ", chosen.clusters()) + "\n");
        try (FileChannel directory = FileChannel.open(choice().toAbsolutePath().resolveSibling("."))) {
            directory.force(true);
        }
    }

    Optional<String> readRequest() throws IOException {
        return Files.exists(request())
                        && Duration.between(Files.getLastModifiedTime(request()).toInstant(), Instant.now())
                                        .abs()
                                        .compareTo(REQUEST_TIMEOUT)
                                < 0
                ? Optional.of(PoolFiles.read(request()))
                : Optional.empty();
    }
}
