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
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Puts right what somebody has set on this node past Quorate: by ALTER SYSTEM, in the user's own file, or in Quorate's. An acknowledged write
 * would not be sure to survive some of it. A running server is told to read its files again, and not waited for.
 */
public final class ForeignSettings {
    private static final Logger LOG = LoggerFactory.getLogger(ForeignSettings.class);

    /** Of what somebody has written and is not so. */
    static final String TOPIC = "overridden";

    /** Values and paths byte by byte: they may be in any encoding, and the whole answer would be refused. */
    private static final String LINES = "SELECT name, encode(textsend(setting), 'hex'),"
            + " encode(textsend(sourcefile), 'hex') FROM pg_file_settings"
            + " WHERE name IS NOT NULL AND setting IS NOT NULL AND sourcefile IS NOT NULL ORDER BY seqno";

    private static final String BY_COMMAND =
            "SELECT name, setting FROM pg_settings WHERE source = 'command line'" + " AND name <> 'config_file'";

    private final ServerContext on;

    public ForeignSettings(ServerContext on) {
        this.on = on;
    }

    /** @return what was taken back, as sentences */
    public List<String> takeBack(ServerSession session, boolean isInRecovery) throws IOException, SQLException {
        FileSettings found = read(session);
        List<String> done = new ArrayList<>();
        for (ForeignSetting setting : found.toTakeBack(!isInRecovery)) {
            takeBack(session, setting);
            done.add(tellTakenBack(setting));
        }
        boolean hasChanged = new ManagedFiles(on).restoreConfig(setting -> done.add(tellTakenBack(setting)));
        if (writeFloors(found) || hasChanged || !done.isEmpty()) {
            session.execute("SELECT pg_reload_conf()");
        }
        List<String> problems = new ArrayList<>(found.withoutEffect());
        problems.addAll(byCommand(session));
        on.problems().report(TOPIC, ProblemCode.SETTING_IGNORED, problems);
        return done;
    }

    /** Of a server that somebody else has started. */
    private List<String> byCommand(ServerSession session) throws SQLException {
        return session.rows(BY_COMMAND).stream()
                .map(row -> new ForeignSetting(
                        row.get(0).orElse(""), row.get(1).orElse(""), "the running server's command line"))
                .filter(setting -> setting.refusal().isPresent())
                .map(setting -> setting + " holds until this node is restarted ('clusterctl restart'): "
                        + setting.refusal().orElse(""))
                .toList();
    }

    /** True when the user's file makes too little of something, that was put right, and the server has to read it. */
    public boolean raise(ServerSession session) throws IOException, SQLException {
        return writeFloors(read(session));
    }

    /** The same after a start that has failed: true when another attempt makes sense. */
    public boolean raiseForStart(Deadline deadline) throws IOException, OperationFailed, InterruptedException {
        List<ForeignSetting> configured = new ArrayList<>();
        for (String name : FileSettings.lowest()) {
            configured.add(new ForeignSetting(name, on.programs().configured(name, deadline), "configuration"));
        }
        String missing = new FileSettings(List.of(), configured).floors();
        return !missing.isEmpty() && on.live().writeFloors(on.live().floors() + missing);
    }

    private boolean writeFloors(FileSettings found) throws IOException {
        return on.live().writeFloors(found.floors());
    }

    private FileSettings read(ServerSession session) throws SQLException {
        List<ForeignSetting> bySystem = new ArrayList<>();
        List<ForeignSetting> byUser = new ArrayList<>();
        Map<String, String> own = new HashMap<>();
        for (List<Optional<String>> row : session.rows(LINES)) {
            String name = row.get(0).orElse("");
            String value = readable(row.get(1));
            Path file = Path.of(readable(row.get(2)));
            if (file.endsWith(ServerFiles.AUTO_CONFIG)) {
                bySystem.add(new ForeignSetting(name, value, AutoConfig.AUTHOR));
            } else if (file.equals(on.settings().userConfig())
                    || !on.files().state().equals(file.getParent())) {
                byUser.add(new ForeignSetting(name.toLowerCase(Locale.ROOT), value, file.toString()));
            } else {
                own.put(name, value);
            }
        }
        // Nobody has to know that he has written what holds anyway.
        byUser.removeIf(setting ->
                OwnedSettings.includes(setting.name()) && setting.value().equals(own.get(setting.name())));
        return new FileSettings(bySystem, byUser);
    }

    private static String readable(Optional<String> hex) {
        return RawText.readable(HexFormat.of().parseHex(hex.orElse("")));
    }

    /** By PostgreSQL itself, which keeps others from writing the file meanwhile. Where it is told to refuse ALTER SYSTEM nobody else does. */
    private void takeBack(ServerSession session, ForeignSetting setting) throws IOException {
        if (FileSettings.isList(setting)) {
            on.live().doubtWaiting();
        }
        try {
            session.execute("ALTER SYSTEM RESET \"" + setting.name().replace(".", "\".\"") + "\"");
        } catch (SQLException refused) {
            new ManagedFiles(on).removeFromAutoConfig(setting.name());
        }
    }

    /** In the log, and in the cluster's status for a while. */
    String tellTakenBack(ForeignSetting setting) {
        String what = "took back " + setting + ": " + setting.refusal().orElse("it is Quorate's");
        LOG.atWarn().addKeyValue("node", on.settings().node()).log(what);
        on.problems().tellForAWhile(ProblemCode.SETTING_REVERTED.remark(what));
        return what;
    }
}
