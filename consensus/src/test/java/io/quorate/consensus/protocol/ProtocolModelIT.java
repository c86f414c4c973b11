package io.quorate.consensus.protocol;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeFalse;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.TestInstance.Lifecycle;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Checks that the protocol model holds and is not vacuous: it reaches the expected situations, and every variant that
 * lacks a part is detected. TLC runs unless the verdict is recorded ({@link ModelRecord}), and always when it is
 * requested by the name of this class or by one of the settings in {@code model/README.md}.
 */
@TestInstance(Lifecycle.PER_CLASS)
class ProtocolModelIT {
    private static final Logger log = LoggerFactory.getLogger(ProtocolModelIT.class);
    private static final Path MODEL = Path.of("model");
    static final Path PROTOCOL = MODEL.resolve("Quorate.tla");
    private static final Path RESTART = MODEL.resolve("restart").resolve("Restart.tla");
    private static final Path PROMOTION = MODEL.resolve("promotion").resolve("Promotion.tla");
    private static final Path ARCHIVE = MODEL.resolve("archive").resolve("Archive.tla");
    private static final Optional<String> REQUESTED_CONFIG = Optional.ofNullable(System.getProperty("model.config"));
    private static final Duration LIMIT = Duration.ofMinutes(Integer.getInteger("model.minutes", 10));
    private static final boolean REWRITES_TRACES = Boolean.getBoolean("model.traces.rewrite");
    private static final boolean REWRITES_VERDICT = Boolean.getBoolean("model.verdict.rewrite");
    static final ModelRecord RECORD = new ModelRecord(
            MODEL, Path.of("src", "test", "java", "io", "quorate", "consensus", "protocol"), ModelChecker.jar());

    /** The small configurations, each with the situations that it must reach. */
    private static final Map<String, Set<String>> SMALL = Map.of(
            "Small.cfg",
            Set.of(
                    "a write is acknowledged in epoch 2",
                    "a write is acknowledged after a change of the set",
                    "a write is acknowledged alone",
                    "a primary is restarted in place",
                    "a server is started by hand beside a primary"),
            "SmallEpochs.cfg",
            Set.of("a write is acknowledged in epoch 3", "the holder of the last established epoch is elected again"),
            "SmallGrantees.cfg",
            Set.of(
                    "a grant rests on the last grantee alone",
                    "a data directory is replaced",
                    "a standby is rewound whose promise counts"),
            "SmallLives.cfg",
            Set.of(
                    "a data directory is replaced",
                    "a standby is rewound",
                    "a write is acknowledged by a data directory in its second life"),
            "SmallRestarts.cfg",
            Set.of("a timeline continues after an unacknowledged write", "a timeline continues after the next grant"),
            "SmallTime.cfg",
            Set.of(
                    "a renewal overtakes an expiry",
                    "a renewal takes a later deadline away",
                    "a primary is promoted after a lease has run out"));

    /** The broken variants, each with the invariant that detects it. */
    private static final Map<String, String> BROKEN = Map.ofEntries(
            Map.entry("no-guard", "AtMostOneWritable"),
            Map.entry("no-margin", "AtMostOneWritable"),
            Map.entry("no-count", "AtMostOneWritable"),
            Map.entry("no-binding", "AtMostOneWritable"),
            Map.entry("no-fence", "AtMostOneWritable"),
            Map.entry("no-promise", "NoAcknowledgedWriteIsLost"),
            Map.entry("no-establishment", "NoAcknowledgedWriteIsLost"),
            Map.entry("no-proof", "NoAcknowledgedWriteIsLost"),
            Map.entry("no-confirmation", "NoAcknowledgedWriteIsLost"),
            Map.entry("no-incarnation", "NoAcknowledgedWriteIsLost"),
            Map.entry("no-grantee-life", "NoAcknowledgedWriteIsLost"),
            Map.entry("no-fresh-proof", "NoAcknowledgedWriteIsLost"),
            Map.entry("widened-first", "NoAcknowledgedWriteIsLost"));

    /**
     * The other invariants, each with a variant that also violates it, which shows that none of them is trivially true.
     */
    private static final Map<String, String> ALSO_VIOLATED = Map.of(
            "NoAcknowledgementAfterALaterEpoch", "no-promise",
            "PromotedOnlyWithEnoughPromises", "no-promise",
            "LastGranteeHoldsEverything", "no-grantee-life",
            "AcknowledgedSetsIntersect", "widened-first",
            "OneHolderPerEpoch", "no-fence");

    /** The situations that the model of a clean restart must reach. */
    private static final Set<String> RESTART_SITUATIONS = Set.of(
            "the timeline continues after a restart",
            "the server is restarted twice",
            "only the start lock stops a start by hand",
            "the host boots with the start lock and without the fence",
            "the agent removes the fence after the guard has finished",
            "the guard kills the waiting process");

    /** The broken variants of a clean restart, each with the invariant that detects it. */
    private static final Map<String, String> BROKEN_RESTARTS = Map.of(
            "no-start-lock", "StartedByHandIsReadOnly",
            "lock-not-synced", "StartedByHandIsReadOnly",
            "unlocked-first", "StartedByHandIsReadOnly",
            "fence-not-synced", "StartedByHandIsReadOnly",
            "earlier-start", "StartedByHandIsReadOnly",
            "any-state", "TimelineHasOneHistory",
            "any-checkpoint", "TimelineHasOneHistory",
            "second-attempt", "TimelineHasOneHistory",
            "no-held-process", "NotWritableAfterTheGuard",
            "no-lease-check", "NotWritableAfterTheGuard");

    /** The situations that the model of a catch-up from the archive must reach. */
    private static final Set<String> CATCH_UP_SITUATIONS = Set.of(
            "the standby catches up across a fork",
            "a command finishes after the position was reported",
            "the node promises before PostgreSQL has found a segment");

    /** The broken variants of a catch-up, each with the invariant that detects it. */
    private static final Map<String, String> BROKEN_CATCH_UPS = Map.of(
            "any-timeline", "OnlyRecordedHistory",
            "no-temporary-name", "PromisedPositionIsFinal",
            "no-promise-check", "PromisedPositionIsFinal",
            "no-stop", "PromisedPositionIsFinal",
            "no-replay", "PromisedPositionIsFinal");

    private final String inputs = RECORD.inputs();

    /** Whether the verdict is recorded, so that TLC need not run. This is false if a run was requested explicitly. */
    private final boolean isKnown = System.getProperty("it.test") == null
            && !REWRITES_VERDICT
            && !REWRITES_TRACES
            && REQUESTED_CONFIG.isEmpty()
            && RECORD.isCurrent();

    private final Map<String, String> asExpected = new TreeMap<>();

    @TempDir
    Path scratch;

    ProtocolModelIT() throws IOException {}

    @AfterAll
    void record_the_verdict() throws IOException {
        boolean isComplete = asExpected.size()
                == SMALL.size()
                        + BROKEN.size()
                        + ALSO_VIOLATED.size()
                        + 1
                        + BROKEN_RESTARTS.size()
                        + 1
                        + promotionVariants().count()
                        + 1
                        + BROKEN_CATCH_UPS.size();
        if (REWRITES_VERDICT) {
            assertThat(isComplete)
                    .as("a verdict is recorded if each run of TLC was as expected")
                    .isTrue();
            assertThat(RECORD.inputs())
                    .as("a verdict is recorded if no input has changed while TLC ran, also not by model.traces.rewrite")
                    .isEqualTo(inputs);
            RECORD.write(inputs, asExpected);
        } else if (isComplete && RECORD.isCurrent()) {
            assertThat(RECORD.file())
                    .as("TLC is deterministic, so this record cannot have come from a TLC run")
                    .content()
                    .isEqualToNormalizingNewlines(ModelRecord.text(inputs, asExpected));
        }
    }

    static Stream<String> configurations() {
        return REQUESTED_CONFIG
                .map(Stream::of)
                .orElseGet(() -> SMALL.keySet().stream().sorted());
    }

    static Stream<String> variants() {
        return BROKEN.keySet().stream().sorted();
    }

    static Stream<String> restartVariants() {
        return BROKEN_RESTARTS.keySet().stream().sorted();
    }

    static Stream<String> promotionVariants() {
        return Stream.of("no-lock", "lock-not-synced", "earlier-start", "fence-not-synced", "guard-unlocks");
    }

    static Stream<String> catchUpVariants() {
        return BROKEN_CATCH_UPS.keySet().stream().sorted();
    }

    static Stream<String> otherInvariants() {
        return ALSO_VIOLATED.keySet().stream().sorted();
    }

    @ParameterizedTest
    @MethodSource("configurations")
    void the_protocol_keeps_its_invariants(String config) throws IOException, InterruptedException {
        asExpected.put(
                config, requireHolds(PROTOCOL, config, ModelChecker.WORKERS, SMALL.getOrDefault(config, Set.of())));
    }

    @ParameterizedTest
    @MethodSource("variants")
    void a_variant_that_lacks_one_part_is_detected(String variant) throws IOException, InterruptedException {
        asExpected.put(variant, requireViolates(PROTOCOL, variant, requireNonNull(BROKEN.get(variant))));
    }

    @Test
    void a_clean_restart_keeps_its_invariants_at_every_step() throws IOException, InterruptedException {
        asExpected.put("restart/Steps.cfg", requireHolds(RESTART, "Steps.cfg", 1, RESTART_SITUATIONS));
    }

    @ParameterizedTest
    @MethodSource("restartVariants")
    void a_clean_restart_that_lacks_one_part_is_detected(String variant) throws IOException, InterruptedException {
        String invariant = requireNonNull(BROKEN_RESTARTS.get(variant));
        asExpected.put("restart/" + variant, requireViolates(RESTART, variant, invariant));
    }

    @Test
    void a_promotion_keeps_other_starts_read_only_at_every_step() throws IOException, InterruptedException {
        Set<String> situations = Set.of(
                "only the lock stops a start by hand",
                "a promotion removes both signal files",
                "the host boots without signal files");
        asExpected.put("promotion/Steps.cfg", requireHolds(PROMOTION, "Steps.cfg", 1, situations));
    }

    @ParameterizedTest
    @MethodSource("promotionVariants")
    void a_promotion_that_lacks_one_part_is_detected(String variant) throws IOException, InterruptedException {
        assertThat(constants("promotion/broken/" + variant + ".cfg").values()).containsOnlyOnce("FALSE");
        asExpected.put("promotion/" + variant, requireViolates(PROMOTION, variant, "StartedByHandIsReadOnly"));
    }

    @Test
    void a_catch_up_from_the_archive_keeps_its_invariants() throws IOException, InterruptedException {
        asExpected.put("archive/CatchUp.cfg", requireHolds(ARCHIVE, "CatchUp.cfg", 1, CATCH_UP_SITUATIONS));
    }

    @ParameterizedTest
    @MethodSource("catchUpVariants")
    void a_catch_up_that_lacks_one_part_is_detected(String variant) throws IOException, InterruptedException {
        assertThat(constants("archive/broken/" + variant + ".cfg").values()).containsOnlyOnce("FALSE");
        asExpected.put(
                "archive/" + variant, requireViolates(ARCHIVE, variant, requireNonNull(BROKEN_CATCH_UPS.get(variant))));
    }

    @ParameterizedTest
    @MethodSource("otherInvariants")
    void each_remaining_invariant_can_be_violated(String invariant) throws IOException, InterruptedException {
        String variant = requireNonNull(ALSO_VIOLATED.get(invariant));
        Path config = scratch.resolve(variant + "-" + invariant + ".cfg");
        String broken = Files.readString(MODEL.resolve("broken").resolve(variant + ".cfg"));
        Files.writeString(config, broken.replaceFirst("INVARIANT \\w+", "INVARIANT " + invariant));
        Verdict verdict = check(PROTOCOL, config.toAbsolutePath().toString(), 1);
        assertThat(verdict.violated()).as(String.join("\n", verdict.output())).contains(invariant);
        asExpected.put(variant + ", asked for " + invariant, verdict.summary());
    }

    @Test
    void every_invariant_can_be_violated() throws IOException {
        List<String> invariants = Files.readAllLines(MODEL.resolve("SmallTime.cfg")).stream()
                .dropWhile(line -> !line.startsWith("INVARIANTS "))
                .takeWhile(line -> !line.startsWith("PROPERTY"))
                .flatMap(
                        line -> Stream.of(line.replace("INVARIANTS", "").strip().split(" ")))
                .filter(name -> !name.equals("TypesFit"))
                .toList();
        assertThat(invariants)
                .isNotEmpty()
                .allSatisfy(name -> assertThat(BROKEN.containsValue(name) || ALSO_VIOLATED.containsKey(name))
                        .as(name)
                        .isTrue());
    }

    @Test
    void every_broken_variant_is_checked_and_lacks_exactly_one_part() throws IOException {
        try (Stream<Path> files = Files.list(MODEL.resolve("broken"))) {
            assertThat(files.map(file -> file.getFileName().toString().replace(".cfg", "")))
                    .containsExactlyInAnyOrderElementsOf(BROKEN.keySet());
        }
        for (String variant : BROKEN.keySet()) {
            Map<String, String> constants = constants("broken/" + variant + ".cfg");
            boolean lacksMargin = number(constants, "Margin") <= number(constants, "Lateness");
            constants.keySet().removeAll(Set.of("Timed", "Strict", "Eager", "Replies"));
            long lacking = constants.values().stream().filter("FALSE"::equals).count();
            assertThat(lacking + (lacksMargin ? 1 : 0)).as(variant).isEqualTo(1);
        }
    }

    @Test
    void every_broken_restart_is_checked_and_lacks_exactly_one_part() throws IOException {
        try (Stream<Path> files = Files.list(RESTART.resolveSibling("broken"))) {
            assertThat(files.map(file -> file.getFileName().toString().replace(".cfg", "")))
                    .containsExactlyInAnyOrderElementsOf(BROKEN_RESTARTS.keySet());
        }
        for (String variant : BROKEN_RESTARTS.keySet()) {
            assertThat(constants("restart/broken/" + variant + ".cfg").values())
                    .as(variant)
                    .containsOnlyOnce("FALSE");
        }
    }

    /** Requires that TLC explores every state without a violation, and returns the summary of its verdict. */
    private String requireHolds(Path module, String config, int workers, Set<String> situations)
            throws IOException, InterruptedException {
        Verdict verdict = check(module, config, workers);
        assertThat(verdict.violated()).as(verdict.trace().describe()).isEmpty();
        assertThat(verdict.isComplete()).as(String.join("\n", verdict.output())).isTrue();
        assertThat(verdict.reached()).containsAll(situations);
        return verdict.summary();
    }

    /** Requires that TLC finds the recorded counterexample, and returns the summary of its verdict. */
    private String requireViolates(Path module, String variant, String invariant)
            throws IOException, InterruptedException {
        String config = "broken/" + variant + ".cfg";
        Verdict verdict = check(module, config, 1);
        assertThat(verdict.violated()).as(String.join("\n", verdict.output())).contains(invariant);

        String trace = lacking(module.resolveSibling(config)) + "\n" + invariant + " is violated:\n\n"
                + verdict.trace().describe();
        Path golden = module.resolveSibling("traces").resolve(variant + ".txt");
        if (REWRITES_TRACES) {
            Files.writeString(golden, trace);
        }
        assertThat(golden).content().isEqualTo(trace);
        return verdict.summary();
    }

    private Verdict check(Path module, String config, int workers) throws IOException, InterruptedException {
        assumeFalse(isKnown, "TLC has already checked this exact model: " + RECORD.file());
        Verdict verdict = new ModelChecker(module, scratch, LIMIT).check(config, workers);
        log.atInfo().log(verdict.toString());
        return verdict;
    }

    /** Returns the comment at the start of the configuration, which describes what the variant lacks. */
    static String lacking(Path variant) throws IOException {
        return Files.readAllLines(variant).stream()
                .filter(line -> line.startsWith("\\* "))
                .map(line -> line.substring(3))
                .collect(Collectors.joining("\n"));
    }

    static Map<String, String> constants(String config) throws IOException {
        Map<String, String> constants = new TreeMap<>();
        for (String line : Files.readAllLines(MODEL.resolve(config))) {
            for (String assignment : List.of(line.strip().split("  ", -1))) {
                String[] sides = assignment.split(" = ", -1);
                if (sides.length == 2) {
                    constants.put(sides[0], sides[1]);
                }
            }
        }
        return constants;
    }

    private static int number(Map<String, String> constants, String name) {
        return Integer.parseInt(requireNonNull(constants.get(name), name));
    }
}
