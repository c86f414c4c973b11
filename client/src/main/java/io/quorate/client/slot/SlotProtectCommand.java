package io.quorate.client.slot;

import io.quorate.client.ClusterClient;
import io.quorate.client.Outcome;
import io.quorate.client.Patience;
import io.quorate.client.invocation.Confirmation;
import io.quorate.client.invocation.ExitCode;
import io.quorate.client.invocation.Invocation;
import io.quorate.client.invocation.ProgressWait;
import io.quorate.client.model.DataNodes;
import io.quorate.client.server.RollingRestart;
import io.quorate.client.settings.RetainedSettings;
import io.quorate.client.settings.SettingsChange;
import io.quorate.client.settings.SettingsDraft;
import io.quorate.proto.v1.ClusterSlot;
import io.quorate.proto.v1.ClusterStatus;
import io.quorate.proto.v1.MissingSlotCopy;
import io.quorate.proto.v1.SettingsVersion;
import io.quorate.proto.v1.SlotCondition;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** Makes an existing slot permanent, and waits until every standby has a usable copy. */
@Command(
        name = "protect",
        sortOptions = false,
        description = {
            "Protect an existing logical slot at its position, and return when every standby has a usable copy.",
            "The slot becomes a permanent slot. Standbys are restarted in turn if they need that to load the copy.",
            "On PostgreSQL 17 and later, the consumer is disconnected once."
        },
        footer = "  clusterctl slot protect orders_sub")
final class SlotProtectCommand implements Callable<Integer> {
    /** The time for which an unknown slot is awaited. The primary's agent looks for new slots every 5 s. */
    private static final Duration DISCOVERY = Duration.ofSeconds(8);

    private static final Duration CHANGE = Duration.ofSeconds(20);
    private static final Duration COPIES = Duration.ofMinutes(2);

    private final Invocation invocation;
    private final Set<String> restarted = new HashSet<>();

    @Spec
    private CommandSpec spec = CommandSpec.create();

    @Parameters(paramLabel = "NAME", description = "Name of the slot on the primary.")
    private String name = "";

    @Option(
            names = {"--few-standbys", "--let-writes-wait"},
            description = "Restart a standby even if commits must wait for it, as in a two-node cluster.")
    private boolean mayWritesWait;

    @Option(
            names = {"-y", "--yes"},
            description = "Do not prompt before a standby is restarted. Without a terminal, the command only warns.")
    private boolean isConfirmed;

    SlotProtectCommand(Invocation invocation) {
        this.invocation = invocation;
    }

    @Override
    public Integer call() {
        if (!name.matches("[a-z0-9_]{1,63}")) {
            throw new ParameterException(
                    spec.commandLine(),
                    "invalid value \"" + name + "\" for NAME: expected 1 to 63 characters from a-z, 0-9 and _");
        }
        try (ClusterClient client = invocation.connect()) {
            Outcome<ClusterStatus> result =
                    find(client).then(found -> makePermanent(client, found)).then(found -> awaitCopies(client));
            return invocation
                    .report(result, status -> {
                        invocation.result(
                                () -> SlotText.json(slotIn(status).stream().toList()), () -> summary(status));
                        return ExitCode.OK;
                    })
                    .number();
        }
    }

    private String summary(ClusterStatus status) {
        List<String> dataNodes = DataNodes.names(status);
        boolean hasSuccessor = status.getMembersList().stream()
                .filter(member -> member.getMember().getPriority() > 0
                        && member.getStatus().getReplayDelay().isEmpty())
                .map(member -> member.getMember().getName())
                .anyMatch(node -> dataNodes.contains(node) && !node.equals(status.getPrimary()));
        return hasSuccessor
                ? "slot " + name + " is protected: every standby has a usable copy\n"
                : "slot " + name
                        + " is set up for a failover, but no standby could take it over, because none can be elected\n";
    }

    private Optional<ClusterSlot> slotIn(ClusterStatus status) {
        return status.getSlotsList().stream()
                .filter(slot -> slot.getName().equals(name))
                .findFirst();
    }

    private Outcome<ClusterSlot> find(ClusterClient client) {
        return invocation
                .fixedWait(DISCOVERY)
                .until(
                        () -> client.status(SlotCommand.STATUS_TIMEOUT)
                                .then(SlotCommand::withSlots)
                                .then(this::usableSlot),
                        found -> found instanceof Outcome.Invalid
                                ? Optional.of("the primary has not reported slot " + name)
                                : Optional.empty());
    }

    private Outcome<ClusterSlot> usableSlot(ClusterStatus status) {
        List<String> dataNodes = DataNodes.names(status);
        Optional<String> earlier = status.getMembersList().stream()
                .filter(member -> member.getReachable() && !member.getStatus().hasSlots())
                .map(member -> member.getMember().getName())
                .filter(dataNodes::contains)
                .findFirst();
        if (earlier.isPresent()) {
            return new Outcome.Refused<>(
                    "the agent on " + earlier.get() + " does not report its copies: upgrade it first");
        }
        Optional<ClusterSlot> slot = slotIn(status);
        if (slot.isEmpty()) {
            return new Outcome.Invalid<>("invalid value \"" + name
                    + "\" for NAME: expected a logical or permanent slot of the primary, which has "
                    + status.getSlotsList().stream().map(ClusterSlot::getName).toList());
        }
        return slot.get().getCondition() == SlotCondition.SLOT_CONDITION_LOST
                ? new Outcome.Refused<>("slot " + name + " has already lost its position: see 'clusterctl status'")
                : new Outcome.Done<>(slot.get());
    }

    /** Adds the slot to the settings, unless it is there or is safe as a failover slot. */
    private Outcome<ClusterSlot> makePermanent(ClusterClient client, ClusterSlot slot) {
        return client.settings(Patience.STANDARD).then(history -> {
            SettingsVersion last = RetainedSettings.of(history).last();
            SettingsDraft draft = SettingsDraft.of(last);
            if (draft.slots().containsKey(name) || slot.getCondition() == SlotCondition.SLOT_CONDITION_PROTECTED) {
                return new Outcome.Done<>(slot);
            }
            invocation.progress("adding slot " + name + " to the cluster-wide settings");
            SettingsDraft changed = draft.withSlot(name + ":" + slot.getDatabase() + ":" + slot.getPlugin());
            return client.changeSettings(SettingsChange.request(last, changed, false), invocation.atLeast(CHANGE))
                    .map(reply -> slot);
        });
    }

    private Outcome<ClusterStatus> awaitCopies(ClusterClient client) {
        while (true) {
            Outcome<ClusterStatus> status = invocation
                    .progressWaitOfEach(COPIES)
                    .untilStatus(
                            client,
                            now -> nextRestart(now).isPresent() ? Optional.empty() : obstacle(now),
                            reason -> invocation.progress("waiting: " + reason));
            if (!(status instanceof Outcome.Done<ClusterStatus> now)
                    || nextRestart(now.value()).isEmpty()) {
                return status.then(last -> usableSlot(last).map(slot -> last));
            }
            Outcome<String> restart =
                    restart(client, now.value(), nextRestart(now.value()).get());
            if (restart.obstacle().isPresent()) {
                return restart.map(done -> now.value());
            }
        }
    }

    private Optional<String> obstacle(ClusterStatus status) {
        Optional<ClusterSlot> slot =
                slotIn(status).filter(found -> found.getCondition() != SlotCondition.SLOT_CONDITION_UNPROTECTED);
        return slot.isPresent()
                ? ProgressWait.anyOf(SlotText.missingCopies(slot.get()))
                : Optional.of("the primary has not applied the settings");
    }

    private Optional<String> nextRestart(ClusterStatus status) {
        return slotIn(status).stream()
                .flatMap(slot -> slot.getMissingOnList().stream())
                .filter(copy -> copy.getNeedsRestart() && !restarted.contains(copy.getNode()))
                .map(MissingSlotCopy::getNode)
                .findFirst();
    }

    private Outcome<String> restart(ClusterClient client, ClusterStatus status, String node) {
        List<String> warning = List.of("the standbys that lack a copy are restarted, which disconnects their clients");
        if (restarted.isEmpty() && !Confirmation.acceptsWarnings(invocation, warning, !isConfirmed)) {
            return new Outcome.Refused<>(
                    "slot " + name + " is permanent, but has no copy on " + node + " until that node is restarted");
        }
        restarted.add(node);
        return RollingRestart.restartStandby(invocation, client, status, node, mayWritesWait);
    }
}
