package io.quorate.client.pool;

import io.quorate.client.Endpoint;
import io.quorate.client.pool.ClusterFiles.Choice;
import io.quorate.proto.v1.WritableNode;
import java.io.IOException;
import java.nio.file.Files;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Consumer;

/**
 * Decides which cluster a pool uses. The cluster changes only after a proven site switchover or on an operator's request,
 * because any other primary may be a rehearsal or a lost site that has returned. Not thread-safe.
 */
final class ClusterChoice {
    private final Map<String, LatestPrimary> clusters;
    private final DatabasesFile databases;
    private final ClusterFiles files;
    private final Consumer<String> log;
    /** False for a pool that has never had a second cluster, and therefore needs no file. */
    private final boolean hasChoice;

    private Optional<Choice> stored;
    private String lastWarning = "";

    ClusterChoice(Map<String, LatestPrimary> clusters, DatabasesFile databases, Consumer<String> log)
            throws IOException {
        this.clusters = new TreeMap<>(clusters);
        this.databases = databases;
        this.files = new ClusterFiles(databases.path());
        this.log = log;
        this.hasChoice = clusters.size() > 1 || Files.exists(files.choice());
        this.stored = files.readChoice().filter(choice -> clusters.containsKey(choice.cluster()));
    }

    /**
     * Returns the cluster to use, or empty if the pool must stay as it is. A change is stored before it is returned.
     *
     * @param isReached whether the pool reaches the primary of the cluster that the previous call returned
     */
    Optional<LatestPrimary> step(boolean isReached) {
        String warning;
        try {
            if (hasChoice) {
                choose(isReached);
            }
            warning = current()
                    .map(cluster -> cluster.isFollowing()
                            ? "the pool's cluster is a standby cluster, which accepts no writes"
                            : "")
                    .orElse("no known cluster is chosen in " + files.choice()
                            + ": unless the pool already points to a primary, run 'clusterctl pgbouncer use'");
        } catch (IOException e) {
            warning = "could not update the choice of the cluster: " + e;
        }
        if (!warning.isEmpty() && !warning.equals(lastWarning)) {
            log.accept(warning);
        }
        lastWarning = warning;
        return current();
    }

    private Optional<LatestPrimary> current() {
        return hasChoice
                ? stored.map(choice -> clusters.get(choice.cluster()))
                : clusters.values().stream().findFirst();
    }

    private void choose(boolean isReached) throws IOException {
        Optional<String> requested = files.readRequest();
        if (isReached && requested.isPresent() && requested.equals(stored.map(Choice::cluster))) {
            Files.deleteIfExists(files.request());
        }
        List<String> names = List.copyOf(clusters.keySet());
        for (Map.Entry<String, LatestPrimary> cluster : clusters.entrySet()) {
            Optional<WritableNode> primary = cluster.getValue().confirmed();
            if (primary.isEmpty()) {
                continue;
            }
            Choice next = new Choice(cluster.getKey(), primary.get().getEpoch(), names);
            if (current().equals(Optional.of(cluster.getValue()))) {
                store(next);
            } else if (requested.equals(Optional.of(next.cluster()))) {
                change(next, "an operator has chosen it");
            } else if (stored.isEmpty()) {
                if (databases.pointsAt(Endpoint.parse(primary.get().getPostgresAddress()))) {
                    change(next, "it already points to that primary");
                }
            } else if (current()
                    .orElseThrow()
                    .hasHandedOverTo(cluster.getValue(), stored.get().epoch())) {
                change(
                        next,
                        "its promotion has verified the demotion of "
                                + stored.get().cluster());
            }
        }
    }

    private void change(Choice next, String reason) throws IOException {
        store(next);
        log.accept("the pool uses cluster " + next.cluster() + ", because " + reason);
    }

    private void store(Choice next) throws IOException {
        if (!stored.equals(Optional.of(next))) {
            files.write(next, PoolFiles.OWN);
            stored = Optional.of(next);
        }
    }
}
