package io.quorate.client.slot;

import io.quorate.client.ClusterClient;
import io.quorate.client.Outcome;
import io.quorate.client.invocation.ExitCode;
import io.quorate.client.invocation.Invocation;
import io.quorate.client.invocation.ParentCommand;
import io.quorate.common.status.SourceStatus;
import io.quorate.proto.v1.ClusterStatus;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.function.Function;
import picocli.CommandLine.Command;

/** Groups the subcommands for replication slots. It does nothing by itself. */
@Command(
        name = "slot",
        sortOptions = false,
        description = {
            "List, create, protect and drop replication slots.",
            "A protected slot survives a switchover or a failover."
        },
        synopsisSubcommandLabel = "COMMAND",
        footer = {"  clusterctl slot list", "  clusterctl slot protect orders_sub"})
public final class SlotCommand extends ParentCommand {
    static final Duration STATUS_TIMEOUT = Duration.ofSeconds(3);
    private static final Duration CHANGE_TIMEOUT = Duration.ofMinutes(1);

    @Override
    public List<Callable<Integer>> subcommands(Invocation invocation) {
        return List.of(
                new SlotListCommand(invocation),
                new SlotCreateCommand(invocation),
                new SlotProtectCommand(invocation),
                new SlotDropCommand(invocation));
    }

    /** Returns the status if it shows the slots, which needs a primary whose agent reports them. */
    static Outcome<ClusterStatus> withSlots(ClusterStatus status) {
        if (status.getPrimary().isEmpty()) {
            return new Outcome.Refused<>(
                    SourceStatus.whyNoPrimary(status, "the cluster has no primary: see 'clusterctl status'"));
        }
        boolean isReported = status.getMembersList().stream()
                .filter(member -> member.getMember().getName().equals(status.getPrimary()))
                .allMatch(member -> member.getStatus().hasSlots());
        return isReported
                ? new Outcome.Done<>(status)
                : new Outcome.Refused<>("the agents do not report replication slots: upgrade them first");
    }

    /** Waits until the primary has acted on the changed settings, and returns the exit code. */
    static int awaitPrimary(
            Invocation invocation, ClusterClient client, Function<ClusterStatus, Optional<String>> obstacle) {
        Outcome<ClusterStatus> end = invocation
                .progressWait(CHANGE_TIMEOUT)
                .untilStatus(
                        client,
                        status -> {
                            if (SourceStatus.isFollowing(status)) {
                                invocation.progress(
                                        "clusterctl: only the settings were changed, because a standby cluster has no primary");
                                return Optional.empty();
                            }
                            return withSlots(status).obstacle().or(() -> obstacle.apply(status));
                        },
                        reason -> invocation.progress("clusterctl: waiting, because " + reason));
        return invocation.report(end, status -> ExitCode.OK).number();
    }
}
