package io.quorate.agent.postgres.fitness;

import static io.quorate.agent.core.observation.Defect.Kind.COLLATION;
import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.agent.core.observation.Defect;
import io.quorate.agent.core.observation.Fitness;
import io.quorate.agent.core.observation.FitnessMemory;
import io.quorate.consensus.model.NodeId;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Tests the parts of the check of fitness that need no server. */
class FitnessRulesTest {

    private static final SortLocale GERMAN = SortLocale.ofLibc("de_DE.UTF-8");
    private static final Defect.Key GERMAN_ORDER = new Defect.Key(COLLATION, "de_DE.utf8");

    private static DatabaseState unvisited(String name) {
        return new DatabaseState(
                new Database(name, name, "1", "base/1", "C", "C", SortLocale.ofLibc("C"), Optional.empty()), 0);
    }

    private static Findings findings(SortLocale locale, Optional<String> recorded, String actual) {
        HostLocales host = new HostLocales();
        host.recordVersion(locale, actual);
        DatabaseState state = unvisited("app");
        state.read(new Needs(List.of(), List.of(new Needs.Collation(locale, recorded, "REFRESH"))), Set.of(), 0, 1);
        Findings findings = new Findings(host, Map.of());
        findings.add(state);
        return findings;
    }

    private static Fitness fitness(Findings findings) {
        return findings.toFitness(true, Set.of(), Optional.empty());
    }

    private static Installation installation(int version) {
        return new Installation(version, Optional.empty(), "/lib", "/share", Path.of("/data"));
    }

    @Test
    void c_collations_have_no_version_to_compare() {
        for (String name : List.of("C", "POSIX", "C.UTF-8")) {
            Fitness fitness = fitness(findings(SortLocale.ofLibc(name), Optional.of("2.31"), "2.41"));
            assertThat(fitness.defects()).isEmpty();
            assertThat(fitness.platform()).isEmpty();
        }
    }

    @Test
    void a_collation_version_is_compared_with_the_record_and_is_part_of_the_platform() {
        Findings current = findings(GERMAN, Optional.of("2.36"), "2.36");
        assertThat(current.refutes(GERMAN_ORDER)).isTrue();
        assertThat(fitness(current).platform()).isEqualTo(Map.of(GERMAN_ORDER, "2.36"));
        assertThat(fitness(current).usedIn()).isEqualTo(Map.of(GERMAN_ORDER, "app"));

        Findings stale = findings(GERMAN, Optional.of("2.36"), "2.41");
        assertThat(stale.refutes(GERMAN_ORDER)).isFalse();
        assertThat(fitness(stale).has(GERMAN_ORDER)).isTrue();
        assertThat(fitness(stale).platform()).isEqualTo(Map.of(GERMAN_ORDER, "2.41"));

        Fitness unrecorded = fitness(findings(GERMAN, Optional.empty(), "2.41"));
        assertThat(unrecorded.defects()).isEmpty();
        assertThat(unrecorded.platform()).isEqualTo(Map.of(GERMAN_ORDER, "2.41"));
    }

    @Test
    void the_memory_is_read_as_it_was_written_and_unknown_lines_are_skipped() {
        Fitness found = fitness(findings(GERMAN, Optional.of("2.36"), "2.41")).unchecked();
        Defect.Key zone = new Defect.Key(Defect.Kind.TIME_ZONE, "<+01> 1\n%");
        Fitness other = new Fitness(false, List.of(), Set.of(zone), Map.of(zone, Fitness.PRESENT));
        NodeId writer = new NodeId("writer");
        FitnessMemory memory = new FitnessMemory(
                Optional.of(-7L),
                Optional.of(new FitnessMemory.Writer(writer, 3, other)),
                Map.of(writer, found, new NodeId("n2"), other, new NodeId("n3"), Fitness.UNKNOWN));

        String text = FitnessFile.format(memory);

        assertThat(FitnessFile.parse(text + "later n2\nrefuted n2 LATER x\n")).isEqualTo(memory);
    }

    @Test
    void builds_for_one_architecture_report_the_same_name() {
        assertThat(Installation.architectureIn(
                        "PostgreSQL 15.4 (Debian 15.4-1) on x86_64-pc-linux-gnu, compiled by gcc"))
                .contains("x86_64");
        assertThat(Installation.architectureIn("PostgreSQL 18.1 on x86_64-linux, compiled by gcc"))
                .contains("x86_64");
        assertThat(Installation.architectureIn("PostgreSQL 16.2 on arm64-linux, compiled by gcc"))
                .contains("aarch64");
        assertThat(Installation.architectureIn("Another server")).isEmpty();
    }

    @Test
    void version_18_searches_the_path_for_a_function_in_libdir() {
        assertThat(installation(17).functionLibrary("$libdir/x", "/opt:$libdir").candidates())
                .containsExactly("/lib/x", "/lib/x.so");
        assertThat(installation(18).functionLibrary("$libdir/x", "/opt:$libdir").candidates())
                .containsExactly("/opt/x", "/lib/x", "/opt/x.so", "/lib/x.so");
        assertThat(installation(18).functionLibrary("$libdir/sub/x", "/opt").candidates())
                .containsExactly("/lib/sub/x", "/lib/sub/x.so");
        assertThat(installation(18).functionLibrary("sub/x", "/opt").candidates())
                .containsExactly("/data/sub/x", "/data/sub/x.so");
    }

    @Test
    void the_options_of_a_dictionary_name_its_files() {
        assertThat(installation(15).dictionaryFiles("ispell", "dictfile = 'de', afffile = 'de', stopwords = 'german'"))
                .extracting(NeededFile::subject)
                .containsExactly("tsearch_data/de.dict", "tsearch_data/de.affix", "tsearch_data/german.stop");
        assertThat(installation(15).dictionaryFiles("unknown", "dictfile = 'de'"))
                .isEmpty();
    }

    @Test
    void capacity_locks_rules_conflicts_and_shared_files_are_no_fault_of_a_database() {
        assertThat(List.of(
                        new SessionFailure("53300", "postinit.c", "InitPostgres", ""),
                        new SessionFailure("53000", "md.c", "mdopenfork", ""),
                        new SessionFailure("55P03", "postgres.c", "ProcessInterrupts", ""),
                        new SessionFailure("40001", "postgres.c", "ProcessInterrupts", ""),
                        new SessionFailure("28000", "auth.c", "ClientAuthentication", ""),
                        new SessionFailure("42501", "postinit.c", "CheckMyDatabase", ""),
                        new SessionFailure("0A000", "mbutils.c", "InitializeClientEncoding", ""),
                        new SessionFailure("58P01", "dsm_impl.c", "dsm_impl_posix", ""),
                        new SessionFailure("58P01", "md.c", "mdopenfork", "could not open file \"global/1262\"")))
                .noneMatch(failure -> failure.isForFile() || failure.isForLocale());
    }

    @Test
    void a_translated_error_names_the_missing_locale() {
        String detail = "Die Datenbank wurde mit LC_COLLATE \u00bbde_DE.UTF-8\u00ab initialisiert";
        assertThat(new SessionFailure("XX000", "postinit.c", "CheckMyDatabase", detail).missingLocale())
                .contains(GERMAN);
    }

    @Test
    void a_fault_is_not_confirmed_while_a_command_changes_the_database() {
        SessionFailure missing = new SessionFailure("58P01", "md.c", "mdopenfork", "");
        for (boolean isBusy : new boolean[] {true, false}) {
            DatabaseState state = unvisited("app");
            state.failed(missing, 0, 1);
            state.failed(missing, 0, 2);
            assertThat(state.fault()).isEmpty();

            state.listed(state.database(), isBusy, List.of(), 3);
            assertThat(state.fault().isPresent()).isEqualTo(!isBusy);
        }
    }

    @Test
    void a_round_is_quick_for_twenty_databases_and_paced_for_five_hundred() {
        List<DatabaseState> states =
                IntStream.range(0, 500).mapToObj(i -> unvisited("d" + i)).toList();
        VisitPlan plan = new VisitPlan(0);
        int visits = 0;
        for (int second = 0; second < 600; second++) {
            long now = Duration.ofSeconds(second).toNanos();
            for (DatabaseState state : plan.choose(states, plan.beginTurn(now), Set.of(), new HostLocales(), now)) {
                state.read(Needs.NONE, Set.of(), now, 1);
                visits++;
            }
            if (second == 5) {
                assertThat(visits).isGreaterThanOrEqualTo(20);
            }
        }
        assertThat(visits).isBetween(200, 215);
    }
}
