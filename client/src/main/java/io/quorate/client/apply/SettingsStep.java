package io.quorate.client.apply;

import static io.quorate.client.settings.BackupLocation.ARCHIVE_COMMAND;

import io.quorate.client.Outcome;
import io.quorate.client.backup.BackupSettings;
import io.quorate.client.backup.BackupSetupCommand;
import io.quorate.client.settings.BackupLocation;
import io.quorate.client.settings.BackupParameters;
import io.quorate.client.settings.SettingsChange;
import io.quorate.client.settings.SettingsDifference;
import io.quorate.client.settings.SettingsDraft;
import io.quorate.client.settings.SettingsLosses;
import io.quorate.common.SecretMask;
import io.quorate.common.status.SourceStatus;
import io.quorate.proto.v1.ChangeSettingsReply;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;

/** The sections {@code parameters}, {@code hba}, {@code ident}, {@code slots} and {@code backup}, which are one settings version. */
final class SettingsStep implements Step {
    /** The parameters that the options in the section {@code backup} stand for, in the order of an export. */
    static final List<Map.Entry<String, String>> BACKUP_OPTIONS = List.of(
            Map.entry("repository", BackupSettings.REPOSITORY),
            Map.entry("stanza", BackupSettings.STANZA),
            Map.entry("pgbackrest_config", BackupSettings.CONFIG),
            Map.entry("from_standby", BackupSettings.FROM_STANDBY),
            Map.entry("full", BackupSettings.FULL),
            Map.entry("repo2_full", BackupSettings.REPO2_FULL),
            Map.entry("incremental", BackupSettings.INCREMENTAL),
            Map.entry("verify", BackupSettings.VERIFICATION),
            Map.entry("keep", BackupSettings.KEEP));

    private static final Set<String> LOCATION = Set.of("repository", "stanza", "pgbackrest_config");

    private final Target target;
    private final ClusterFile file;
    private final SettingsDraft before;
    /** The entries in the order in which a later one may depend on an earlier one. */
    private final List<Entry> entries = new ArrayList<>();

    private final SettingsDraft after;

    SettingsStep(Target target, ClusterFile file) {
        this.target = target;
        this.file = file;
        this.before = SettingsDraft.of(target.settings());
        entries.addAll(file.entries("parameters").values());
        file.section("ident").ifPresent(section -> entries.addAll(section.list()));
        file.section("hba").ifPresent(section -> entries.addAll(section.list()));
        entries.addAll(file.entries("slots").values());
        file.section("backup").ifPresent(section -> {
            // The options that locate the repository work only together, so the section's own line stands for them.
            entries.add(section);
            section.map(BACKUP_OPTIONS.stream().map(Map.Entry::getKey).toList()).values().stream()
                    .filter(option -> !LOCATION.contains(option.name()))
                    .forEach(entries::add);
        });
        this.after = draft(Set.copyOf(entries));
    }

    /** Returns the settings with the given entries applied, and without what the file's sections do not list. */
    private SettingsDraft draft(Set<Entry> included) {
        SettingsDraft draft = new SettingsDraft(
                file.section("parameters").isPresent() ? parameters(included) : before.parameters(),
                lines("hba", before.hbaLines(), SecretMask::rule, included),
                lines("ident", before.identLines(), line -> line, included),
                file.section("slots").isPresent() ? slots(included) : before.slots());
        return file.section("backup")
                .filter(included::contains)
                .map(section -> withBackups(draft, section.map().values(), included))
                .orElse(draft);
    }

    private SortedMap<String, String> parameters(Set<Entry> included) {
        boolean hasBackupSection =
                file.section("backup").filter(included::contains).isPresent();
        boolean setsUpBackups = hasBackupSection && !file.entries("backup").isEmpty();
        // Keep only what the next run would keep too, when the backups have ended.
        SettingsDraft remaining = hasBackupSection && !setsUpBackups ? new BackupSettings(before).off() : before;
        SortedMap<String, String> parameters = new TreeMap<>(BackupParameters.of(remaining.parameters()));
        if (setsUpBackups
                && !BackupParameters.isDefault(ARCHIVE_COMMAND, parameters.getOrDefault(ARCHIVE_COMMAND, ""))) {
            // The file does not have this command, so the one of 'backup setup' replaces it.
            parameters.remove(ARCHIVE_COMMAND);
        }
        file.entries("parameters").forEach((name, entry) -> {
            if (BackupParameters.isReserved(name)) {
                throw entry.error(
                        name + " cannot be set in parameters: use the section backup, or 'clusterctl backup'");
            }
            String value = included.contains(entry)
                    ? value(entry, name)
                    : before.parameters().get(name);
            if (value != null) {
                parameters.put(name, value);
            }
        });
        return parameters;
    }

    private String value(Entry entry, String parameter) {
        List<String> stored =
                Stream.ofNullable(before.parameters().get(parameter)).toList();
        boolean isFullyMasked = entry.text().equals(SecretMask.HIDDEN);
        return unmasked(
                entry,
                entry.text(),
                stored,
                value -> isFullyMasked ? SecretMask.HIDDEN : SecretMask.value(parameter, value));
    }

    private List<String> lines(String section, List<String> stored, UnaryOperator<String> mask, Set<Entry> included) {
        if (file.section(section).isEmpty()) {
            return stored;
        }
        List<String> lines = new ArrayList<>();
        List<String> unused = new ArrayList<>(stored);
        for (Entry entry : file.section(section).orElseThrow().list()) {
            String line = unmasked(entry, entry.text().strip(), unused, mask);
            if (unused.remove(line) || included.contains(entry)) {
                lines.add(line);
            }
        }
        return lines;
    }

    /** Returns the text, or if it is masked, the first stored value that an export would show in this way. */
    private static String unmasked(Entry entry, String text, List<String> stored, UnaryOperator<String> mask) {
        if (!SecretMask.isMasked(text)) {
            return text;
        }
        return stored.stream()
                .filter(value -> value.equals(text) || mask.apply(value).equals(text))
                .findFirst()
                .orElseThrow(() -> entry.error("the cluster stores no value for " + entry.name()
                        + " that matches this masked one: replace " + SecretMask.HIDDEN + " with the real value"));
    }

    private SortedMap<String, String> slots(Set<Entry> included) {
        SortedMap<String, String> slots = new TreeMap<>();
        file.entries("slots").forEach((name, slot) -> {
            Map<String, Entry> fields = slot.map(Set.of("database", "plugin"));
            List<String> parts = Stream.of("database", "plugin")
                    .flatMap(field -> Stream.ofNullable(fields.get(field)))
                    .map(Entry::text)
                    .filter(text -> !text.isEmpty())
                    .toList();
            if (!fields.isEmpty() && (parts.size() < 2 || parts.get(1).contains(":"))) {
                throw slot.error(
                        "invalid slot " + name + ": expected a database and a plugin name, or {} for a physical slot");
            }
            if (included.contains(slot)) {
                slots.put(name, String.join(":", parts));
            }
        });
        return slots;
    }

    private SettingsDraft withBackups(SettingsDraft draft, Collection<Entry> options, Set<Entry> included) {
        BackupSettings settings = new BackupSettings(draft);
        if (options.isEmpty()) {
            return settings.off();
        }
        Map<String, String> requested = new TreeMap<>();
        for (Entry option : options) {
            String name = BACKUP_OPTIONS.stream()
                    .filter(known -> known.getKey().equals(option.name()))
                    .findFirst()
                    .orElseThrow()
                    .getValue();
            if (included.contains(option) || LOCATION.contains(option.name())) {
                boolean isSwitch = name.equals(BackupSettings.FROM_STANDBY);
                requested.put(name, isSwitch ? (option.isOn() ? "on" : "off") : value(option, name));
            }
        }
        SettingsDraft changed = settings.with(requested, target.status().getCluster());
        if (file.section("parameters").isPresent()) {
            return withListedParameters(draft, changed);
        }
        // In a standby cluster, the restore command reads the archive of the source.
        return SourceStatus.isFollowing(target.status()) ? changed : settings.withoutStaleRestoreCommand(changed);
    }

    /**
     * Resolves a conflict between a listed parameter and the backups. It is an error, unless these backups already run
     * with the listed value, because an export must apply to its own cluster.
     */
    private SettingsDraft withListedParameters(SettingsDraft listed, SettingsDraft withBackups) {
        SortedMap<String, String> parameters = new TreeMap<>(withBackups.parameters());
        boolean isSameLocation = BackupLocation.of(parameters).equals(BackupLocation.of(before.parameters()));
        file.entries("parameters").forEach((name, entry) -> {
            String value = listed.parameters().get(name);
            boolean isInEffect =
                    isSameLocation && Objects.equals(value, before.parameters().get(name));
            if (value != null && !value.equals(parameters.put(name, value)) && !isInEffect) {
                throw entry.error(name + " conflicts with the value that the section backup needs: remove this line");
            }
        });
        return new SettingsDraft(parameters, listed.hbaLines(), listed.identLines(), listed.slots());
    }

    @Override
    public SettingsDifference difference() {
        return SettingsDifference.between(before, after).masked(before, after);
    }

    @Override
    public boolean changesPlacement() {
        return false;
    }

    @Override
    public Outcome<Change> plan() {
        if (SettingsChange.testsRepository(before, after)) {
            target.invocation().progress("testing the backup repository on every data node");
        }
        return file.validate(entries, some -> send(draft(Set.copyOf(some)), true))
                .map(reply -> {
                    reply.getNotesList().forEach(target::note);
                    return new Change(difference(), SettingsLosses.ofFile(before, after), List.of(), this::apply);
                });
    }

    private Outcome<ChangeSettingsReply> send(SettingsDraft draft, boolean isDryRun) {
        return SettingsChange.send(target.invocation(), target.client(), target.settings(), draft, isDryRun);
    }

    private Outcome<?> apply() {
        return send(after, false).map(reply -> {
            SettingsChange.awaitApplied(
                    target.invocation(), target.client(), reply.getVersion().getNumber());
            boolean changesBackups =
                    !BackupParameters.of(before.parameters()).equals(BackupParameters.of(after.parameters()));
            if (changesBackups && !file.entries("backup").isEmpty()) {
                new BackupSetupCommand(target.invocation()).report(target.client(), target.status());
            }
            return reply;
        });
    }
}
