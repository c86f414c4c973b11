package io.quorate.agent.postgres.monitor;

import io.quorate.agent.os.RawText;
import io.quorate.agent.postgres.config.HbaTrial;
import io.quorate.agent.postgres.config.ServerContext;
import io.quorate.agent.postgres.config.SettingMistakes;
import io.quorate.agent.postgres.datadir.OperationFailed;
import io.quorate.agent.postgres.session.ServerSession;
import io.quorate.common.ProblemCode;
import java.io.IOException;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reports errors in the configuration files and pg_hba.conf rules that a running server ignores. They would otherwise
 * appear only at the next start, or when the server next accepts clients, which may be during a failover. Only one
 * thread may use an instance.
 */
public final class FileMistakes {
    private static final Logger LOG = LoggerFactory.getLogger(FileMistakes.class);
    static final String TOPIC = "errors in configuration files";

    private final ServerContext on;
    /** The user's pg_hba.conf rules that were last validated and, below, the errors found in them. */
    private String tried = "";

    private List<String> ofTried = List.of();

    public FileMistakes(ServerContext on) {
        this.on = on;
    }

    public void look(ServerSession session) throws IOException, SQLException {
        List<String> mistakes = new ArrayList<>(SettingMistakes.of(session).stream()
                .map(mistake ->
                        mistake + ": PostgreSQL keeps running without this line, but would fail to restart; correct the line")
                .toList());
        mistakes.addAll(ofClientLines(session));
        on.problems().report(TOPIC, ProblemCode.CONFIGURATION_INVALID, mistakes);
    }

    private List<String> ofClientLines(ServerSession session) throws IOException, SQLException {
        String lines;
        try {
            lines = on.userFiles().hbaLines();
        } catch (OperationFailed unreadable) {
            return List.of(consequence(String.valueOf(unreadable.getMessage())));
        }
        if (!lines.equals(tried)) {
            try {
                ofTried = new HbaTrial(on)
                        .problems(session, List.of(RawText.readable(lines).split("\n", -1)));
                tried = lines;
            } catch (OperationFailed busy) {
                LOG.atDebug().log("could not validate the pg_hba.conf rules; retrying at the next check: {}", busy.getMessage());
            }
        }
        return told();
    }

    private List<String> told() {
        return ofTried.stream()
                .map(mistake -> consequence(on.settings().userHba() + ": " + mistake))
                .toList();
    }

    private static String consequence(String mistake) {
        return mistake + ": no client can connect after the next restart or change of primary; correct the line";
    }
}
