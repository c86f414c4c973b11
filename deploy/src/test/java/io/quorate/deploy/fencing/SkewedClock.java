package io.quorate.deploy.fencing;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.deploy.harness.LocalCluster;
import io.quorate.deploy.harness.ProgramRun;
import java.time.Duration;
import java.util.List;
import java.util.Map;

/**
 * Shifts the wall clock of all programs of a node with libfaketime, which {@code deploy/local/verify --all} installs.
 * Monotonic clocks are not affected.
 *
 * @param error the offset in the format of faketime(1), such as {@code -365d}
 */
record SkewedClock(String error) {
    private static final Duration DEADLINE = Duration.ofMinutes(2);

    /**
     * Starts a node as {@code start} does, but with a different environment. The dynamic loader expands $LIB (see
     * ld.so(8)).
     */
    private static final String START = """
            cd "$1" && . ./lib.sh && . ./cluster.sh && . ./processes.sh
            take_directory anywhere
            use_cluster
            agent_environment() {
                printf '%s\\0' 'LD_PRELOAD=/usr/$LIB/faketime/libfaketimeMT.so.1' FAKETIME="$error" \\
                    FAKETIME_DONT_FAKE_MONOTONIC=1 FAKETIME_FORCE_MONOTONIC_FIX=0 FAKETIME_DISABLE_SHM=1 NO_FAKE_STAT=1
            }
            error=$3
            launch_node "$2"
            await_agent "$2"
            """;

    /** Starts a stopped node, which keeps this clock until it stops again. */
    void start(LocalCluster cluster, String node) {
        ProgramRun run = ProgramRun.of(
                Map.of("QUORATE_LOCAL_DIR", cluster.directory.toString(), "HOME", "/nonexistent"),
                DEADLINE,
                List.of(
                        "bash",
                        "-euo",
                        "pipefail",
                        "-c",
                        START,
                        "start",
                        LocalCluster.SCRIPTS.toString(),
                        node,
                        error));
        assertThat(run.exitCode()).as(run.output()).isZero();
    }
}
