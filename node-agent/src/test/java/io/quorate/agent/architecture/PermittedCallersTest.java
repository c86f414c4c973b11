package io.quorate.agent.architecture;

import static org.assertj.core.api.Assertions.assertThat;

import com.tngtech.archunit.core.domain.JavaAccess;
import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.importer.ImportOption.DoNotIncludeTests;
import com.tngtech.archunit.junit.AnalyzeClasses;
import com.tngtech.archunit.junit.ArchTest;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;

/** Lists the classes that may call a method which can break S1, S2 or S4. A new caller needs a reason and a second review. */
@AnalyzeClasses(packages = "io.quorate.agent", importOptions = DoNotIncludeTests.class)
class PermittedCallersTest {
    /** Each line has a method, one caller, and the reason why that call is safe. */
    private static final String PERMITTED = """
            PostgresServer.promote               PromoteOperation         Passes the check of the lease.
            RestartSteps.promoteWithoutRecovery  PromoteOperation         Passes the check of the lease.
            RestartSteps.startAsPrimary          StartAsPrimaryOperation  Passes the check of the lease.
            StandingFence.lower                  FencePassage             Checks the lease afterwards, before it promotes.
            StandingFence.lower                  UpgradeCheckServer       Promotes a temporary server that has no TCP port.
            StandingFence.removeBehindStartLock  PrimaryStart             Checks the lease afterwards, before the server runs.
            StandingFence.removePermanently      DataDetach               Returns the data of a stopped node to the operator.
            StandingFence.removePermanently      CopiedData               Detaches a copy, at an operator's request.
            StandingFence.removePermanently      ClonedData               Recovers a private copy for a rehearsal.
            StandingFence.removePermanently      SuppliedData             Recovers data that no cluster has yet.
            StandingFence.removePermanently      UpgradeRun               Lets pg_upgrade start the renamed data on a private socket.
            StandingFence.removePermanently      DataDirectoryOwnership   Undoes its own fence when it gives up an adoption.

            PostgresServer.applySync             SyncOperation            Performs one step of SyncPlan.
            PostgresServer.applySync             StartAsPrimaryOperation  Applies the set for the record before clients are accepted.
            LiveSettings.writeStandbys           CommitWaits              Writes the set that the loop chose, and confirms its effect.
            LiveSettings.writeStandbys           ServerStart              Writes only the list that blocks commits.
            LiveSettings.writeStandbys           UpstreamSwitch           Writes only the list that blocks commits.
            LiveSettings.writeStandbys           FollowWithoutSession     Writes only the list that blocks commits.
            LiveSettings.writeStandbys           WalReceiverStop          Writes only the list that blocks commits.

            DataIncarnation.transferTo           ReplacementDirectories   Lets the Raft log decide which of two directories applies.
            DataIncarnation.assign               LocalOfflineRestore      Uses the ID that the Raft log has for the restored data.
            DataIncarnation.acceptDamage         LocalWalSteps            Implements WalSteps.
            WalSteps.acceptDamage                WalCheck                 Completes a failover that an operator has forced.

            PostgresServer.admitClients          NodeActions              Performs rule N24, which needs an established epoch.
            ClientAdmission.admit                LocalPostgresServer      Implements PostgresServer.
            ClientAdmission.write                UpstreamSwitch           Accepts read-only clients on a fenced standby.
            LiveSettings.writeAdmission          ClientAdmission          Serves the two methods above, and rejects clients.
            LiveSettings.writeAdmission          FollowWithoutSession     Only rejects clients.
            """;

    @ArchTest
    static void only_the_listed_classes_call_these_methods(JavaClasses module) {
        Set<String> permitted = PERMITTED
                .lines()
                .filter(line -> !line.isEmpty())
                .map(line -> line.replaceFirst("(\\S+) +(\\S+) .*", "$2 calls $1"))
                .collect(Collectors.toSet());
        Set<String> guarded =
                permitted.stream().map(call -> call.replaceFirst(".* ", "")).collect(Collectors.toSet());
        Set<String> calls = new TreeSet<>();
        for (JavaClass caller : module) {
            for (JavaAccess<?> access : caller.getCodeUnitAccessesFromSelf()) {
                // A call of an implementation counts as a call of its interface.
                access.getTargetOwner().getAllClassesSelfIsAssignableTo().stream()
                        .filter(owner -> !topLevelName(owner).equals(topLevelName(caller)))
                        .map(owner -> owner.getSimpleName() + "." + access.getName())
                        .filter(guarded::contains)
                        .forEach(method -> calls.add(topLevelName(caller) + " calls " + method));
            }
        }
        assertThat(calls).containsExactlyInAnyOrderElementsOf(permitted);
    }

    private static String topLevelName(JavaClass type) {
        return type.getName().replaceAll(".*\\.|\\$.*", "");
    }
}
