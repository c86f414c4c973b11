package io.quorate.deploy.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * A cluster that is founded once, and whose files are kept as soon as a class wants a copy for itself: a copy starts within seconds. The
 * original and all copies live in the same place and have the same addresses. Two at a time would be one cluster twice: the next one ends the
 * one before.
 */
final class FoundedCluster {
    /** Lets a crash of PostgreSQL cause a failover although the previous test or round has just caused one. */
    static final Map<String, String> REPEATED_FAILOVERS = Map.of("QUORATE_PRIMARY_CRASH_MIN_FAILOVER_INTERVAL", "0s");

    private static final Duration COPYING = Duration.ofMinutes(1);
    private static final Map<ClusterShape, FoundedCluster> KNOWN = new HashMap<>();

    private final ClusterShape shape;
    private final ClusterPlace place;
    private final Path saved;
    private Optional<LocalCluster> last = Optional.empty();

    private FoundedCluster(ClusterShape shape) throws IOException {
        this.shape = shape;
        this.place = ClusterPlace.ofMany(shape.nodes());
        this.saved = place.folder().resolve("founded");
        Leftovers.add(place.folder());
    }

    static synchronized FoundedCluster like(ClusterShape shape) throws IOException {
        FoundedCluster known = KNOWN.get(shape);
        if (known == null) {
            known = new FoundedCluster(shape);
            KNOWN.put(shape, known);
        }
        return known;
    }

    /** One that every class leaves whole to the next one. */
    LocalCluster shared() throws IOException {
        return Files.exists(saved) ? copy() : start();
    }

    /** One that may be damaged for good. */
    LocalCluster copy() throws IOException {
        if (!Files.exists(saved)) {
            save();
        }
        if (last.isPresent()) {
            last.get().close();
        }
        copy(saved, place.directory());
        for (String name : shape.dataNames()) {
            DataLife.goesOnIn(place.directory().resolve(name));
        }
        return start();
    }

    private void save() throws IOException {
        LocalCluster original = last.isPresent() && !last.get().hasEnded() ? last.get() : start();
        original.awaitWhole(LocalCluster.STANDS);
        original.succeed("down");
        Path unfinished = saved.resolveSibling("unfinished");
        copy(place.directory(), unfinished);
        Files.move(unfinished, saved);
    }

    private LocalCluster start() throws IOException {
        LocalCluster started = LocalCluster.in(place, shape, REPEATED_FAILOVERS);
        last = Optional.of(started);
        return started;
    }

    /** The place may hold what a test has left there: a purge removes what the cluster has made, and nothing else. */
    private static void copy(Path from, Path to) {
        ProgramRun run = ProgramRun.of(
                Map.of(),
                COPYING,
                List.of("cp", "-a", "--reflink=auto", "--no-target-directory", from.toString(), to.toString()));
        assertThat(run.exitCode()).as(run.output()).isZero();
    }
}
