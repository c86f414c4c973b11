package io.quorate.deploy.harness;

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
public final class ClusterTemplate {
    /** Lets a crash of PostgreSQL cause a failover although the previous test or round has just caused one. */
    public static final Map<String, String> REPEATED_FAILOVERS =
            Map.of("QUORATE_PRIMARY_CRASH_MIN_FAILOVER_INTERVAL", "0s");

    private static final Duration COPYING = Duration.ofMinutes(1);
    private static final Map<ClusterShape, ClusterTemplate> KNOWN = new HashMap<>();

    private final ClusterShape shape;
    private final ClusterLocation location;
    private final Path saved;
    private Optional<LocalCluster> last = Optional.empty();

    private ClusterTemplate(ClusterShape shape) throws IOException {
        this.shape = shape;
        this.location = ClusterLocation.reusable(shape.nodes());
        this.saved = location.folder().resolve("bootstrapped");
        Leftovers.add(location.folder());
    }

    static synchronized ClusterTemplate like(ClusterShape shape) throws IOException {
        ClusterTemplate known = KNOWN.get(shape);
        if (known == null) {
            known = new ClusterTemplate(shape);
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
        copy(saved, location.directory());
        for (String name : shape.dataNames()) {
            DataIncarnation.carryOver(location.directory().resolve(name));
        }
        return start();
    }

    private void save() throws IOException {
        LocalCluster original = last.isPresent() && !last.get().isClosed() ? last.get() : start();
        original.awaitHealthy(LocalCluster.STARTUP_TIMEOUT);
        original.succeed("down");
        Path unfinished = saved.resolveSibling("unfinished");
        copy(location.directory(), unfinished);
        Files.move(unfinished, saved);
    }

    private LocalCluster start() throws IOException {
        LocalCluster started = LocalCluster.in(location, shape, REPEATED_FAILOVERS);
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
