package io.quorate.client.member;

import io.quorate.client.ClusterClient;
import io.quorate.client.Outcome;
import io.quorate.client.invocation.Candidates;
import io.quorate.client.invocation.ExitCode;
import io.quorate.client.invocation.Invocation;
import io.quorate.client.invocation.NodeNameConverter;
import io.quorate.client.invocation.Requester;
import io.quorate.client.invocation.Timeouts;
import io.quorate.client.output.ProgressLine;
import io.quorate.proto.v1.ChangeMemberRequest;
import io.quorate.proto.v1.ClusterStatus;
import io.quorate.proto.v1.Member;
import io.quorate.proto.v1.MemberStatus;
import io.quorate.proto.v1.StatusSource;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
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

/** Gives a member another part to play. */
@Command(
        name = "set",
        sortOptions = false,
        description = {
            "Changes what part a node has to play. What is not named stays as it is.",
            "In maintenance its PostgreSQL is yours: stop it, start it, repair it. Nobody chooses the node or waits for it, and it stays read-only.",
            "The command returns when nothing rests on the node any more."
        },
        footer = {"  clusterctl member set n2 --priority 80", "  clusterctl member set n3 --maintenance on"})
final class MemberSetCommand implements Callable<Integer> {
    private static final Duration TIMEOUT = Duration.ofMinutes(1);
    private static final Duration QUESTION = Duration.ofSeconds(3);
    private static final Duration ORDER = Duration.ofSeconds(10);

    private final Invocation invocation;

    @Spec
    private CommandSpec spec = CommandSpec.create();

    @Parameters(paramLabel = "NODE", converter = NodeNameConverter.class, description = "Its name.")
    private String node = "";

    @ArgGroup
    private final Choice choice = new Choice();

    @ArgGroup
    private final Acknowledging acknowledging = new Acknowledging();

    @Option(
            names = "--maintenance",
            paramLabel = "on|off",
            converter = OnOrOff.class,
            completionCandidates = Names.class,
            description = "Its PostgreSQL is looked after by you, or by its agent.")
    private @Nullable Switch maintenance;

    @Option(
            names = "--few-standbys",
            description = "Also where too few standbys are left for writes (durability strict) or for a failover.")
    private boolean mayStandbysBeFew;

    @Option(names = "--dry-run", description = "Only check whether it is possible.")
    private boolean isDryRun;

    /** Whether it is chosen as primary. */
    static final class Choice {
        @Option(
                names = "--priority",
                paramLabel = "0-100",
                description = "Among standbys that hold equally much the higher is chosen; 0 is never.")
        private @Nullable Integer priority;

        @Option(names = "--no-failover", description = "It is never chosen: the same as --priority 0.")
        private boolean isNever;
    }

    /** Whether writes wait for its standby. */
    static final class Acknowledging {
        @Option(names = "--sync", description = "Writes may wait for its standby.")
        private boolean mayAcknowledge;

        @Option(names = "--no-sync", description = "No write waits for its standby.")
        private boolean neverAcknowledges;
    }

    /** What a shell may complete. */
    static final class Names extends Candidates {
        Names() {
            super(List.of("on", "off"));
        }
    }

    /** Not a boolean: picocli takes no other words for those than true and false. */
    enum Switch {
        ON,
        OFF
    }

    /** Reads what was typed. */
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
        if (!request.hasPriority() && !request.hasMayAcknowledge() && !request.hasMaintenance()) {
            throw new ParameterException(
                    spec.commandLine(),
                    "nothing to change of '" + node
                            + "', expected --priority, --no-failover, --sync, --no-sync or --maintenance");
        }
        Timeouts patience = Timeouts.of(invocation.timeout(TIMEOUT));
        try (ClusterClient client = invocation.connect()) {
            return invocation
                    .report(
                            client.changeMember(request, invocation.atLeast(ORDER)),
                            member -> changed(client, member, patience))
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
        return request.build();
    }

    private ExitCode changed(ClusterClient client, Member member, Timeouts patience) {
        boolean isAwaited = maintenance == Switch.ON && !isDryRun;
        Optional<String> missing = isAwaited ? await(client, patience) : Optional.empty();
        invocation.result(
                () -> MemberText.setJson(member, isDryRun, missing), () -> MemberText.set(member, isDryRun, missing));
        return missing.isEmpty() ? ExitCode.OK : ExitCode.OUTCOME_UNKNOWN;
    }

    /** What keeps maintenance from beginning; empty once it has begun. */
    private Optional<String> await(ClusterClient client, Timeouts patience) {
        Optional<String> told = Optional.empty();
        Optional<String> missing;
        do {
            missing = client.status(patience.forOne(QUESTION)) instanceof Outcome.Done<ClusterStatus> now
                    ? missing(now.value())
                    : Optional.of("no agent answers");
            if (missing.isPresent() && !missing.equals(told)) {
                told = missing;
                invocation.progress(ProgressLine.of(patience.elapsed().toMillis(), "maintenance", missing.get()));
            }
        } while (missing.isPresent() && patience.rest());
        return missing;
    }

    private Optional<String> missing(ClusterStatus status) {
        if (status.getSource() != StatusSource.STATUS_SOURCE_QUORUM) {
            return Optional.of("no majority confirms it");
        }
        return status.getMembersList().stream()
                        .filter(member -> member.getMember().getName().equals(node))
                        .anyMatch(MemberStatus::getInMaintenance)
                ? Optional.empty()
                : Optional.of("writes or the next election still need " + node);
    }
}
