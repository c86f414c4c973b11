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
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

@AnalyzeClasses(packages = "io.quorate.agent", importOptions = DoNotIncludeTests.class)
class ArchitectureTest {
    /** All packages, lowest first. */
    private static final List<String> PACKAGES = List.of(
            "io.quorate.agent.os",
            "io.quorate.agent.os.scheduling",
            "io.quorate.agent.pki",
            "io.quorate.agent.observation",
            "io.quorate.agent.decision.sync",
            "io.quorate.agent.decision",
            "io.quorate.agent.decision.operator",
            "io.quorate.agent.decision.source",
            "io.quorate.agent.postgres.format",
            "io.quorate.agent.disk",
            "io.quorate.agent.fencing",
            "io.quorate.agent.events",
            "io.quorate.agent.postgres",
            "io.quorate.agent.operations",
            "io.quorate.agent.postgres.datadir",
            "io.quorate.agent.postgres.session",
            "io.quorate.agent.postgres.wal",
            "io.quorate.agent.postgres.config",
            "io.quorate.agent.postgres.health",
            "io.quorate.agent.postgres.archive",
            "io.quorate.agent.postgres.repair",
            "io.quorate.agent.backup.schedule",
            "io.quorate.agent.backup.model",
            "io.quorate.agent.postgres.fetch",
            "io.quorate.agent.postgres.rewind",
            "io.quorate.agent.postgres.slots",
            "io.quorate.agent.postgres.progress",
            "io.quorate.agent.postgres.lifecycle",
            "io.quorate.agent.postgres.catchup",
            "io.quorate.agent.postgres.rejoin",
            "io.quorate.agent.postgres.monitor",
            "io.quorate.agent.upgrade.staging",
            "io.quorate.agent.upgrade.standby",
            "io.quorate.agent.postgres.local",
            "io.quorate.agent.config",
            "io.quorate.agent.transport",
            "io.quorate.agent.peer",
            "io.quorate.agent.recovery",
            "io.quorate.agent.service",
            "io.quorate.agent.loop.eager",
            "io.quorate.agent.loop",
            "io.quorate.agent.rpc",
            "io.quorate.agent.backup.engine",
            "io.quorate.agent.backup",
            "io.quorate.agent.upgrade.model",
            "io.quorate.agent.upgrade.check",
            "io.quorate.agent.backup.restore",
            "io.quorate.agent.upgrade",
            "io.quorate.agent.settings",
            "io.quorate.agent.reconcile",
            "io.quorate.agent.health",
            "io.quorate.agent.adoption",
            "io.quorate.agent.adoption.importer",
            "io.quorate.agent.support",
            "io.quorate.agent.detach",
            "io.quorate.agent.routing",
            "io.quorate.agent.api",
            "io.quorate.agent.schedule",
            "io.quorate.agent.source",
            "io.quorate.agent.access",
            "io.quorate.agent.bootstrap",
            "io.quorate.agent.http",
            "io.quorate.agent.http.ui",
            "io.quorate.agent.cli",
            "io.quorate.agent.node",
            "io.quorate.agent");

    @ArchTest
    static void each_package_uses_only_those_listed_before_it(JavaClasses module) {
        classes().should().resideInAnyPackage(PACKAGES.toArray(String[]::new)).check(module);
        for (int i = 0; i < PACKAGES.size() - 1; i++) {
            noClasses()
                    .that()
                    .resideInAPackage(PACKAGES.get(i))
                    .should()
                    .dependOnClassesThat()
                    .resideInAnyPackage(PACKAGES.subList(i + 1, PACKAGES.size()).toArray(String[]::new))
                    .check(module);
        }
    }

    @ArchTest
    static final ArchRule observation_and_decision_are_pure = Purity.pure(
            List.of("io.quorate.agent.observation..", "io.quorate.agent.decision.."),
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
            .that(not(resideInAnyPackage("io.quorate.agent.os..", "io.quorate.agent.fencing")))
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
                    "io.quorate.agent.adoption",
                    "io.quorate.agent.backup..",
                    "io.quorate.agent.detach",
                    "io.quorate.agent.reconcile",
                    "io.quorate.agent.settings",
                    "io.quorate.agent.source",
                    "io.quorate.agent.upgrade..")))
            .should()
            .dependOnClassesThat(resideInAnyPackage("java.sql..", "javax.sql..", "org.postgresql.."));

    @ArchTest
    static final ArchRule the_control_loop_uses_only_the_postgresql_port = noClasses()
            .that(resideInAnyPackage(
                    "io.quorate.agent.loop..",
                    "io.quorate.agent.peer",
                    "io.quorate.agent.fencing",
                    "io.quorate.agent.transport",
                    "io.quorate.agent.recovery"))
            .should()
            .dependOnClassesThat(resideInAnyPackage("io.quorate.agent.postgres.*..", "io.quorate.agent.upgrade.."))
            .because("the simulation replaces everything behind the port");

    @ArchTest
    static final ArchRule only_packages_that_call_or_serve_other_programs_use_grpc = noClasses()
            .that(not(resideInAnyPackage(
                    "io.quorate.agent",
                    "io.quorate.agent.access",
                    "io.quorate.agent.api",
                    "io.quorate.agent.backup",
                    "io.quorate.agent.backup.restore",
                    "io.quorate.agent.bootstrap",
                    "io.quorate.agent.http.ui",
                    "io.quorate.agent.node",
                    "io.quorate.agent.peer",
                    "io.quorate.agent.routing",
                    "io.quorate.agent.rpc",
                    "io.quorate.agent.schedule",
                    "io.quorate.agent.settings",
                    "io.quorate.agent.source",
                    "io.quorate.agent.transport",
                    "io.quorate.agent.upgrade")))
            .should()
            .dependOnClassesThat(resideInAnyPackage("io.grpc..", "io.quorate.proto..", "com.google.protobuf.."));

    @ArchTest
    static final ArchRule http_cannot_change_anything = noClasses()
            .that(resideInAnyPackage("io.quorate.agent.http.."))
            .should()
            .dependOnClassesThat(resideInAnyPackage(
                            "io.quorate.agent.adoption..",
                            "io.quorate.agent.backup..",
                            "io.quorate.agent.detach",
                            "io.quorate.agent.fencing",
                            "io.quorate.agent.loop..",
                            "io.quorate.agent.os..",
                            "io.quorate.agent.peer",
                            "io.quorate.agent.postgres..",
                            "io.quorate.agent.reconcile",
                            "io.quorate.agent.recovery",
                            "io.quorate.agent.settings",
                            "io.quorate.agent.upgrade..")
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
