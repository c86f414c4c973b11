package io.quorate.client.settings;

import io.quorate.client.ClusterClient;
import io.quorate.client.NodeAnswer;
import io.quorate.client.Outcome;
import io.quorate.client.invocation.Confirmation;
import io.quorate.client.invocation.ExitCode;
import io.quorate.client.invocation.Invocation;
import io.quorate.client.invocation.LossOption;
import io.quorate.client.invocation.ProgressWait;
import io.quorate.client.invocation.Requester;
import io.quorate.client.invocation.TimeOfDay;
import io.quorate.common.SecretMask;
import io.quorate.proto.v1.ChangeSettingsReply;
import io.quorate.proto.v1.ChangeSettingsRequest;
import io.quorate.proto.v1.ClusterStatus;
import io.quorate.proto.v1.SettingsHistory;
import io.quorate.proto.v1.SettingsVersion;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;

/**
 * Runs the steps that every change of the cluster-wide settings shares: it reads the current settings, submits the
 * change, and waits for the nodes to apply it.
 */
public final class SettingsChange {
    /** How long a command waits for a request that reads the backup repository. The agents limit that with {@code repository.timeout}. */
    public static final Duration REPOSITORY_WAIT = Duration.ofDays(5);

    private static final char UNREADABLE = '\uFFFD';
    private static final Duration QUERY_TIMEOUT = Duration.ofSeconds(3);
    private static final Duration CHANGE = Duration.ofSeconds(20);
    private static final Duration APPLY_TIMEOUT = Duration.ofSeconds(15);

    private final Invocation invocation;
    private final CommandLine command;
    private final Options options;
    private final LossOption consent;
    private final BiFunction<SettingsDraft, SettingsDraft, List<String>> unnamedLosses;

    /** Creates a change whose arguments name all of its losses. */
    public SettingsChange(Invocation invocation, CommandLine command, Options options) {
        this(invocation, command, options, new LossOption(), (_, _) -> List.of());
    }

    /**
     * Creates a change that can have losses which its arguments do not name.
     *
     * @param unnamedLosses returns these losses for the settings before and after the change
     */
    public SettingsChange(
            Invocation invocation,
            CommandLine command,
            Options options,
            LossOption consent,
            BiFunction<SettingsDraft, SettingsDraft, List<String>> unnamedLosses) {
        this.consent = consent;
        this.unnamedLosses = unnamedLosses;
        this.invocation = invocation;
        this.command = command;
        this.options = options;
    }

    /** The options of all commands that change settings. */
    public static final class Options {
        @Option(
                names = "--if-version",
                paramLabel = "N",
                description = "Refuse the change unless this is the current settings version.")
        @Nullable
        Long version;

        @Option(names = "--dry-run", description = "Only validate the settings on every server.")
        boolean isDryRun;

        @Option(
                names = {"-y", "--yes"},
                description = "Do not prompt before a loss that the arguments name, such as the end of the backups.")
        boolean isConfirmed;

        /** Returns the options for a command that declares its own. */
        public static Options of(boolean isDryRun, boolean mustAsk) {
            Options options = new Options();
            options.isDryRun = isDryRun;
            options.isConfirmed = !mustAsk;
            return options;
        }

        public boolean isDryRun() {
            return isDryRun;
        }
    }

    /**
     * Reads the current settings, applies the edit and submits the result.
     *
     * @param edit derives the new settings from the retained versions; it throws IllegalArgumentException for invalid
     *     input
     */
    public ExitCode run(ClusterClient client, Function<RetainedSettings, SettingsDraft> edit) {
        Outcome<SettingsHistory> known = client.settings(invocation.timeout(CHANGE));
        return invocation.report(known, history -> change(client, RetainedSettings.of(history), edit));
    }

    private ExitCode change(
            ClusterClient client, RetainedSettings kept, Function<RetainedSettings, SettingsDraft> edit) {
        SettingsVersion last = kept.last();
        if (options.version != null && options.version != last.getNumber()) {
            invocation.progress("clusterctl: refused: the current settings version is " + last.getNumber() + ", not "
                    + options.version);
            return ExitCode.REFUSED;
        }
        SettingsDraft draft = edited(kept, edit);
        SettingsDraft before = SettingsDraft.of(last);
        SettingsDifference difference = SettingsDifference.between(before, draft);
        requireReadable(difference);
        difference.added().stream().filter(SecretMask::isMasked).findFirst().ifPresent(line -> {
            throw new ParameterException(
                    command,
                    "invalid value in \"" + SecretMask.firstWord(line) + "\": replace " + SecretMask.HIDDEN
                            + " with the real value, which 'clusterctl settings show' and 'diff' print for operators");
        });
        if (difference.isEmpty()) {
            printResult(last, difference, new TreeMap<>());
            return ExitCode.OK;
        }
        List<String> unnamed = unnamedLosses.apply(before, draft);
        List<String> warnings = Stream.concat(SettingsLosses.between(before, draft).stream(), unnamed.stream())
                .distinct()
                .toList();
        boolean needsConsent = !consent.isGiven() && !options.isDryRun;
        if (!Confirmation.acceptsWarnings(invocation, warnings, needsConsent && !options.isConfirmed)) {
            return ExitCode.REFUSED;
        }
        if (needsConsent
                && !unnamed.isEmpty()
                && (options.isConfirmed || !invocation.shell().canPrompt())) {
            invocation.progress("clusterctl: " + LossOption.REFUSAL);
            return ExitCode.USAGE;
        }
        if (testsRepository(before, draft)) {
            invocation.progress("testing the backup repository on every data node");
        }
        return invocation.report(
                send(invocation, client, last, draft, options.isDryRun),
                reply -> done(client, reply, difference.masked(before, draft)));
    }

    /** Returns true if the agents test the backup repository before they accept this change. */
    public static boolean testsRepository(SettingsDraft before, SettingsDraft after) {
        BackupLocation location = BackupLocation.of(after.parameters());
        boolean addsRepo2 = after.parameters().containsKey(BackupLocation.REPO2_FULL)
                && !before.parameters().containsKey(BackupLocation.REPO2_FULL);
        return location.isSet() && (addsRepo2 || !location.equals(BackupLocation.of(before.parameters())));
    }

    /** Submits the draft, which the cluster refuses if the given version is no longer the current one. */
    public static Outcome<ChangeSettingsReply> send(
            Invocation invocation, ClusterClient client, SettingsVersion last, SettingsDraft draft, boolean isDryRun) {
        Duration timeout = testsRepository(SettingsDraft.of(last), draft) ? REPOSITORY_WAIT : CHANGE;
        return client.changeSettings(request(last, draft, isDryRun), invocation.timeout(timeout));
    }

    /** Returns the request that replaces the given version with the draft. */
    public static ChangeSettingsRequest request(SettingsVersion last, SettingsDraft draft, boolean isDryRun) {
        return ChangeSettingsRequest.newBuilder()
                .setAfter(last.getNumber())
                .addAllParameters(draft.toParameters())
                .addAllHbaLines(draft.hbaLines())
                .addAllIdentLines(draft.identLines())
                .addAllSlots(draft.toSlots())
                .setRequestedBy(Requester.name())
                .setDryRun(isDryRun)
                .build();
    }

    /**
     * Rejects lines that contain the Unicode replacement character. Java substitutes it for input that it cannot
     * decode, and every server would receive it.
     */
    private void requireReadable(SettingsDifference difference) {
        difference.added().stream()
                .filter(line -> line.indexOf(UNREADABLE) >= 0)
                .findFirst()
                .ifPresent(line -> {
                    throw new ParameterException(
                            command,
                            "\"" + SecretMask.firstWord(line)
                                    + "\" contains a character that is not valid UTF-8: save the file as UTF-8, or use a"
                                    + " UTF-8 locale (LC_ALL=C.UTF-8) for command-line arguments");
                });
    }

    private SettingsDraft edited(RetainedSettings kept, Function<RetainedSettings, SettingsDraft> edit) {
        try {
            return edit.apply(kept);
        } catch (IllegalArgumentException e) {
            throw new ParameterException(command, String.valueOf(e.getMessage()), e);
        }
    }

    private ExitCode done(ClusterClient client, ChangeSettingsReply reply, SettingsDifference difference) {
        reply.getNotesList().forEach(note -> invocation.progress("clusterctl: " + note));
        SettingsVersion version = reply.getVersion();
        printResult(
                version,
                difference,
                options.isDryRun ? new TreeMap<>() : awaitApplied(invocation, client, version.getNumber()));
        return ExitCode.OK;
    }

    /** Waits until every responding server has applied the version, and returns the last report of each node. */
    public static SortedMap<String, NodeAnswer> awaitApplied(
            Invocation invocation, ClusterClient client, long version) {
        if (!(invocation.statusFirst(client, QUERY_TIMEOUT) instanceof Outcome.Done<ClusterStatus> status)) {
            return new TreeMap<>();
        }
        ProgressWait wait = invocation.progressWait(APPLY_TIMEOUT);
        SortedMap<String, NodeAnswer> nodes = wait.until(
                () -> client.check(status.value(), wait.requestTimeout(QUERY_TIMEOUT)),
                answers -> Optional.of(String.join(", ", SettingsText.behind(version, answers)))
                        .filter(behind -> !behind.isEmpty())
                        .map(behind -> "waiting for " + behind),
                invocation::progress);
        List<String> behind = SettingsText.behind(version, nodes);
        if (!behind.isEmpty()) {
            invocation.progress("clusterctl: the settings have not been applied yet by " + String.join(", ", behind)
                    + ": run 'clusterctl status' for the reason");
        } else if (wait.hasWaited()) {
            invocation.progress("every responding server has applied the settings");
        }
        return nodes;
    }

    private void printResult(
            SettingsVersion version, SettingsDifference difference, SortedMap<String, NodeAnswer> nodes) {
        SettingsText text = new SettingsText(invocation.style(), TimeOfDay.clock(invocation.isMachineReadable()));
        invocation.result(
                () -> SettingsText.changedJson(version, options.isDryRun, difference, nodes),
                () -> difference.isEmpty()
                        ? "nothing to change: version " + version.getNumber() + " already has these settings\n"
                        : text.changed(version, options.isDryRun, difference, nodes));
    }
}
