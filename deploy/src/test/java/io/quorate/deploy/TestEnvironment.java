package io.quorate.deploy;

import java.util.Map;

/** Defines the environment of the programs that the tests start. */
public final class TestEnvironment {
    /** Hides the user's local cluster and {@code .psqlrc}, which the scripts would find even with an empty environment. */
    public static final Map<String, String> ISOLATION =
            Map.of("LOCAL_CLUSTER_DEFAULT_DIR", "/dev/null/no-cluster", "PSQLRC", "/dev/null");

    private TestEnvironment() {}
}
