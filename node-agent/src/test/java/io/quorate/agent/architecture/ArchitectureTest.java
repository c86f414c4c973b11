package io.quorate.agent.architecture;

import static com.tngtech.archunit.base.DescribedPredicate.not;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.equivalentTo;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideInAnyPackage;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static com.tngtech.archunit.library.dependencies.SlicesRuleDefinition.slices;

import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.importer.ImportOption.DoNotIncludeTests;
import com.tngtech.archunit.junit.AnalyzeClasses;
import com.tngtech.archunit.junit.ArchTest;
import com.tngtech.archunit.lang.ArchRule;
import io.quorate.agent.process.DaemonThreads;
import io.quorate.consensus.architecture.Purity;
import java.util.List;
import java.util.stream.Stream;

@AnalyzeClasses(packages = "io.quorate.agent", importOptions = DoNotIncludeTests.class)
class ArchitectureTest {
    @ArchTest
    static final ArchRule observation_and_decision_are_pure = Purity.pure(
            List.of("io.quorate.agent.observation..", "io.quorate.agent.decision.."),
            List.of(
                    "io.quorate.consensus.model..",
                    "io.quorate.consensus.command..",
                    "io.quorate.consensus.statemachine.."));

    @ArchTest
    static final ArchRule nothing_names_ratis = noClasses()
            .should()
            .dependOnClassesThat()
            .resideInAPackage("org.apache.ratis..")
            .because("the agent knows the log by its port");

    @ArchTest
    static final ArchRule only_the_postgres_package_speaks_to_postgresql = noClasses()
            .that()
            .resideOutsideOfPackage("io.quorate.agent.postgres..")
            .should()
            .dependOnClassesThat()
            .resideInAnyPackage("java.sql..", "javax.sql..", "org.postgresql..");

    @ArchTest
    static final ArchRule the_adapter_of_postgresql_is_entered_by_its_port_and_its_local_server = noClasses()
            .that()
            .resideOutsideOfPackage("io.quorate.agent.postgres..")
            .should()
            .dependOnClassesThat()
            .resideInAnyPackage(rooms().subList(1, rooms().size() - 1).toArray(String[]::new))
            .because("they are public for each other only");

    @ArchTest
    static void rooms_of_the_adapter_name_only_those_before_them(JavaClasses agent) {
        List<String> rooms = rooms();
        for (int i = 0; i < rooms.size() - 1; i++) {
            noClasses()
                    .that()
                    .resideInAPackage(rooms.get(i))
                    .should()
                    .dependOnClassesThat()
                    .resideInAnyPackage(rooms.subList(i + 1, rooms.size()).toArray(String[]::new))
                    .check(agent);
        }
    }

    /** From the port, which names none of the others, to the server that puts them together. */
    private static List<String> rooms() {
        return Stream.of(
                        "",
                        ".access",
                        ".entry",
                        ".config",
                        ".health",
                        ".archive",
                        ".upkeep",
                        ".rewind",
                        ".slots",
                        ".progress",
                        ".lifecycle",
                        ".restore",
                        ".rejoin",
                        ".local")
                .map(room -> "io.quorate.agent.postgres" + room)
                .toList();
    }

    @ArchTest
    static final ArchRule only_what_talks_to_other_programs_speaks_grpc = noClasses()
            .that()
            .resideOutsideOfPackages(
                    "io.quorate.agent",
                    "io.quorate.agent.api..",
                    "io.quorate.agent.founding..",
                    "io.quorate.agent.page..",
                    "io.quorate.agent.peer..",
                    "io.quorate.agent.pool..",
                    "io.quorate.agent.settings..",
                    "io.quorate.agent.transport..")
            .should()
            .dependOnClassesThat()
            .resideInAnyPackage("io.grpc..", "io.quorate.proto..", "com.google.protobuf..");

    @ArchTest
    static final ArchRule http_knows_nothing_that_acts = noClasses()
            .that()
            .resideInAnyPackage("io.quorate.agent.http..", "io.quorate.agent.page..")
            .should()
            .dependOnClassesThat(resideInAnyPackage(
                            "io.quorate.agent.fencing..",
                            "io.quorate.agent.loop..",
                            "io.quorate.agent.peer..",
                            "io.quorate.agent.postgres..",
                            "io.quorate.agent.process..",
                            "io.quorate.agent.recovery..")
                    .and(not(equivalentTo(DaemonThreads.class))))
            .because("strangers ask there, and must not be able to disturb anything");

    @ArchTest
    static final ArchRule nothing_depends_on_the_composition_root = noClasses()
            .that()
            .resideOutsideOfPackage("io.quorate.agent")
            .should()
            .dependOnClassesThat()
            .resideInAPackage("io.quorate.agent");

    @ArchTest
    static final ArchRule packages_have_no_cycles =
            slices().matching("io.quorate.agent.(**)").should().beFreeOfCycles();
}
