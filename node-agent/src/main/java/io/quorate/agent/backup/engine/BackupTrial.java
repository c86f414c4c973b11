package io.quorate.agent.backup.engine;

import io.quorate.agent.backup.model.BackupPlan;
import io.quorate.agent.os.ProgramRun;
import io.quorate.agent.postgres.config.ServerContext;
import io.quorate.agent.postgres.datadir.DataDirectoryLook;
import io.quorate.agent.postgres.datadir.Deadline;
import io.quorate.agent.postgres.datadir.OperationFailed;
import java.io.IOException;
import java.time.Instant;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Validates a backup plan on this host, before anything relies on it. */
public final class BackupTrial {
    private static final Pattern VERSION = Pattern.compile("pgBackRest ([0-9]{1,4}(\\.[0-9]{1,4}){1,2})");
    private static final String ARCHIVE_COMMAND = "archive_command";
    private static final String OLDEST = "2.45";
    private static final String WITH_SFTP = "2.46";
    /** The minimum pgBackRest version for each PostgreSQL major version, according to pgBackRest's release notes. */
    private static final NavigableMap<Integer, String> NEEDED =
            new TreeMap<>(Map.of(0, OLDEST, 16, "2.46", 17, "2.53.1", 18, "2.55"));

    private final ServerContext on;
    private final BackupPlan plan;

    public BackupTrial(ServerContext on, BackupPlan plan) {
        this.on = on;
        this.plan = plan;
    }

    /**
     * Returns the problem with the plan, including a hint, or empty if this host can take and restore backups with it.
     */
    public Optional<String> obstacle(Deadline deadline) throws InterruptedException {
        Optional<String> ofProgram = ofProgram(deadline);
        if (ofProgram.isPresent()) {
            return ofProgram;
        }
        try {
            Optional<String> ofDirectory = plan.repository().isPresent()
                            && new PgBackRest(on, plan).host(deadline).isEmpty()
                    ? unwritable(on, plan.repository().get(), deadline)
                    : Optional.empty();
            return ofDirectory.isPresent() ? ofDirectory : ofStanza(deadline);
        } catch (IOException | OperationFailed e) {
            String words = String.valueOf(e.getMessage());
            return Optional.of(
                    words.contains("sftp") && words.contains("not allowed")
                            ? "an SFTP repository needs pgBackRest " + WITH_SFTP + " or later (" + words + ")"
                            : words);
        }
    }

    /**
     * Allows this node to create the stanza if the change of the parameters introduces a new one. A stanza that only
     * seems new, because the same repository is named differently while it is not mounted, gets no permission.
     *
     * @param before the cluster-wide parameters that are in effect
     * @param wanted the parameters of this plan
     */
    public void permitNewStanza(Map<String, String> before, Map<String, String> wanted, Deadline deadline)
            throws IOException, OperationFailed, InterruptedException {
        StanzaRecord stanza = new StanzaRecord(on, plan);
        if (new PgBackRest(on, plan).info(deadline).hasStanza()) {
            stanza.noteExisting(Optional.empty(), Instant.now());
            return;
        }
        Optional<BackupPlan> previous =
                BackupPlan.mistakes(before).isEmpty() ? BackupPlan.of(before) : Optional.empty();
        // "backup setup --off" leaves archive_command in place.
        boolean isResumed = previous.isEmpty()
                && before.containsKey(ARCHIVE_COMMAND)
                && Objects.equals(before.get(ARCHIVE_COMMAND), wanted.get(ARCHIVE_COMMAND));
        if (!isResumed && (previous.isEmpty() || differsFrom(previous.get(), deadline))) {
            stanza.permitCreation(Instant.now());
        }
    }

    /**
     * Returns true if this plan, whose stanza does not exist, cannot refer to an existing stanza of the previous plan.
     */
    private boolean differsFrom(BackupPlan previous, Deadline deadline) throws IOException, InterruptedException {
        if (!plan.mayShareStanzaWith(previous) || new StanzaRecord(on, previous).mayCreate(Instant.now())) {
            return true;
        }
        try {
            return new PgBackRest(on, previous).info(deadline).hasStanza();
        } catch (IOException | OperationFailed unreadable) {
            // Without the permission the primary raises an alarm that names the explicit command.
            return false;
        }
    }

    /** Returns a problem if pgBackRest is not installed, or does not support this node's PostgreSQL major version. */
    public Optional<String> ofProgram(Deadline deadline) throws InterruptedException {
        return ofProgram(on, DataDirectoryLook.majorVersion(on.files().data()).orElse(0), deadline);
    }

    /** Returns a problem if pgBackRest is not installed, or does not support the given PostgreSQL major version. */
    public static Optional<String> ofProgram(ServerContext on, int postgresVersion, Deadline deadline)
            throws InterruptedException {
        String missing = "pgBackRest is not installed (Debian, Ubuntu: apt install pgbackrest)";
        try {
            ProgramRun run = on.programs().other(List.of(PgBackRest.PROGRAM, "version"), deadline, line -> {});
            Matcher version = VERSION.matcher(run.output());
            return version.find()
                    ? tooOld(version.group(1), postgresVersion)
                    : Optional.of(missing + ": pgbackrest version " + run.summary());
        } catch (OperationFailed notStarted) {
            return Optional.of(missing);
        }
    }

    static Optional<String> tooOld(String installed, int release) {
        String needed = Objects.requireNonNull(NEEDED.floorEntry(release)).getValue();
        return Arrays.compare(numbers(installed), numbers(needed)) >= 0
                ? Optional.empty()
                : Optional.of("pgBackRest " + installed + " is installed, but " + (needed.equals(OLDEST) ? "Quorate" : "PostgreSQL " + release) + " needs " + needed + " or later");
    }

    private static int[] numbers(String version) {
        return Arrays.stream(version.split("\\.", -1))
                .mapToInt(Integer::parseInt)
                .toArray();
    }

    /**
     * Returns a problem if the directory is not writable. A missing directory is not created, because its volume may
     * not be mounted.
     */
    public static Optional<String> unwritable(ServerContext on, String directory, Deadline deadline)
            throws OperationFailed, InterruptedException {
        List<String> trial = List.of("/bin/sh", "-c", "test -d \"$0\" && test -w \"$0\"", directory);
        return on.programs().other(trial, deadline, line -> {}).isSuccess()
                ? Optional.empty()
                : Optional.of(
                        directory + " is not a directory that the PostgreSQL user can write to on this node; mount or create it");
    }

    private Optional<String> ofStanza(Deadline deadline) throws IOException, OperationFailed, InterruptedException {
        PgBackRest tool = new PgBackRest(on, plan);
        List<Long> systems = tool.info(deadline).systems();
        Optional<Long> own = DataDirectoryLook.systemIdentifier(on.files());
        return systems.isEmpty() || own.isEmpty() || systems.contains(own.get())
                ? Optional.empty()
                : Optional.of(tool.ofAnother(systems.get(systems.size() - 1)));
    }
}
