package io.quorate.consensus.needs;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.extension.ConditionEvaluationResult;
import org.junit.jupiter.api.extension.ExecutionCondition;
import org.junit.jupiter.api.extension.ExtensionContext;

/** Checks the needs of tests. Tests use this class instead of assumptions, so that a release run skips nothing. */
public final class Needs implements ExecutionCondition {
    /** {@code deploy/local/verify --all} sets this system property. */
    static final String RELEASE_RUN = "release.run";

    private static final String NAMESPACE_PROBE = "ip netns add quorate-$$ && ip netns del quorate-$$";
    private static final Map<String, Optional<String>> PROBES = new ConcurrentHashMap<>();

    /** Checks a need that {@link Requires} cannot express. */
    public static void require(boolean isMet, String need) {
        if (!isMet) {
            Assumptions.abort(reasonToSkip(need));
        }
    }

    /** Skips the test, even in a release run, if the selected PostgreSQL was built without a feature. */
    public static void requirePostgresFeature(boolean isPresent, String feature) {
        Assumptions.assumeTrue(isPresent, "this PostgreSQL lacks " + feature);
    }

    /** Returns the programs that {@code -Dpostgres.version} selects, or else the newest installed ones. */
    public static Path selectedPostgres() {
        return Path.of(probe("choose_postgresql")
                .orElseThrow(() -> new IllegalStateException(
                        "could not find PostgreSQL: install it, or run deploy/local/verify as root")));
    }

    /** Returns the program of SeaweedFS, for a test that requires the tool {@code seaweedfs}. */
    public static Path seaweedFs() {
        return Path.of(probe("find_seaweedfs").orElseThrow());
    }

    /** Returns the program of Node.js, for a test that requires the tool {@code node}. */
    public static Path node() {
        return Path.of(probe("find_node").orElseThrow());
    }

    @Override
    public ConditionEvaluationResult evaluateExecutionCondition(ExtensionContext context) {
        return context.getElement()
                .map(element -> element.getAnnotation(Requires.class))
                .flatMap(Needs::check)
                .map(ConditionEvaluationResult::disabled)
                .orElse(ConditionEvaluationResult.enabled("all needs are met"));
    }

    /** Returns the reason to skip a test, if there is one. */
    static Optional<String> check(Requires needs) {
        if (needs.minPostgres() > 0 || needs.maxPostgres() < Integer.MAX_VALUE) {
            String banner = probe("\"$(choose_postgresql)/postgres\" --version").orElseThrow();
            int version = Integer.parseInt(banner.replaceFirst("\\D*(\\d+).*", "$1"));
            if (version < needs.minPostgres() || version > needs.maxPostgres()) {
                return Optional.of("PostgreSQL " + version + " lacks the tested feature");
            }
        }
        return unmetNeed(needs).map(Needs::reasonToSkip);
    }

    private static Optional<String> unmetNeed(Requires needs) {
        if ((needs.root() || needs.namespaces()) && !"root".equals(System.getProperty("user.name"))) {
            return Optional.of("root");
        }
        if (needs.namespaces() && probe(NAMESPACE_PROBE).isEmpty()) {
            return Optional.of("network namespaces");
        }
        return Stream.of(needs.tools())
                .filter(tool ->
                        probe("may_install() { false; }; ensure " + tool).isEmpty())
                .findFirst();
    }

    private static String reasonToSkip(String need) {
        if (Boolean.getBoolean(RELEASE_RUN)) {
            throw new AssertionError("a release run cannot skip this test, which needs " + need);
        }
        return "the test needs " + need;
    }

    /** Runs shell code with the functions of {@code lib.sh} once, and returns its output if it succeeded. */
    private static Optional<String> probe(String code) {
        return PROBES.computeIfAbsent(code, Needs::run);
    }

    private static Optional<String> run(String code) {
        try {
            Process shell = new ProcessBuilder("bash", "-c", ". ../deploy/local/lib.sh; " + code)
                    .redirectError(ProcessBuilder.Redirect.INHERIT)
                    .start();
            String output = new String(shell.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
            return shell.onExit().join().exitValue() == 0 ? Optional.of(output.strip()) : Optional.empty();
        } catch (IOException e) {
            throw new UncheckedIOException("could not run " + code, e);
        }
    }
}
