package io.quorate.deploy.harness;

import java.time.Duration;
import java.util.concurrent.Callable;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;

/** A cluster whose status a test can poll. All harnesses wait with these methods. */
public interface ObservedCluster {
    /** Returns the current status, which is empty if no agent responds. */
    ClusterStatus status();

    /** Returns the status and the last lines of every log, for a failure message. */
    String describe();

    /** Waits until the condition holds. On timeout, the failure message describes the cluster. */
    default void awaitThat(String what, Duration deadline, Callable<Boolean> condition) {
        Waiting.until(what, deadline, condition, this::describe);
    }

    /** Waits until the status satisfies the condition, and returns that status. */
    default ClusterStatus await(String what, Duration deadline, Predicate<ClusterStatus> condition) {
        ClusterStatus[] last = {ClusterStatus.NONE};
        awaitThat(what, deadline, () -> {
            last[0] = status();
            return condition.test(last[0]);
        });
        return last[0];
    }

    /** Waits until the status {@link ClusterStatus#isHealthy is healthy} with this number of standbys, and returns it. */
    default ClusterStatus awaitHealthy(int standbys, Duration deadline) {
        return await("one primary and " + standbys + " streaming standbys", deadline, now -> now.isHealthy(standbys));
    }

    /**
     * Leaves the decision to the exit code of {@code clusterctl wait}, which also knows how many synchronous standbys a
     * standby cluster or a cluster with sites needs. The command is repeated, because the agents may not run yet.
     *
     * @param clusterctl runs clusterctl with the given arguments, which are separated by spaces
     */
    static void awaitHealthy(Function<String, ProgramRun> clusterctl, Duration deadline, Supplier<String> description) {
        String[] output = {""};
        Waiting.until(
                "the cluster is healthy",
                deadline,
                () -> {
                    ProgramRun run = clusterctl.apply("wait --for healthy --timeout 20s");
                    output[0] = run.output();
                    return run.exitCode() == 0;
                },
                () -> output[0] + description.get());
    }
}
