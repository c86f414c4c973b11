package io.quorate.agent.architecture;

import static com.tngtech.archunit.base.DescribedPredicate.not;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.belongToAnyOf;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideInAnyPackage;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.classes;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static org.assertj.core.api.Assertions.assertThat;

import com.tngtech.archunit.base.DescribedPredicate;
import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.importer.ImportOption.DoNotIncludeTests;
import com.tngtech.archunit.junit.AnalyzeClasses;
import com.tngtech.archunit.junit.ArchTest;
import com.tngtech.archunit.lang.ArchRule;
import io.quorate.agent.os.BootClock;
import io.quorate.agent.os.BootId;
import io.quorate.agent.os.DaemonThreads;
import io.quorate.agent.os.ProcUptimeClock;
import io.quorate.agent.os.Task;
import io.quorate.agent.os.TaskRunner;
import io.quorate.consensus.architecture.Purity;
import java.nio.ByteOrder;
import java.nio.file.Files;
import java.sql.ResultSet;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

@AnalyzeClasses(packages = "io.quorate.agent", importOptions = DoNotIncludeTests.class)
class ArchitectureTest {
    private static final String ROOT = "io.quorate.agent";

    /**
     * The directories, lowest first, each with its packages, lowest first. A dot stands for the directory itself. A package
     * may use only those that come before it.
     */
    private static final String LAYOUT = """
            os:       . scheduling
            pki:      .
            core:     . observation decision.sync decision decision.operator decision.standbycluster fencing events
                      server operations loop.eager loop
            postgres: . format datadir session wal config health archive repair fitness backup.schedule backup fetch rewind
                      slots progress lifecycle catchup rejoin monitor staging standbyupgrade local
            config:   .
            service:  .
            network:  . transport peer rpc
            feature:  . disk quorumrecovery backup.model backup.engine backup upgrade.model upgrade.check backup.restore
                      upgrade settings reconcile health adoption adoption.importer support detach routing standbycluster
                      certificates
            api:      . grpc schedule http http.ui
            app:      . bootstrap cli node
            """;

    @ArchTest
    static void each_package_uses_only_those_listed_before_it(JavaClasses module) {
        List<String> order = new ArrayList<>();
        String directory = ROOT;
        for (String word : LAYOUT.strip().split("\\s+", -1)) {
            if (word.endsWith(":")) {
                directory = ROOT + "." + word.replace(":", "");
            } else {
                order.add(word.equals(".") ? directory : directory + "." + word);
            }
        }
        order.add(ROOT);
        classes().should().resideInAnyPackage(order.toArray(String[]::new)).check(module);
        for (int i = 0; i < order.size() - 1; i++) {
            noClasses()
                    .that()
                    .resideInAPackage(order.get(i))
                    .should()
                    .dependOnClassesThat()
                    .resideInAnyPackage(order.subList(i + 1, order.size()).toArray(String[]::new))
                    .check(module);
        }
    }

    @ArchTest
    static final ArchRule the_core_uses_only_the_operating_system = noClasses()
            .that(resideInAnyPackage("io.quorate.agent.core.."))
            .should()
            .dependOnClassesThat(resideInAnyPackage("io.quorate.agent.pki"));

    @ArchTest
    static final ArchRule observation_and_decision_are_pure = Purity.pure(
            List.of("io.quorate.agent.core.observation..", "io.quorate.agent.core.decision.."),
            List.of(
                    "io.quorate.consensus.model..",
                    "io.quorate.consensus.command..",
                    "io.quorate.consensus.statemachine.."));

    @ArchTest
    static final ArchRule only_one_package_decodes_binary_files = noClasses()
            .that(not(resideInAnyPackage("io.quorate.agent.postgres.format")))
            .should()
            .dependOnClassesThat(belongToAnyOf(ByteOrder.class))
            .because("a new major version of PostgreSQL should need new offsets in one package only");

    /** The exempt classes read only the files of the kernel and of the guards. */
    @ArchTest
    static final ArchRule no_file_or_line_of_unlimited_size_is_read = noClasses()
            .that(not(resideInAnyPackage("io.quorate.agent.os..", "io.quorate.agent.core.fencing")))
            .and()
            .doNotHaveSimpleName("DiskWrites")
            .should()
            .accessTargetWhere(DescribedPredicate.describe(
                    "Files reads a whole file or line",
                    access -> access.getTargetOwner().isEquivalentTo(Files.class)
                            && access.getName().matches("readAll.*|readString|lines|newBufferedReader")))
            .because("no input may exhaust the heap that renews the lease: use SmallFiles or OutputLines");

    @ArchTest
    static final ArchRule only_one_class_reads_query_results = noClasses()
            .that()
            .doNotHaveSimpleName("ServerSession")
            .should()
            .dependOnClassesThat(belongToAnyOf(ResultSet.class))
            .because("it limits their size");

    @ArchTest
    static final ArchRule no_class_uses_ratis = noClasses()
            .should()
            .dependOnClassesThat(resideInAnyPackage("org.apache.ratis.."))
            .because("the agent uses the Raft log only through its port");

    @ArchTest
    static final ArchRule only_the_adapter_and_the_features_use_jdbc = noClasses()
            .that(not(resideInAnyPackage(
                    "io.quorate.agent.postgres..",
                    "io.quorate.agent.feature.adoption",
                    "io.quorate.agent.feature.backup..",
                    "io.quorate.agent.feature.detach",
                    "io.quorate.agent.feature.reconcile",
                    "io.quorate.agent.feature.settings",
                    "io.quorate.agent.feature.standbycluster",
                    "io.quorate.agent.feature.upgrade..")))
            .should()
            .dependOnClassesThat(resideInAnyPackage("java.sql..", "javax.sql..", "org.postgresql.."));

    @ArchTest
    static final ArchRule simulated_code_uses_only_the_postgresql_port = noClasses()
            .that(resideInAnyPackage(
                    "io.quorate.agent.network.peer",
                    "io.quorate.agent.network.transport",
                    "io.quorate.agent.feature.quorumrecovery"))
            .should()
            .dependOnClassesThat(
                    resideInAnyPackage("io.quorate.agent.postgres..", "io.quorate.agent.feature.upgrade.."))
            .because("the simulation replaces everything behind the port");

    @ArchTest
    static final ArchRule only_packages_that_call_or_serve_other_programs_use_grpc = noClasses()
            .that(not(resideInAnyPackage(
                    "io.quorate.agent",
                    "io.quorate.agent.feature.certificates",
                    "io.quorate.agent.api.grpc",
                    "io.quorate.agent.feature.backup",
                    "io.quorate.agent.feature.backup.restore",
                    "io.quorate.agent.app.bootstrap",
                    "io.quorate.agent.api.http.ui",
                    "io.quorate.agent.app.node",
                    "io.quorate.agent.network.peer",
                    "io.quorate.agent.feature.routing",
                    "io.quorate.agent.network.rpc",
                    "io.quorate.agent.api.schedule",
                    "io.quorate.agent.feature.settings",
                    "io.quorate.agent.feature.standbycluster",
                    "io.quorate.agent.network.transport",
                    "io.quorate.agent.feature.upgrade")))
            .should()
            .dependOnClassesThat(resideInAnyPackage("io.grpc..", "io.quorate.proto..", "com.google.protobuf.."));

    @ArchTest
    static final ArchRule http_cannot_change_anything = noClasses()
            .that(resideInAnyPackage("io.quorate.agent.api.http.."))
            .should()
            .dependOnClassesThat(resideInAnyPackage(
                            "io.quorate.agent.feature.adoption..",
                            "io.quorate.agent.feature.backup..",
                            "io.quorate.agent.feature.detach",
                            "io.quorate.agent.core.fencing",
                            "io.quorate.agent.core.loop..",
                            "io.quorate.agent.os..",
                            "io.quorate.agent.network.peer",
                            "io.quorate.agent.core.server",
                            "io.quorate.agent.postgres..",
                            "io.quorate.agent.feature.reconcile",
                            "io.quorate.agent.feature.quorumrecovery",
                            "io.quorate.agent.feature.settings",
                            "io.quorate.agent.feature.upgrade..")
                    .and(not(belongToAnyOf(
                            DaemonThreads.class,
                            Task.class,
                            TaskRunner.class,
                            BootClock.class,
                            BootId.class,
                            ProcUptimeClock.class))))
            .because("unauthenticated clients can reach the HTTP port");

    /** The classes that may keep time themselves. All other periodic work belongs in {@link Task}. */
    private static final Set<String> OWN_TIMERS = Set.of(
            // The scheduler, and the paths on which renewals and fencing depend.
            "TaskRunner",
            "DeadlineFence",
            "ServerWatch",
            "RunningTime",
            "AgentLoop",
            "LoopThreads",
            "ProposalRouter",
            // Timeouts and retries that end with one connection or request.
            "Connections",
            "HeldChecks",
            "ApiProtocolNegotiator",
            "DryRunRetry",
            "MemberMove",
            "MemberProbe",
            "SwitchoverCalls",
            "SwitchoverStream",
            // Threads that end with one operation.
            "AgentShutdown",
            "RestorePacer",
            "ArchiveCatchUp",
            "LocalWalSteps",
            "PromotionRun",
            "ArchiveReader",
            "CopiedWalFlush",
            "StandbyClusterService",
            // Queues that wait for a limited time only while they have an entry.
            "ReplicatedJournal",
            "RoleHook");

    private static final Pattern TIMER = Pattern.compile(
            "java\\.util\\.Timer\\..*|(java\\.util\\.concurrent|io\\.netty|io\\.grpc)\\..*([sS]chedule|delayedExecutor|Timer).*");
    private static final Pattern THREAD = Pattern.compile(
            ".*\\.((Thread|NamedPool|ThreadPoolExecutor)\\.<init>|(DaemonThreads|Executors)\\.\\w+|CompletableFuture\\.runAsync)\\(.*");
    private static final Pattern SLEEP = Pattern.compile(
            "java\\..*\\.((sleep|parkNanos|parkUntil|timedWait|awaitNanos)\\(|(wait|poll|tryAcquire|await)\\(long).*");

    /** Finds the classes that use a timer, or that both create a thread and sleep. */
    @ArchTest
    static void periodic_work_has_no_private_timer(JavaClasses module) {
        Set<String> timers = callers(module, THREAD);
        timers.retainAll(callers(module, SLEEP));
        timers.addAll(callers(module, TIMER));
        assertThat(timers)
                .as("classes with their own timer; add a row to Task instead")
                .isSubsetOf(OWN_TIMERS);
    }

    private static Set<String> callers(JavaClasses module, Pattern target) {
        return module.stream()
                .filter(each -> each.getCodeUnitAccessesFromSelf().stream()
                        .anyMatch(call ->
                                target.matcher(call.getTarget().getFullName()).matches()))
                .map(each -> each.getName().replaceAll(".*\\.|\\$.*", ""))
                .collect(Collectors.toCollection(TreeSet::new));
    }
}
