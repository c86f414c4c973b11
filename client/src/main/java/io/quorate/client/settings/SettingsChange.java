package io.quorate.client.settings;

import io.quorate.client.ClusterClient;
import io.quorate.client.NodeAnswer;
import io.quorate.client.Outcome;
import io.quorate.client.invocation.ExitCode;
import io.quorate.client.invocation.Invocation;
import io.quorate.client.invocation.Requester;
import io.quorate.client.invocation.TimeOfDay;
import io.quorate.client.invocation.Timeouts;
import io.quorate.proto.v1.ChangeSettingsReply;
import io.quorate.proto.v1.ChangeSettingsRequest;
import io.quorate.proto.v1.ClusterStatus;
import io.quorate.proto.v1.SettingsHistory;
import io.quorate.proto.v1.SettingsVersion;
import java.time.Duration;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;

/** What every change of PostgreSQL's settings goes through: the settings as they are, the change, and the nodes that take it over. */
public final class SettingsChange {
    private static final char UNREADABLE = '\uFFFD';
    private static final Duration QUESTION = Duration.ofSeconds(3);
    private static final Duration CHANGE = Duration.ofSeconds(20);
    private static final Duration TAKEN = Duration.ofSeconds(15);

    private final Invocation invocation;
    private final CommandLine command;
    private final Options options;

    public SettingsChange(Invocation invocation, CommandLine command, Options options) {
        this.invocation = invocation;
        this.command = command;
        this.options = options;
    }

    /** Options that all changes have. */
    public static final class Options {
        @Option(
                names = "--if-version",
                paramLabel = "N",
                description = "Refuse if the settings are not at this version any more.")
        @Nullable
        Long version;

        @Option(names = "--dry-run", description = "Only have every server try the settings.")
        boolean isDryRun;

        public boolean isDryRun() {
            return isDryRun;
        }
    }

    /** @param edit makes the new settings of those that there are; what it finds wrong is an IllegalArgumentException */
    public ExitCode run(ClusterClient client, Function<KeptSettings, SettingsDraft> edit) {
        Outcome<SettingsHistory> known = client.settings(invocation.timeout(QUESTION));
        return invocation.report(known, history -> change(client, KeptSettings.of(history), edit));
    }

    private ExitCode change(ClusterClient client, KeptSettings kept, Function<KeptSettings, SettingsDraft> edit) {
        SettingsVersion last = kept.last();
        if (options.version != null && options.version != last.getNumber()) {
            invocation.progress("clusterctl: refused: the settings are at version " + last.getNumber() + ", not at "
                    + options.version);
            return ExitCode.REFUSED;
        }
        SettingsDraft draft = edited(kept, edit);
        SettingsDifference difference = SettingsDifference.between(SettingsDraft.of(last), draft);
        requireReadable(difference);
        if (difference.isNone()) {
            tell(last, difference, new TreeMap<>());
            return ExitCode.OK;
        }
        ChangeSettingsRequest request = ChangeSettingsRequest.newBuilder()
                .setAfter(last.getNumber())
                .addAllParameters(draft.toParameters())
                .addAllHbaLines(draft.hbaLines())
                .addAllIdentLines(draft.identLines())
                .addAllSlots(draft.toSlots())
                .setRequestedBy(Requester.name())
                .setDryRun(options.isDryRun)
                .build();
        return invocation.report(
                client.changeSettings(request, invocation.timeout(CHANGE)), reply -> done(client, reply, difference));
    }

    /** Java puts a sign of its own in the place of what it cannot read, and every server would get that. */
    private void requireReadable(SettingsDifference difference) {
        difference.added().stream()
                .filter(line -> line.indexOf(UNREADABLE) >= 0)
                .findFirst()
                .ifPresent(line -> {
                    throw new ParameterException(
                            command,
                            "\"" + line
                                    + "\" has a letter that is not in UTF-8: save the file so, or choose a locale with"
                                    + " UTF-8 (LC_ALL=C.UTF-8) for what is typed");
                });
    }

    private SettingsDraft edited(KeptSettings kept, Function<KeptSettings, SettingsDraft> edit) {
        try {
            return edit.apply(kept);
        } catch (IllegalArgumentException wrong) {
            throw new ParameterException(command, String.valueOf(wrong.getMessage()), wrong);
        }
    }

    private ExitCode done(ClusterClient client, ChangeSettingsReply reply, SettingsDifference difference) {
        reply.getNotesList().forEach(note -> invocation.progress("clusterctl: " + note));
        SettingsVersion version = reply.getVersion();
        tell(version, difference, options.isDryRun ? new TreeMap<>() : taken(client, version.getNumber()));
        return ExitCode.OK;
    }

    /** Waits until every server that answers has the version, and tells what all say then. */
    private SortedMap<String, NodeAnswer> taken(ClusterClient client, long version) {
        if (!(invocation.statusFirst(client, QUESTION) instanceof Outcome.Done<ClusterStatus> status)) {
            return new TreeMap<>();
        }
        Timeouts patience = Timeouts.of(invocation.timeout(TAKEN));
        List<String> told = List.of();
        SortedMap<String, NodeAnswer> nodes;
        List<String> behind;
        do {
            nodes = client.check(status.value(), patience.forOne(QUESTION));
            behind = SettingsText.behind(version, nodes);
            if (!behind.equals(told)) {
                told = behind;
                invocation.progress(
                        behind.isEmpty()
                                ? "every server that answers has them"
                                : "waiting for " + String.join(", ", behind));
            }
        } while (!behind.isEmpty() && patience.rest());
        if (!behind.isEmpty()) {
            invocation.progress("clusterctl: not taken over yet by " + String.join(", ", behind)
                    + ": 'clusterctl status' tells why");
        }
        return nodes;
    }

    private void tell(SettingsVersion version, SettingsDifference difference, SortedMap<String, NodeAnswer> nodes) {
        SettingsText text = new SettingsText(invocation.style(), TimeOfDay.clock(invocation.isForPrograms()));
        invocation.result(
                () -> SettingsText.changedJson(version, options.isDryRun, difference, nodes),
                () -> difference.isNone()
                        ? "nothing to change: version " + version.getNumber() + " has it already\n"
                        : text.changed(version, options.isDryRun, difference, nodes));
    }
}
