package io.quorate.client.access;

import io.quorate.client.ClusterClient;
import io.quorate.client.Outcome;
import io.quorate.client.invocation.Confirmation;
import io.quorate.client.invocation.ConfirmationOptions;
import io.quorate.client.invocation.ExitCode;
import io.quorate.client.invocation.FormatWait;
import io.quorate.client.invocation.Invocation;
import io.quorate.client.invocation.ProgressWait;
import io.quorate.client.invocation.Requester;
import io.quorate.client.invocation.UsageException;
import io.quorate.client.output.DisplayNames;
import io.quorate.client.output.JsonText;
import io.quorate.proto.v1.AccessStatus;
import io.quorate.proto.v1.AuthorityRotation;
import io.quorate.proto.v1.ClientCertificate;
import io.quorate.proto.v1.ClusterStatus;
import io.quorate.proto.v1.NodeAccess;
import io.quorate.proto.v1.RotateAuthorityRequest;
import io.quorate.proto.v1.RotateAuthorityRequest.Goal;
import io.quorate.proto.v1.StatusSource;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** Requests a rotation of the certificate authority, and waits until the agents have carried it out. */
@Command(
        name = "rotate-ca",
        sortOptions = false,
        description = {
            "Replace the cluster's certificate authority (CA) on all nodes while clients keep writing.",
            "This invalidates the client certificates and join tokens of the current CA. Use --prepare first if other hosts need the new CA."
        },
        footer = {"  clusterctl access rotate-ca --prepare", "  clusterctl access rotate-ca"})
final class RotateAuthorityCommand implements Callable<Integer> {
    private static final Duration TIMEOUT = Duration.ofMinutes(2);
    private static final Duration REQUEST_TIMEOUT = Duration.ofSeconds(20);
    private static final Duration STATUS_TIMEOUT = Duration.ofSeconds(3);

    private final Invocation invocation;

    @Spec
    private CommandSpec spec = CommandSpec.create();

    @Option(
            names = "--prepare",
            description =
                    "Stop when the nodes trust both CAs. Client certificates that you issue from then on work before and after the rotation.")
    private boolean isPreparation;

    @Option(names = "--cancel", description = "Discard a prepared CA, and keep the current one.")
    private boolean isCancellation;

    @Mixin
    private final ConfirmationOptions confirmation = new ConfirmationOptions();

    RotateAuthorityCommand(Invocation invocation) {
        this.invocation = invocation;
    }

    @Override
    public Integer call() {
        if (isPreparation && isCancellation) {
            throw new UsageException("--prepare and --cancel cannot be used together");
        }
        try (ClusterClient client = invocation.connect()) {
            return invocation
                    .report(
                            FormatWait.await(invocation, client),
                            status -> invocation.report(send(client, true), plan -> rotate(client, status, plan)))
                    .number();
        }
    }

    private Outcome<AuthorityRotation> send(ClusterClient client, boolean isDryRun) {
        Goal goal = isCancellation ? Goal.GOAL_CANCEL : Goal.GOAL_COMPLETE;
        return client.rotateAuthority(
                RotateAuthorityRequest.newBuilder()
                        .setGoal(isPreparation ? Goal.GOAL_PREPARE : goal)
                        .setRequestedBy(Requester.name())
                        .setDryRun(isDryRun)
                        .build(),
                invocation.atLeast(REQUEST_TIMEOUT));
    }

    private ExitCode rotate(ClusterClient client, ClusterStatus status, AuthorityRotation plan) {
        if (!isPreparation) {
            warn(status.getAccess(), plan);
        }
        if (!isPreparation
                && !isCancellation
                && DisplayNames.isPaused(status.getPause()).orElse(false)) {
            invocation.progress(
                    "warning: the cluster is paused, so PostgreSQL keeps its current certificate until you resume it");
        }
        if (confirmation.isDryRun()) {
            print(plan.getAuthority(), RotationState.DRY_RUN);
            return ExitCode.OK;
        }
        String question = (isCancellation ? "Discard the new" : "Replace the") + " certificate authority of cluster "
                + status.getCluster() + "?";
        if (!isPreparation
                && Confirmation.isNeeded(invocation, spec.commandLine(), confirmation)
                && !Confirmation.isGiven(invocation, question)) {
            return ExitCode.REFUSED;
        }
        invocation.continuesIfInterrupted(
                isCancellation ? "cancellation" : "rotation",
                isCancellation ? "" : "clusterctl access rotate-ca --cancel");
        return invocation.report(send(client, false), rotation -> {
            RotationState state = await(rotation.getAuthority());
            print(rotation.getAuthority(), state);
            if (state == RotationState.RUNNING) {
                return ExitCode.OUTCOME_UNKNOWN;
            }
            return (state == RotationState.CANCELLED) == isCancellation ? ExitCode.OK : ExitCode.REFUSED;
        });
    }

    private void warn(AccessStatus access, AuthorityRotation plan) {
        List<String> names = access.getCertificatesList().stream()
                .filter(entry -> !entry.hasRevocation())
                .map(AccessStatus.Entry::getCertificate)
                .filter(each -> each.getExpiresAtMs() >= System.currentTimeMillis())
                .filter(each -> each.getAuthority().equals(plan.getAuthority()) == isCancellation)
                .map(ClientCertificate::getName)
                .sorted()
                .distinct()
                .toList();
        if (!names.isEmpty()) {
            invocation.progress(
                    "warning: client certificates of these users will stop working: " + String.join(", ", names));
        }
        if (!isCancellation) {
            invocation.progress(
                    "warning: programs that verify the nodes with a copy of authority.pem, such as applications with sslmode=verify-full, cannot connect unless their copy was made after --prepare");
        }
    }

    /** The state of the rotation, and what it is waiting for if it is running. */
    private record Observation(RotationState state, String reason) {
        Optional<String> obstacle() {
            return state == RotationState.RUNNING
                    ? Optional.of(reason.isEmpty() ? "the rotation is running" : "the rotation is waiting: " + reason)
                    : Optional.empty();
        }
    }

    private RotationState await(String authority) {
        ProgressWait wait = invocation.progressWait(TIMEOUT);
        Observation last =
                wait.until(() -> observe(authority, wait.requestTimeout(STATUS_TIMEOUT)), Observation::obstacle);
        last.obstacle().ifPresent(invocation::progress);
        return last.state();
    }

    private Observation observe(String authority, Duration timeout) {
        // The agent on this node replaces the client certificate file at each step.
        try (ClusterClient client = invocation.reconnect()) {
            Outcome<ClusterStatus> outcome = client.status(timeout);
            if (outcome instanceof Outcome.Done<ClusterStatus> done
                    && done.value().getSource() == StatusSource.STATUS_SOURCE_QUORUM) {
                RotationState state = RotationState.of(authority, done.value().getAccess());
                return new Observation(state, state == RotationState.RUNNING ? obstacles(client, done.value()) : "");
            }
            return new Observation(
                    RotationState.RUNNING, outcome.obstacle().orElse("no majority of the agents is responding"));
        }
    }

    private static String obstacles(ClusterClient client, ClusterStatus status) {
        String node = status.getCoordinator();
        return client.nodeAccess(status, Set.of(node), STATUS_TIMEOUT).get(node)
                        instanceof Outcome.Done<NodeAccess> done
                ? String.join("; ", done.value().getRotationObstaclesList())
                : "";
    }

    private void print(String authority, RotationState state) {
        invocation.result(
                () -> JsonText.of(json -> json.object(fields -> {
                    fields.field("authority", DisplayNames.orNull(authority));
                    fields.field("state", state.name().toLowerCase(Locale.ROOT));
                })),
                () -> state.describe(authority) + "\n");
    }
}
