package io.quorate.client.server;

import io.quorate.client.ClusterClient;
import io.quorate.client.Outcome;
import io.quorate.client.invocation.Candidates;
import io.quorate.client.invocation.Confirmation;
import io.quorate.client.invocation.ConfirmationOptions;
import io.quorate.client.invocation.ExitCode;
import io.quorate.client.invocation.Invocation;
import io.quorate.client.invocation.LossOptions;
import io.quorate.client.invocation.NodeNameConverter;
import io.quorate.client.model.DataNodes;
import io.quorate.client.schedule.AtOption;
import io.quorate.common.status.PendingSettings;
import io.quorate.common.status.RollingRestartPlan;
import io.quorate.common.status.SourceStatus;
import io.quorate.proto.v1.ClusterStatus;
import io.quorate.proto.v1.ScheduledTask;
import io.quorate.proto.v1.ScheduledTask.Kind;
import io.quorate.proto.v1.SwitchoverLosses;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.function.Predicate;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** Restarts PostgreSQL on one node after another. */
@Command(
        name = "restart",
        sortOptions = false,
        description = {
            "Restart PostgreSQL on one node, or on all nodes in turn. Standbys go first, each after the previous one is streaming again.",
            "The primary goes last, with a switchover to a standby. The command stops if a node does not come back.",
            "If max_connections or a similar parameter was lowered, the primary is restarted first, without a switchover.",
            "It is also restarted without a switchover if every standby is unfit, an unlogged table exists, or a logical replication slot is unprotected."
        },
        footer = {"  clusterctl restart n2", "  clusterctl restart --pending", "  clusterctl restart --pending --at +8h"
        })
public final class RestartCommand implements Callable<Integer> {
    private static final Duration STATUS_TIMEOUT = Duration.ofSeconds(10);

    private final Invocation invocation;

    @Spec
    private CommandSpec spec = CommandSpec.create();

    @Parameters(
            arity = "0..1",
            paramLabel = "NODE",
            converter = NodeNameConverter.class,
            description = "Restart only this node. Default: all data nodes.")
    private String node = "";

    @Option(
            names = "--role",
            paramLabel = "ROLE",
            completionCandidates = Roles.class,
            description = "Restart only the nodes that currently have this role: standby or primary.")
    private String role = "";

    @Option(names = "--pending", description = "Restart only the nodes that have parameters pending a restart.")
    private boolean isPending;

    @Option(
            names = "--in-place",
            description =
                    "Restart the primary without a switchover, which keeps its timeline and its unlogged tables. Its sessions end, and connections fail until it is running again. Clients of PgBouncer wait instead.")
    private boolean isInPlace;

    @Option(
            names = {"--few-standbys", "--let-writes-wait"},
            description = "Restart a standby even if commits must wait for it, as in a two-node cluster.")
    private boolean mayWritesWait;

    @Mixin
    private final LossOptions losses = new LossOptions();

    @Mixin
    private final AtOption at = new AtOption();

    @Mixin
    private final ConfirmationOptions steps = new ConfirmationOptions();

    public RestartCommand(Invocation invocation) {
        this.invocation = invocation;
    }

    @Override
    public Integer call() {
        if (Stream.of(!node.isEmpty(), !role.isEmpty(), isPending)
                        .filter(given -> given)
                        .count()
                > 1) {
            throw new ParameterException(
                    spec.commandLine(), "NODE, --role and --pending are mutually exclusive: specify only one");
        }
        if (!role.isEmpty() && !Roles.ALL.contains(role)) {
            throw new ParameterException(
                    spec.commandLine(),
                    "invalid value \"" + role + "\" for --role: expected one of " + String.join(", ", Roles.ALL));
        }
        if (at.isGiven()) {
            losses.rejectForSchedule(spec.commandLine());
            return at.schedule(invocation, spec.commandLine(), steps, scheduledTask());
        }
        boolean mustAsk = Confirmation.isNeeded(invocation, spec.commandLine(), steps);
        try (ClusterClient client = invocation.connect()) {
            return invocation
                    .report(
                            client.status(invocation.atLeast(STATUS_TIMEOUT)),
                            status -> restart(client, status, mustAsk))
                    .number();
        }
    }

    private ScheduledTask scheduledTask() {
        Kind kind;
        if (!node.isEmpty()) {
            kind = Kind.KIND_RESTART_NODE;
        } else if (!role.isEmpty()) {
            kind = role.equals(Roles.PRIMARY) ? Kind.KIND_RESTART_PRIMARY : Kind.KIND_RESTART_STANDBYS;
        } else {
            kind = isPending ? Kind.KIND_RESTART_PENDING : Kind.KIND_RESTART_ALL;
        }
        return ScheduledTask.newBuilder()
                .setKind(kind)
                .setNode(node)
                .setInPlace(isInPlace)
                .setLetWritesWait(mayWritesWait)
                .build();
    }

    private ExitCode restart(ClusterClient client, ClusterStatus status, boolean mustAsk) {
        ExitCode confirmed = invocation.confirmed(status.getSource(), "nothing was restarted");
        if (confirmed != ExitCode.OK) {
            return confirmed;
        }
        PendingSettings pending = RollingRestart.pending(client, status);
        return invocation.report(chosen(status, pending), isChosen -> {
            RollingRestartPlan plan = plan(client, status, isChosen, pending);
            RollingRestart roll = new RollingRestart(invocation, client, status, plan, mayWritesWait, losses);
            ExitCode possible = roll.check();
            if (possible != ExitCode.OK || steps.isDryRun()) {
                return possible == ExitCode.OK ? printPlan(plan, roll.text()) : possible;
            }
            boolean isRefused = mustAsk
                    && !plan.nodes().isEmpty()
                    && !Confirmation.isGiven(invocation, roll.text().question(status.getCluster()));
            return isRefused ? ExitCode.REFUSED : roll.run();
        });
    }

    /** Plans a restart in place if a switchover would lose data. If the primary does not answer, the switchover checks that itself. */
    private RollingRestartPlan plan(
            ClusterClient client, ClusterStatus status, Predicate<String> isChosen, PendingSettings pending) {
        RollingRestartPlan usual = RollingRestartPlan.of(status, isChosen, isInPlace, pending);
        Optional<String> loss = usual.primary()
                .filter(_ -> !usual.isInPlace())
                .flatMap(primary -> client.switchoverLosses(status, primary, STATUS_TIMEOUT)
                                instanceof Outcome.Done<SwitchoverLosses> done
                        ? unacceptedLoss(done.value())
                        : Optional.empty());
        loss.ifPresent(
                what -> invocation.progress("the primary is restarted in place, because a switchover would " + what));
        return loss.isPresent() ? RollingRestartPlan.of(status, isChosen, true, pending) : usual;
    }

    private Optional<String> unacceptedLoss(SwitchoverLosses found) {
        if (found.getHasUnloggedTables() && !losses.acceptsUnloggedLoss()) {
            return Optional.of("empty the unlogged tables");
        }
        return found.getUnprotectedSlotsCount() == 0 || losses.acceptsSlotLoss()
                ? Optional.empty()
                : Optional.of(
                        "lose these unprotected logical slots: " + String.join(", ", found.getUnprotectedSlotsList()));
    }

    private ExitCode printPlan(RollingRestartPlan plan, RestartText text) {
        String line = plan.nodes().isEmpty() ? text.result(0, 0) : text.possible();
        invocation.result(() -> text.json(true, 0, Optional.empty(), 0), () -> line);
        return ExitCode.OK;
    }

    private Outcome<Predicate<String>> chosen(ClusterStatus status, PendingSettings pending) {
        List<String> all = DataNodes.names(status);
        if (isPending) {
            return withPendingRestart(RollingRestartPlan.managedNodes(status), status.getPrimary(), pending);
        }
        if (!node.isEmpty() && !all.contains(node)) {
            return new Outcome.Invalid<>("invalid value \"" + node + "\" for NODE: expected one of the data nodes "
                    + String.join(", ", all));
        }
        if (!node.isEmpty()) {
            return new Outcome.Done<>(node::equals);
        }
        List<String> managed = RollingRestartPlan.managedNodes(status);
        boolean wantsPrimary = role.equals(Roles.PRIMARY);
        if (wantsPrimary && SourceStatus.isFollowing(status)) {
            return new Outcome.Refused<>(SourceStatus.NO_PRIMARY);
        }
        return new Outcome.Done<>(
                name -> managed.contains(name) && (role.isEmpty() || wantsPrimary == name.equals(status.getPrimary())));
    }

    /**
     * Selects the nodes with a pending restart. Fails if a node cannot be queried, because it might need a restart too.
     */
    private static Outcome<Predicate<String>> withPendingRestart(
            List<String> all, String primary, PendingSettings pending) {
        return all.stream()
                .filter(name -> !pending.byNode().containsKey(name))
                .findFirst()
                .<Outcome<Predicate<String>>>map(name -> new Outcome.Unreached<>("could not determine whether " + name
                        + " has a pending restart: its agent or its PostgreSQL server does not respond"))
                .orElseGet(() -> new Outcome.Done<>(name -> all.contains(name) && pending.needsRestart(name, primary)));
    }

    /** The completion candidates for {@code --role}. */
    static final class Roles extends Candidates {
        static final String PRIMARY = "primary";
        static final List<String> ALL = List.of("standby", PRIMARY);

        Roles() {
            super(ALL);
        }
    }
}
