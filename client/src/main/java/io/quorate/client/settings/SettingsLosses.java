package io.quorate.client.settings;

import static io.quorate.client.settings.BackupLocation.ARCHIVE_COMMAND;
import static io.quorate.client.settings.BackupLocation.REPO2_FULL;

import io.quorate.common.ArchiveSettings;
import io.quorate.common.SecretMask;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Finds the effects of a settings change that lose data or its protection, and that a later change cannot fully undo. */
public final class SettingsLosses {
    private static final String DUMP_DIRECTORY = "dump.directory";
    private static final String ARCHIVE_LIBRARY = "archive_library";
    private static final String KEEP = "backup.keep";
    private static final String SUBSCRIPTION_WORKERS = "max_logical_replication_workers";
    private static final List<String> DUMPS_KEPT = List.of("dump.keep_daily", "dump.keep_weekly", "dump.keep_monthly");

    private SettingsLosses() {}

    /** Returns a warning for each such effect. */
    public static List<String> between(SettingsDraft before, SettingsDraft after) {
        List<String> losses = new ArrayList<>();
        before.slots().forEach((name, definition) -> {
            if (!definition.equals(after.slots().get(name))) {
                losses.add("drops replication slot " + name + ": its consumer loses the changes that it has not read");
            }
        });
        Map<String, String> old = before.parameters();
        Map<String, String> next = after.parameters();
        if (BackupLocation.of(old).isSet() && !BackupLocation.of(next).isSet()) {
            losses.add("ends the scheduled backups and their verification");
        }
        if (BackupLocation.of(next).isSet() && old.containsKey(REPO2_FULL) && !next.containsKey(REPO2_FULL)) {
            losses.add("ends the scheduled backups to repo2 and their verification");
        }
        if (old.containsKey(DUMP_DIRECTORY) && !next.containsKey(DUMP_DIRECTORY)) {
            losses.add("ends the scheduled dumps");
        }
        losses.replaceAll(loss -> "this change " + loss);
        losses.addAll(ofArchive(before, after));
        return losses;
    }

    /** Returns only the effects on WAL archiving, which no option of {@code backup setup} names. */
    public static List<String> ofArchive(SettingsDraft before, SettingsDraft after) {
        return archiveLoss(before.parameters(), after.parameters()).stream()
                .map(loss -> "this change " + loss)
                .toList();
    }

    /** Also returns the effects that a command would name explicitly, but that an outdated or mistyped file can hide. */
    public static List<String> ofFile(SettingsDraft before, SettingsDraft after) {
        List<String> losses = new ArrayList<>(between(before, after));
        Map<String, String> old = before.parameters();
        Map<String, String> next = after.parameters();
        BackupLocation from = BackupLocation.of(old);
        BackupLocation to = BackupLocation.of(next);
        if (from.isSet() && to.isSet()) {
            if (!from.stanza().equals(to.stanza()) || !from.repository().equals(to.repository())) {
                losses.add("this change moves the backups to another stanza or repository: the existing backups"
                        + " receive no more WAL");
            }
            // Without a stored number, the retention is a default or is in the configuration file of pgBackRest.
            if (next.containsKey(KEEP) && mayBeLower(KEEP, old, next)) {
                losses.add("this change lets all but the newest " + next.get(KEEP) + " full backups expire");
            }
        }
        if (old.containsKey(DUMP_DIRECTORY)
                && next.containsKey(DUMP_DIRECTORY)
                && DUMPS_KEPT.stream().anyMatch(name -> mayBeLower(name, old, next))) {
            losses.add("this change may keep fewer dumps");
        }
        // A restore with --drill sets this, so that the copy does not consume the changes of the original's publishers.
        if ("0".equals(old.get(SUBSCRIPTION_WORKERS)) && !"0".equals(next.get(SUBSCRIPTION_WORKERS))) {
            losses.add("this change lets logical subscriptions start: in a restored copy, they would consume the"
                    + " changes that the original cluster needs");
        }
        return losses;
    }

    /** Returns true unless the number is known not to decrease. The agents know the defaults, and reject what is no number. */
    private static boolean mayBeLower(String name, Map<String, String> old, Map<String, String> next) {
        String from = old.getOrDefault(name, "");
        String to = next.getOrDefault(name, "");
        return (from.matches("[0-9]{1,9}") && to.matches("[0-9]{1,9}"))
                ? Integer.parseInt(to) < Integer.parseInt(from)
                : !to.equals(from);
    }

    private static Optional<String> archiveLoss(Map<String, String> old, Map<String, String> next) {
        ArchiveSettings from = new ArchiveSettings(old);
        ArchiveSettings to = new ArchiveSettings(next);
        // A node's own configuration file may have the command, so the mode counts by itself.
        if ((from.isModeOn() && !to.isModeOn())
                || (from.isArchiving() && (!to.isArchiving() || (from.hasArchiver() && !to.hasArchiver())))) {
            return Optional.of("ends WAL archiving: no backup can be restored to a later point in time");
        }
        String oldCommand = old.getOrDefault(ARCHIVE_COMMAND, "");
        String nextCommand = next.getOrDefault(ARCHIVE_COMMAND, "");
        boolean isOwn = BackupLocation.isGenerated(oldCommand);
        if (!isOwn && !nextCommand.contains(oldCommand)) {
            return Optional.of("replaces an archive_command that Quorate did not write: "
                    + SecretMask.value(ARCHIVE_COMMAND, oldCommand));
        }
        if (!BackupLocation.of(next).isSet()) {
            return Optional.empty();
        }
        if (from.reliesOnNodes() && BackupLocation.isGenerated(nextCommand)) {
            return Optional.of("replaces the archiver of a node, with which a primary has archived WAL");
        }
        if (usesLibrary(next) && !(usesLibrary(old) && BackupLocation.of(old).isSet())) {
            return Optional.of("leaves the backups without WAL: PostgreSQL does not run archive_command while "
                    + ARCHIVE_LIBRARY + " is set");
        }
        boolean wasInLine = oldCommand.contains(BackupLocation.of(old).archiveCommand());
        boolean isInLine = nextCommand.contains(BackupLocation.of(next).archiveCommand());
        return wasInLine && !isInLine
                ? Optional.of("may leave the backups without WAL: archive_command no longer contains the command that"
                        + " 'clusterctl backup setup' writes for their repository")
                : Optional.empty();
    }

    private static boolean usesLibrary(Map<String, String> parameters) {
        return !parameters.getOrDefault(ARCHIVE_LIBRARY, "").isEmpty();
    }
}
