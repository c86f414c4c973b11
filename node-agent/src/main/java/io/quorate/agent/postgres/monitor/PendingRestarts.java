package io.quorate.agent.postgres.monitor;

import io.quorate.agent.core.server.ServerStatistics.PendingRestart;
import io.quorate.agent.os.LockFile;
import io.quorate.agent.os.ProcessStatus;
import io.quorate.agent.postgres.config.RequiredMinimums;
import io.quorate.agent.postgres.config.SessionObservation;
import io.quorate.agent.postgres.datadir.ConfigFileBytes;
import io.quorate.agent.postgres.datadir.Deadline;
import io.quorate.agent.postgres.datadir.OperationFailed;
import io.quorate.agent.postgres.datadir.PostgresPrograms;
import io.quorate.agent.postgres.datadir.Problems;
import io.quorate.agent.postgres.datadir.ServerFiles;
import io.quorate.agent.postgres.repair.PreloadedLibraries;
import io.quorate.agent.postgres.session.ServerSession;
import io.quorate.agent.postgres.slots.SlotCopies;
import io.quorate.common.ProblemCode;
import io.quorate.common.Remark;
import java.io.IOException;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * Lists the parameters whose running value differs from the configured one, because they take effect only at server
 * start. This includes values that were raised for this start, omitted libraries and a replaced program, although PostgreSQL does
 * not mark those as pending.
 */
public final class PendingRestarts {
    private static final String QUERY = "SELECT s.name, "
            + ConfigFileBytes.bytes("current_setting(s.name)") + ", "
            + ConfigFileBytes.bytes(
                    "COALESCE((SELECT f.setting FROM pg_file_settings f WHERE lower(f.name) = lower(s.name) AND NOT f."
                            + RequiredMinimums.SOURCE_FILE_CONDITION + " ORDER BY f.seqno DESC LIMIT 1),"
                            + " CASE WHEN s.setting = s.boot_val THEN current_setting(s.name) WHEN s.unit IS NULL THEN s.boot_val"
                            + " ELSE 'PostgreSQL''s default' END)")
            + " FROM pg_settings s WHERE (s.pending_restart OR s." + RequiredMinimums.SOURCE_FILE_CONDITION
            + " OR (s.source = 'command line' AND s.name = '" + PreloadedLibraries.AT_START
            + "')) AND s.name <> 'hot_standby' ORDER BY s.name";

    private static final String TOPIC = "waits for a restart";

    private final PostgresPrograms programs;
    private final ServerFiles files;

    public PendingRestarts(PostgresPrograms programs, ServerFiles files) {
        this.programs = programs;
        this.files = files;
    }

    public List<PendingRestart> of(ServerSession session, Deadline deadline)
            throws IOException, SQLException, OperationFailed, InterruptedException {
        List<PendingRestart> pending = new ArrayList<>(session.rows(QUERY).stream()
                .map(PendingRestarts::read)
                .filter(setting -> !setting.running().equals(setting.configured()))
                .map(PendingRestart::masked)
                .toList());
        List<String> staged = SlotCopies.staged(files);
        if (!staged.isEmpty() && session.isTrue("SELECT pg_is_in_recovery()")) {
            staged.forEach(slot -> pending.add(new PendingRestart("slot " + slot, "missing", "copied", false)));
        }
        replacedProgram(session, deadline).ifPresent(pending::add);
        Map<String, String> numbers = new HashMap<>();
        pending.stream()
                .filter(setting -> setting.configured().matches("[0-9]{1,9}"))
                .forEach(setting -> numbers.put(setting.parameter(), setting.configured()));
        if (numbers.isEmpty()) {
            return List.copyOf(pending);
        }
        Set<String> required = RequiredMinimums.above(numbers, programs.controlData(files.data(), deadline))
                .keySet();
        return pending.stream()
                .map(setting -> required.contains(setting.parameter()) ? setting.afterPrimary() : setting)
                .toList();
    }

    /**
     * Reports the pending restarts in the status, whether the change was made in the cluster-wide settings, in the
     * node's own file, or with ALTER SYSTEM.
     */
    public void report(ServerSession session, Problems problems, Deadline deadline)
            throws IOException, SQLException, OperationFailed, InterruptedException {
        List<PendingRestart> pending = of(session, deadline);
        problems.setRestartPending(!pending.isEmpty());
        List<Remark> messages = new ArrayList<>();
        for (PendingRestart setting : pending) {
            // A library that prevents the server from starting is reported elsewhere, and a restart would not fix it.
            if (!setting.parameter().equals(PreloadedLibraries.AT_START)
                    || (PreloadedLibraries.obstaclesToStart(session).isEmpty()
                            && PreloadedLibraries.skippedAtStart(session).isEmpty())) {
                messages.add(
                        ProblemCode.RESTART_PENDING.remark(setting.toString()).withPublicValue(setting.parameter()));
            }
        }
        problems.report(TOPIC, messages);
    }

    /** Returns an entry if a package update has replaced the program that the server runs. */
    private Optional<PendingRestart> replacedProgram(ServerSession session, Deadline deadline)
            throws IOException, SQLException, InterruptedException {
        if (LockFile.read(files.data())
                .flatMap(LockFile::pid)
                .filter(ProcessStatus::isProgramDeleted)
                .isEmpty()) {
            return Optional.empty();
        }
        String running = SessionObservation.of(session).version();
        try {
            String installed = programs.version(deadline);
            return Optional.of(new PendingRestart(
                    "server_version",
                    running,
                    installed.equals(running) ? installed + " (reinstalled)" : installed,
                    false));
        } catch (OperationFailed unusable) {
            // ProgramCheck reports this, and a restart would leave the server down.
            return Optional.empty();
        }
    }

    private static PendingRestart read(List<Optional<String>> row) {
        return new PendingRestart(
                row.get(0).orElse(""),
                ConfigFileBytes.read(row.get(1)).orElse(""),
                ConfigFileBytes.read(row.get(2)).orElse(""),
                false);
    }
}
