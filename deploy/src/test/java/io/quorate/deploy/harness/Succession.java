package io.quorate.deploy.harness;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;

/**
 * The timing of a change of primary, observed by polling the old primary and the other servers continuously.
 *
 * @param successor the node whose server became writable first, or null if none did
 * @param untilGone the time until no PostgreSQL process of the old primary was left, or null if that was not observed
 *     before the successor became writable
 * @param untilWritable the time until another server responded that it is not in recovery, or null if none did
 */
public record Succession(
        @Nullable String successor,
        @Nullable Duration untilGone,
        @Nullable Duration untilWritable) {
    private static final long PAUSE_NANOS = Duration.ofMillis(10).toNanos();

    /** Polls until a server other than the old primary's is writable. */
    public static Succession watch(LocalCluster cluster, String old, Duration deadline) {
        NodeProcesses processes = cluster.processes(old);
        Map<String, ServerProbe> others = new TreeMap<>();
        cluster.dataNamesExcept(old).forEach(name -> others.put(name, cluster.probe(name)));
        try {
            long start = System.nanoTime();
            Duration gone = null;
            while (System.nanoTime() - start < deadline.toNanos()) {
                // Check the old primary first, so that it is known to have exited before another server's response.
                if (gone == null && processes.postgres().isEmpty()) {
                    gone = Duration.ofNanos(System.nanoTime() - start);
                }
                for (Map.Entry<String, ServerProbe> other : others.entrySet()) {
                    if (other.getValue().isWritable()) {
                        return new Succession(other.getKey(), gone, Duration.ofNanos(System.nanoTime() - start));
                    }
                }
                LockSupport.parkNanos(PAUSE_NANOS);
            }
            return new Succession(null, gone, null);
        } finally {
            others.values().forEach(ServerProbe::close);
        }
    }

    public void assertOneAfterTheOther() {
        assertThat(untilWritable).as("another server is writable").isNotNull();
        assertThat(untilGone).as("PostgreSQL on the old primary exited first").isNotNull();
    }

    public String successorName() {
        return requireNonNull(successor, "no other server became writable");
    }

    public String text() {
        return "gone after " + milliseconds(untilGone) + ", another writable after " + milliseconds(untilWritable);
    }

    private static String milliseconds(@Nullable Duration duration) {
        return duration == null ? "?" : duration.toMillis() + " ms";
    }
}
