package io.quorate.agent.postgres.config;

import io.quorate.agent.os.RawText;
import io.quorate.agent.postgres.datadir.Deadline;
import io.quorate.agent.postgres.datadir.OperationFailed;
import io.quorate.agent.postgres.datadir.ServerFiles;
import io.quorate.agent.postgres.session.ServerSession;
import io.quorate.common.ProblemCode;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.HexFormat;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reverts disallowed settings that were made on this node outside Quorate: with ALTER SYSTEM, in the user's own file,
 * or in Quorate's files. Some of them could cause acknowledged writes to be lost. A running server is asked to reload
 * its configuration, without waiting for the reload.
 */
public final class ForeignSettings {
    private static final Logger LOG = LoggerFactory.getLogger(ForeignSettings.class);

    /** The problem topic for user settings that have no effect. */
    static final String TOPIC = "overridden";

    /**
     * Queries the settings in all files. Values and paths are fetched as bytes, because they may be in any encoding and
     * an invalid one would fail the whole query.
     */
    private static final String FILE_SETTINGS_QUERY = "SELECT name, encode(textsend(setting), 'hex'),"
            + " encode(textsend(sourcefile), 'hex') FROM pg_file_settings"
            + " WHERE name IS NOT NULL AND setting IS NOT NULL AND sourcefile IS NOT NULL ORDER BY seqno";

    private static final String COMMAND_LINE_QUERY =
            "SELECT name, setting FROM pg_settings WHERE source = 'command line'" + " AND name <> 'config_file'";

    private static final String START_QUERY =
            "SELECT (extract(epoch FROM pg_postmaster_start_time()) * 1000)::bigint::text";

    private static final String ON_STANDBY =
            "a standby needs Quorate's value; set the parameter with 'clusterctl settings',"
                    + " and it applies to whichever node is the primary";

    private final ServerContext context;
    private List<String> logged = List.of();

    public ForeignSettings(ServerContext context) {
        this.context = context;
    }

    /**
     * Resets the disallowed settings, and reports those that have no effect.
     *
     * @return a message for each setting that was reset
     */
    public List<String> reset(ServerSession session, boolean isInRecovery) throws IOException, SQLException {
        FileSettings found = read(session);
        List<String> done = new ArrayList<>();
        for (ForeignSetting setting : found.toReset(!isInRecovery)) {
            takeBack(session, setting);
            done.add(reportReset(setting));
        }
        // A primary that restarts in place is in recovery too, but has no upstream.
        if (isInRecovery && context.live().upstream().isPresent()) {
            for (ForeignSetting setting : found.bySystem()) {
                if (ReplicationTimeouts.conflictsOnStandby(setting)) {
                    takeBack(session, setting);
                    done.add(reportReset(setting, ON_STANDBY));
                }
            }
        }
        boolean hasChanged = new ReplicationTimeouts(context).setInRecovery(isInRecovery);
        hasChanged |= context.live().upgradeUpstream();
        hasChanged |= new ManagedFiles(context).restoreConfig(setting -> done.add(reportReset(setting)));
        if (writeFloors(found) || hasChanged || !done.isEmpty()) {
            session.execute("SELECT pg_reload_conf()");
        }
        List<String> problems = new ArrayList<>(found.withoutEffect());
        problems.addAll(commandLineProblems(session));
        context.problems().report(TOPIC, ProblemCode.SETTING_IGNORED, problems);
        List<String> notes = new ArrayList<>(found.hidden());
        notes.addAll(editsToUnreadFiles(session));
        context.problems().note(TOPIC, ProblemCode.SETTING_NOT_IN_EFFECT, notes);
        logNew(Stream.concat(problems.stream(), notes.stream()).toList());
        return done;
    }

    /**
     * Removes the ALTER SYSTEM values that a standby cannot use, before it gets an upstream. The periodic check would be
     * too late for commits that wait for this standby to reconnect, and cannot connect to a server that is recovering
     * from a rewind. Returns true if a reload is needed.
     */
    public boolean resetForStandby() throws IOException {
        List<ForeignSetting> removed =
                new ManagedFiles(context).removeFromAutoConfig(ReplicationTimeouts::conflictsOnStandby);
        removed.forEach(setting -> reportReset(setting, ON_STANDBY));
        return !removed.isEmpty();
    }

    private List<String> editsToUnreadFiles(ServerSession session) throws IOException, SQLException {
        Set<Path> inUse = new HashSet<>(
                List.of(context.settings().userConfig(), context.settings().userHba()));
        ConfigTree.linesOf(context.settings().userConfig())
                .forEach(line -> inUse.add(line.file().normalize()));
        if (new DataDirectoryRules(context).isOurs()) {
            inUse.add(context.files().data().resolve(DataDirectoryRules.NAME));
        }
        return new UnreadFiles(context.files().data(), DebianServer.defaultRoot())
                .editedSince(Instant.ofEpochMilli(Long.parseLong(session.text(START_QUERY))), inUse);
    }

    private void logNew(List<String> messages) {
        messages.stream()
                .filter(message -> !logged.contains(message))
                .forEach(message -> LOG.atWarn()
                        .addKeyValue("node", context.settings().node())
                        .log(message));
        logged = messages;
    }

    /** Returns a problem for each disallowed command-line setting of a server that the agent did not start. */
    private List<String> commandLineProblems(ServerSession session) throws SQLException {
        return session.rows(COMMAND_LINE_QUERY).stream()
                .map(row -> new ForeignSetting(
                        row.get(0).orElse(""), row.get(1).orElse(""), "the running server's command line"))
                .filter(setting -> setting.refusal().isPresent())
                .map(setting -> setting + " stays in effect until this node is restarted ('clusterctl restart'): "
                        + setting.refusal().orElse(""))
                .toList();
    }

    /**
     * Overrides values in the user's file that are below their required minimum. Returns true if the overrides changed,
     * so that the server must reload.
     */
    public boolean enforceMinimums(ServerSession session) throws IOException, SQLException {
        return writeFloors(read(session));
    }

    /**
     * Overrides values below their required minimum after a failed server start. Returns true if another start attempt
     * is worthwhile.
     */
    public boolean enforceMinimumsForStart(Deadline deadline)
            throws IOException, OperationFailed, InterruptedException {
        List<ForeignSetting> configured = new ArrayList<>();
        for (String name : FileSettings.parametersWithMinimum()) {
            configured.add(new ForeignSetting(name, context.programs().configured(name, deadline), "configuration"));
        }
        String missing = new FileSettings(List.of(), configured).floors();
        return !missing.isEmpty() && context.live().writeFloors(context.live().floors() + missing);
    }

    private boolean writeFloors(FileSettings found) throws IOException {
        return context.live().writeFloors(found.floors());
    }

    private FileSettings read(ServerSession session) throws SQLException {
        List<ForeignSetting> bySystem = new ArrayList<>();
        List<ForeignSetting> byUser = new ArrayList<>();
        Map<String, String> own = new HashMap<>();
        Map<String, String> clusterWide = new HashMap<>();
        for (List<Optional<String>> row : session.rows(FILE_SETTINGS_QUERY)) {
            String name = row.get(0).orElse("");
            String value = readable(row.get(1));
            Path file = Path.of(readable(row.get(2)));
            if (file.endsWith(ServerFiles.AUTO_CONFIG)) {
                bySystem.add(new ForeignSetting(name, value, AutoConfig.AUTHOR));
            } else if (file.equals(context.settings().userConfig())
                    || !context.files().state().equals(file.getParent())) {
                byUser.add(new ForeignSetting(name.toLowerCase(Locale.ROOT), value, file.toString()));
            } else {
                own.put(name, value);
                if (file.equals(context.files().settings())) {
                    clusterWide.put(name, value);
                }
            }
        }
        // Do not report a user setting that has the same value as Quorate's own.
        byUser.removeIf(setting ->
                OwnedSettings.includes(setting.name()) && setting.value().equals(own.get(setting.name())));
        return new FileSettings(bySystem, byUser, clusterWide);
    }

    private static String readable(Optional<String> hex) {
        return RawText.readable(HexFormat.of().parseHex(hex.orElse("")));
    }

    /**
     * Resets a setting with ALTER SYSTEM, so that PostgreSQL prevents concurrent writes to the file. If the server
     * refuses ALTER SYSTEM, the file is edited directly, because no other session can write it either.
     */
    private void takeBack(ServerSession session, ForeignSetting setting) throws IOException {
        if (FileSettings.isStandbyNames(setting)) {
            context.live().clearWaitingMarker();
        }
        try {
            session.execute("ALTER SYSTEM RESET \"" + setting.name().replace(".", "\".\"") + "\"");
        } catch (SQLException refused) {
            new ManagedFiles(context).removeFromAutoConfig(setting.name());
        }
    }

    /** Reports a reset setting in the agent log and, for a limited time, in the cluster status. */
    String reportReset(ForeignSetting setting) {
        return reportReset(setting, setting.refusal().orElse("the parameter is managed by Quorate"));
    }

    private String reportReset(ForeignSetting setting, String reason) {
        String what = "reset " + setting + ": " + reason;
        LOG.atWarn().addKeyValue("node", context.settings().node()).log(what);
        context.problems().reportTemporarily(ProblemCode.SETTING_REVERTED.remark(what));
        return what;
    }
}
