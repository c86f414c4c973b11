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
 * A cluster that is bootstrapped once. Its files are saved as soon as a test class needs its own copy, and a copy
 * starts within seconds.
 *
 * <p>The original and all copies use the same path and addresses, so only one can run at a time. Starting a copy stops
 * the previous one.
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

    /** Returns a shared cluster, which every test class must leave healthy for the next. */
    LocalCluster shared() throws IOException {
        return Files.exists(saved) ? copy() : start();
    }

    /** Returns a copy that the test may damage permanently. */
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

    /**
     * Copies a directory. The target may contain files left by a test, because a purge removes only what the cluster
     * created.
     */
    private static void copy(Path from, Path to) {
        ProgramRun run = ProgramRun.of(
                Map.of(),
                COPYING,
                List.of("cp", "-a", "--reflink=auto", "--no-target-directory", from.toString(), to.toString()));
        assertThat(run.exitCode()).as(run.output()).isZero();
    }
}
