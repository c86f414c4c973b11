package io.quorate.client.primary;

import io.quorate.client.ClusterClient;
import io.quorate.client.invocation.ConfirmationOptions;
import io.quorate.client.invocation.FormatWait;
import io.quorate.client.invocation.Invocation;
import io.quorate.client.invocation.LossOptions;
import io.quorate.client.invocation.NodeNameConverter;
import io.quorate.client.invocation.Requester;
import io.quorate.client.schedule.AtOption;
import io.quorate.proto.v1.ScheduledTask;
import io.quorate.proto.v1.SwitchoverRequest;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/** Moves the primary role to another node, with the cooperation of the old primary. */
@Command(
        name = "switchover",
        sortOptions = false,
        description = {
            "Make another node the primary.",
            "No commit is lost, but the sessions on the old primary end.",
            "The command is refused while an unlogged table has rows or a logical replication slot is unprotected, unless an option accepts that loss.",
            "If a step fails before the old primary has released its lease, it remains the primary."
        },
        footer = {
            "  clusterctl switchover",
            "  clusterctl switchover --to n2 --yes",
            "  clusterctl switchover --to n2 --at '2027-01-09 02:00'"
        })
public final class SwitchoverCommand implements Callable<Integer> {
    private final Invocation invocation;

    @Spec
    private CommandSpec spec = CommandSpec.create();

    @Option(
            names = "--to",
            paramLabel = "NODE",
            converter = NodeNameConverter.class,
            description = "Node to promote. Default: the best standby.")
    private String target = "";

    @Option(names = "--to-site", paramLabel = "SITE", description = "Promote the best standby of this site.")
    private @Nullable String site;

    @Option(
            names = "--accept-unfit",
            description =
                    "Switch over although the node of --to cannot serve all its data, as in a planned system upgrade that changes a collation.")
    private boolean acceptsUnfit;

    @Mixin
    private final LossOptions losses = new LossOptions();

    @Mixin
    private final AtOption at = new AtOption();

    @Mixin
    private final ConfirmationOptions steps = new ConfirmationOptions();

    public SwitchoverCommand(Invocation invocation) {
        this.invocation = invocation;
    }

    @Override
    public Integer call() {
        if (site != null && (site.isEmpty() || at.isGiven() || !target.isEmpty())) {
            throw new ParameterException(
                    spec.commandLine(),
                    "--to-site requires the name of a site, and cannot be combined with --to or --at");
        }
        if (acceptsUnfit && (target.isEmpty() || at.isGiven())) {
            throw new ParameterException(
                    spec.commandLine(), "--accept-unfit requires --to, and cannot be combined with --at");
        }
        if (at.isGiven()) {
            losses.rejectForSchedule(spec.commandLine());
            ScheduledTask task = ScheduledTask.newBuilder()
                    .setKind(ScheduledTask.Kind.KIND_SWITCHOVER)
                    .setNode(target)
                    .build();
            return at.schedule(invocation, spec.commandLine(), steps, task);
        }
        SwitchoverRequest request = SwitchoverRequest.newBuilder()
                .setTo(target)
                .setToSite(site == null ? "" : site)
                .setDryRun(steps.isDryRun())
                .setAcceptSlotLoss(losses.acceptsSlotLoss())
                .setAcceptUnloggedLoss(losses.acceptsUnloggedLoss())
                .setAcceptUnfit(acceptsUnfit)
                .setRequestedBy(Requester.name())
                .build();
        try (ClusterClient client = invocation.connect()) {
            PrimaryChangeRunner run =
                    new PrimaryChangeRunner(invocation, client, new SwitchoverText("switchover", steps.isDryRun()));
            return FormatWait.ifSitesAreUsed(
                            site != null,
                            invocation,
                            client,
                            () -> run.confirmed(spec.commandLine(), steps, this::question)
                                    .orElseGet(() -> run.follow(
                                            (phases, timeout) -> client.switchover(request, phases, timeout))))
                    .number();
        }
    }

    private String question(String cluster, String primary) {
        return "Switch over cluster " + cluster + " from " + primary + " to "
                + (target.isEmpty() ? "its best standby" : target) + (site == null ? "" : " in site " + site)
                + "? Sessions end" + (losses.acceptsUnloggedLoss() ? ", and unlogged tables are emptied." : ".");
    }
}
