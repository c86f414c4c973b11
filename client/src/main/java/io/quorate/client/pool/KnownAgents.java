package io.quorate.client.pool;

import io.quorate.client.Endpoint;
import io.quorate.common.host.FailureText;
import io.quorate.proto.v1.PrimaryNews;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Stores the addresses of the cluster's agents, so that a restarted controller finds the cluster even after all the
 * configured agents were replaced. The first line of the file lists the configured agents. If they change, the file is
 * ignored, because they may belong to another cluster.
 */
final class KnownAgents {
    private final Path file;
    private final List<Endpoint> configured;
    private final Consumer<String> log;
    private volatile List<Endpoint> learned = List.of();

    KnownAgents(Path file, List<Endpoint> configured, Consumer<String> log) {
        this.file = file;
        this.configured = configured;
        this.log = log;
        try {
            List<String> lines = PoolFiles.read(file).lines().toList();
            if (lines.size() == 2 && Endpoint.parseList(lines.get(0)).equals(configured)) {
                learned = Endpoint.parseList(lines.get(1));
            }
        } catch (IOException | IllegalArgumentException e) {
            log.accept("ignored the stored addresses of the agents in " + file + ": " + FailureText.of(e));
        }
    }

    static Path beside(Path databases) {
        return Path.of(databases + ".agents");
    }

    /** Returns the configured and the learned addresses. Any thread may call this. */
    List<Endpoint> all() {
        return Stream.concat(learned.stream(), configured.stream()).distinct().toList();
    }

    /** Takes the addresses from the primary's agent, because another agent may be partitioned and out of date. */
    void update(PrimaryNews news) {
        List<Endpoint> named =
                news.getApiAddressesList().stream().map(Endpoint::parse).toList();
        // A standby cluster has no primary, so any of its agents can report a new member.
        boolean isCurrent = news.getPrimary().getFirstHand() || (news.getFollowing() && !all().containsAll(named));
        if (!isCurrent || named.isEmpty() || named.equals(learned)) {
            return;
        }
        learned = named;
        try {
            PoolFiles.OWN.write(file, text(configured) + "\n" + text(named) + "\n");
        } catch (IOException e) {
            log.accept("could not store the addresses of the agents in " + file + ": " + e);
        }
    }

    static String text(List<Endpoint> endpoints) {
        return endpoints.stream().map(Endpoint::toString).collect(Collectors.joining(","));
    }
}
