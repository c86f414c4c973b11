package io.quorate.consensus.protocol;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Checks the model like {@link ProtocolModelIT}, with eager failover. No verdict is recorded, so TLC runs every time.
 */
@Tag("slow")
class EagerModelIT {
    private static final Logger log = LoggerFactory.getLogger(EagerModelIT.class);
    private static final Path MODEL = Path.of("model");
    private static final Path EAGER = MODEL.resolve("eager");
    private static final Duration LIMIT = Duration.ofMinutes(Integer.getInteger("model.minutes", 30));
    private static final String GRANT = "an epoch is granted while another lease runs";
    private static final String TAKEN_BACK = "a promise binds no more";
    private static final String LOST = "NoAcknowledgedWriteIsLost";

    /** The configurations, each with the situations that it must reach. */
    private static final Map<String, Set<String>> CONFIGURATIONS = Map.of(
            "Sets.cfg", Set.of(GRANT, TAKEN_BACK, "a doubted lease runs out", "a write is acknowledged alone"),
            "Lives.cfg", Set.of(GRANT, TAKEN_BACK, "a data directory is replaced", "a standby is rewound"),
            "Replies.cfg", Set.of(GRANT, "a late confirmation releases a commit after the next grant"),
            "Epochs.cfg", Set.of(GRANT, TAKEN_BACK, "a write is acknowledged in epoch 3"),
            "Time.cfg", Set.of(GRANT, TAKEN_BACK, "a renewal ends a doubt", "a renewal takes a later deadline away"));

    /** The broken variants, each with the invariant that detects it. */
    private static final Map<String, String> BROKEN = Map.of(
            "no-numbers", LOST,
            "taken-back-early", LOST,
            "judged-at-the-doubt", LOST,
            "alone-needs-none", LOST,
            "holder-promises", LOST,
            "old-holder-records", "AtMostOneAcknowledging",
            "long-lease-doubted", "OthersEndInTime");

    @TempDir
    Path scratch;

    static Stream<String> configurations() {
        return CONFIGURATIONS.keySet().stream().sorted();
    }

    static Stream<String> variants() {
        return BROKEN.keySet().stream().sorted();
    }

    @ParameterizedTest
    @MethodSource("configurations")
    void eager_failover_keeps_its_invariants(String config) throws IOException, InterruptedException {
        Verdict verdict = check("eager/" + config, ModelChecker.WORKERS);
        assertThat(verdict.violated()).as(verdict.trace().describe()).isEmpty();
        assertThat(verdict.isComplete()).as(String.join("\n", verdict.output())).isTrue();
        assertThat(verdict.reached()).containsAll(CONFIGURATIONS.get(config));
    }

    @ParameterizedTest
    @MethodSource("variants")
    void a_variant_that_lacks_one_part_is_detected(String variant) throws IOException, InterruptedException {
        String config = "eager/broken/" + variant + ".cfg";
        Verdict verdict = check(config, 1);
        String invariant = requireNonNull(BROKEN.get(variant));
        assertThat(verdict.violated()).as(String.join("\n", verdict.output())).contains(invariant);

        String trace = ProtocolModelIT.lacking(MODEL.resolve(config)) + "\n" + invariant + " is violated:\n\n"
                + verdict.trace().describe();
        Path golden = EAGER.resolve("traces").resolve(variant + ".txt");
        if (Boolean.getBoolean("model.traces.rewrite")) {
            Files.writeString(golden, trace);
        }
        assertThat(golden).content().isEqualTo(trace);
    }

    @Test
    void every_file_is_checked_and_each_broken_variant_lacks_exactly_one_part() throws IOException {
        try (Stream<Path> files = Files.walk(EAGER)) {
            assertThat(files.map(file -> EAGER.relativize(file).toString()).filter(name -> name.endsWith(".cfg")))
                    .containsExactlyInAnyOrderElementsOf(
                            Stream.concat(configurations(), variants().map(name -> "broken/" + name + ".cfg"))
                                    .toList());
        }
        for (String variant : BROKEN.keySet()) {
            Map<String, String> constants = ProtocolModelIT.constants("eager/broken/" + variant + ".cfg");
            assertThat(constants).containsEntry("Eager", "TRUE");
            constants.keySet().removeAll(Set.of("Timed", "Strict", "Replies"));
            assertThat(constants.values()).as(variant).containsOnlyOnce("FALSE");
        }
    }

    private Verdict check(String config, int workers) throws IOException, InterruptedException {
        Verdict verdict = new ModelChecker(ProtocolModelIT.PROTOCOL, scratch, LIMIT).check(config, workers);
        log.atInfo().log(verdict.toString());
        return verdict;
    }
}
