package io.quorate.consensus.protocol;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.TestInstance.Lifecycle;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Checks a directory of configurations like {@link ProtocolModelIT}. TLC runs if the model has changed since the last
 * release, or if the test is selected by name.
 */
@TestInstance(Lifecycle.PER_CLASS)
public abstract class SlowModelChecks {
    private static final Logger log = LoggerFactory.getLogger(SlowModelChecks.class);
    private static final Path MODEL = Path.of("model");
    private static final Duration LIMIT = Duration.ofMinutes(Integer.getInteger("model.minutes", 30));

    /** All models passed in the state that they had in this commit. */
    private static final String LAST_RELEASE = "281157ee";

    private final Path module;
    private final String directory;
    private final Map<String, Set<String>> configurations;
    private final Map<String, String> broken;

    @TempDir
    Path scratch;

    protected SlowModelChecks(
            String module, String directory, Map<String, Set<String>> configurations, Map<String, String> broken) {
        this.module = MODEL.resolve(module);
        this.directory = directory;
        this.configurations = configurations;
        this.broken = broken;
    }

    /** Returns the Boolean constants that select what is explored, as opposed to the safeguards. */
    protected abstract Set<String> options();

    Stream<String> configurations() {
        return configurations.keySet().stream().sorted();
    }

    Stream<String> variants() {
        return broken.keySet().stream().sorted();
    }

    @ParameterizedTest
    @MethodSource("configurations")
    void the_model_keeps_its_invariants(String config) throws IOException, InterruptedException {
        Verdict verdict = check(directory + "/" + config, ModelChecker.WORKERS);
        assertThat(verdict.violated()).as(verdict.trace().describe()).isEmpty();
        assertThat(verdict.isComplete()).as(String.join("\n", verdict.output())).isTrue();
        assertThat(verdict.reached()).containsAll(configurations.get(config));
    }

    @ParameterizedTest
    @MethodSource("variants")
    void a_variant_that_lacks_one_part_is_detected(String variant) throws IOException, InterruptedException {
        String config = directory + "/broken/" + variant + ".cfg";
        Verdict verdict = check(config, 1);
        String invariant = requireNonNull(broken.get(variant));
        assertThat(verdict.violated()).as(String.join("\n", verdict.output())).contains(invariant);

        String trace = ProtocolModelIT.lacking(MODEL.resolve(config)) + "\n" + invariant + " is violated:\n\n"
                + verdict.trace().describe();
        Path golden = MODEL.resolve(directory).resolve("traces").resolve(variant + ".txt");
        if (Boolean.getBoolean("model.traces.rewrite")) {
            Files.writeString(golden, trace);
        }
        assertThat(golden).content().isEqualTo(trace);
    }

    @Test
    void every_file_is_checked_and_each_broken_variant_lacks_exactly_one_part() throws IOException {
        Path root = MODEL.resolve(directory);
        try (Stream<Path> files = Files.walk(root)) {
            assertThat(files.map(root::relativize)
                            // SitesModelIT and RevertModelIT check these subdirectories.
                            .filter(file -> !file.startsWith("sites") && !file.startsWith("revert"))
                            .map(Path::toString)
                            .filter(name -> name.endsWith(".cfg")))
                    .containsExactlyInAnyOrderElementsOf(
                            Stream.concat(configurations(), variants().map(name -> "broken/" + name + ".cfg"))
                                    .toList());
        }
        for (String variant : broken.keySet()) {
            Map<String, String> constants = ProtocolModelIT.constants(directory + "/broken/" + variant + ".cfg");
            constants.keySet().removeAll(options());
            assertThat(constants.values()).as(variant).containsOnlyOnce("FALSE");
        }
    }

    private Verdict check(String config, int workers) throws IOException, InterruptedException {
        assumeTrue(
                System.getProperty("it.test") != null || mayHaveChanged(),
                "this model is unchanged since the release " + LAST_RELEASE);
        Verdict verdict = new ModelChecker(besideMainModule(config), scratch, LIMIT).check(config, workers);
        log.atInfo().log(verdict.toString());
        return verdict;
    }

    /** Also returns true if Git cannot compare the files, as in a checkout without history. */
    private boolean mayHaveChanged() throws IOException, InterruptedException {
        Path root = MODEL.resolve(directory);
        return new ProcessBuilder(
                                "git",
                                "diff",
                                "--quiet",
                                LAST_RELEASE,
                                "--",
                                ProtocolModelIT.PROTOCOL.toString(),
                                module.toString(),
                                ":(glob)" + root + "/*.cfg",
                                root + "/broken",
                                root + "/traces")
                        .redirectError(ProcessBuilder.Redirect.INHERIT)
                        .start()
                        .waitFor()
                != 0;
    }

    /** Returns the module, or a copy if it is in a subdirectory, where TLC would not find the main module. */
    private Path besideMainModule(String config) throws IOException {
        if (MODEL.equals(module.getParent())) {
            return module;
        }
        Path copies = Files.createTempDirectory(scratch, "model");
        Files.createDirectories(copies.resolve(directory).resolve("broken"));
        Files.copy(MODEL.resolve(config), copies.resolve(config));
        Files.copy(ProtocolModelIT.PROTOCOL, copies.resolve("Quorate.tla"));
        return Files.copy(module, copies.resolve(module.getFileName()));
    }
}
