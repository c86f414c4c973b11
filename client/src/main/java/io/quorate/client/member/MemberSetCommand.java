package io.quorate.client.member;

import io.quorate.client.ClusterClient;
import io.quorate.client.invocation.Candidates;
import io.quorate.client.invocation.ExitCode;
import io.quorate.client.invocation.FormatWait;
import io.quorate.client.invocation.Invocation;
import io.quorate.client.invocation.NodeNameConverter;
import io.quorate.client.invocation.Requester;
import io.quorate.client.invocation.Timeouts;
import io.quorate.client.output.ProgressLine;
import io.quorate.proto.v1.ChangeMemberRequest;
import io.quorate.proto.v1.ClusterStatus;
import io.quorate.proto.v1.Member;
import io.quorate.proto.v1.MemberStatus;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.ArgGroup;
import picocli.CommandLine.Command;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;
import picocli.CommandLine.TypeConversionException;

/** Changes the attributes of a member. */
@Command(
        name = "set",
        sortOptions = false,
        description = {
            "Change the attributes of a member. Attributes that you do not specify stay unchanged.",
            "In maintenance mode you can stop, start and repair PostgreSQL yourself. The node stays read-only, is not promoted, and no commit waits for it.",
            "With --maintenance on, the command returns when the cluster no longer depends on the node."
        },
        footer = {"  clusterctl member set n2 --priority 80", "  clusterctl member set n3 --maintenance on"})
final class MemberSetCommand implements Callable<Integer> {
    private static final Duration TIMEOUT = Duration.ofMinutes(1);
    private static final Duration COMMAND_TIMEOUT = Duration.ofSeconds(10);

    private final Invocation invocation;

    @Spec
    private CommandSpec spec = CommandSpec.create();

    @Parameters(paramLabel = "NODE", converter = NodeNameConverter.class, description = "Name of the node.")
    private String node = "";

    @ArgGroup
    private final PriorityOptions choice = new PriorityOptions();

    @ArgGroup
    private final SyncOptions acknowledging = new SyncOptions();

    @Option(
            names = "--maintenance",
            paramLabel = "on|off",
            converter = OnOrOff.class,
            completionCandidates = Names.class,
            description = "Turn maintenance mode on (you manage PostgreSQL) or off (the agent manages it).")
    private @Nullable Switch maintenance;

    @Option(names = "--site", paramLabel = "SITE", description = "Data center of the node, or none.")
    private @Nullable String site;

    @ArgGroup
    private final UpstreamOptions streaming = new UpstreamOptions();

    @Option(
            names = "--few-standbys",
            description = "Proceed even if too few standbys remain for writes (durability strict) or for a failover.")
    private boolean mayStandbysBeFew;

    @Option(names = "--dry-run", description = "Only check whether the operation is possible.")
    private boolean isDryRun;

    /** The options that control whether the node is promoted. */
    static final class PriorityOptions {
        @Option(
                names = "--priority",
                paramLabel = "0-100",
                description =
                        "Failover priority. Among standbys with the same WAL, the highest is promoted; 0 means never.")
        private @Nullable Integer priority;

        @Option(
                names = "--no-failover",
                description = "Never promote the node automatically. Equivalent to --priority 0.")
        private boolean isNever;
    }

    /** The options that control whether the node can be a synchronous standby. */
    static final class SyncOptions {
        @Option(names = "--sync", description = "Allow the node to be a synchronous standby.")
        private boolean mayAcknowledge;

        @Option(names = "--no-sync", description = "Never use the node as a synchronous standby.")
        private boolean neverAcknowledges;
    }

    /** The options that control from which node the standby streams. */
    static final class UpstreamOptions {
        @Option(
                names = "--upstream",
                paramLabel = "NODE",
                converter = NodeNameConverter.class,
                description = "Stream from this standby whenever it is available.")
        private String upstream = "";

        @Option(names = "--no-upstream", description = "Always stream from the primary.")
        private boolean isDirect;
    }

    /** The completion candidates for {@code --maintenance}. */
    static final class Names extends Candidates {
        Names() {
            super(List.of("on", "off"));
        }
    }

    /** The value of an on/off option. It is not a boolean, because picocli accepts only true and false for those. */
    enum Switch {
        ON,
        OFF
    }

    /** Parses an on/off value. */
    static final class OnOrOff implements ITypeConverter<Switch> {
        @Override
        public Switch convert(String text) {
            return switch (text) {
                case "on" -> Switch.ON;
                case "off" -> Switch.OFF;
                default -> throw new TypeConversionException("'" + text + "', expected on or off");
            };
        }
    }

    MemberSetCommand(Invocation invocation) {
        this.invocation = invocation;
    }

    @Override
    public Integer call() {
        ChangeMemberRequest request = request();
        boolean changesPlacement = request.hasSite() || request.hasUpstream();
        if (!changesPlacement && !request.hasPriority() && !request.hasMayAcknowledge() && !request.hasMaintenance()) {
            throw new ParameterException(
                    spec.commandLine(),
                    "no change specified for '" + node
                            + "': expected --priority, --no-failover, --sync, --no-sync, --site, --upstream, --no-upstream or --maintenance");
        }
        Timeouts waiting = Timeouts.of(invocation.timeout(TIMEOUT));
        try (ClusterClient client = invocation.connect()) {
            return FormatWait.ifSitesAreUsed(
                            changesPlacement,
                            invocation,
                            client,
                            () -> invocation.report(
                                    client.changeMember(request, invocation.atLeast(COMMAND_TIMEOUT)),
                                    member -> changed(client, member, waiting)))
                    .number();
        }
    }

    private ChangeMemberRequest request() {
        ChangeMemberRequest.Builder request = ChangeMemberRequest.newBuilder()
                .setNode(node)
                .setFewStandbys(mayStandbysBeFew)
                .setRequestedBy(Requester.name())
                .setDryRun(isDryRun);
        if (choice.isNever) {
            request.setPriority(0);
        } else if (choice.priority != null) {
            request.setPriority(choice.priority);
        }
        if (acknowledging.mayAcknowledge || acknowledging.neverAcknowledges) {
            request.setMayAcknowledge(acknowledging.mayAcknowledge);
        }
        if (maintenance != null) {
            request.setMaintenance(maintenance == Switch.ON);
        }
        if (site != null) {
            request.setSite(site.equals("none") ? "" : site);
        }
        if (streaming.isDirect || !streaming.upstream.isEmpty()) {
            request.setUpstream(streaming.upstream);
        }
        return request.build();
    }

    private ExitCode changed(ClusterClient client, Member member, Timeouts waiting) {
        boolean isAwaited = maintenance == Switch.ON && !isDryRun;
        Optional<String> missing = isAwaited ? await(client, waiting) : Optional.empty();
        invocation.result(
                () -> MemberText.setJson(member, isDryRun, missing), () -> MemberText.set(member, isDryRun, missing));
        return missing.isEmpty() ? ExitCode.OK : ExitCode.OUTCOME_UNKNOWN;
    }

    /** Waits until the node is in maintenance. Returns what still prevents that at the timeout, or empty on success. */
    private Optional<String> await(ClusterClient client, Timeouts waiting) {
        Consumer<String> print =
                reason -> invocation.progress(ProgressLine.of(waiting.elapsed().toMillis(), "maintenance", reason));
        return invocation
                .progressWait(TIMEOUT)
                .untilStatus(client, this::missing, print)
                .obstacle();
    }

    private Optional<String> missing(ClusterStatus status) {
        return status.getMembersList().stream()
                        .filter(member -> member.getMember().getName().equals(node))
                        .anyMatch(MemberStatus::getInMaintenance)
                ? Optional.empty()
                : Optional.of("commits or the next election still depend on " + node);
    }
}
