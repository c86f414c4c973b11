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
 * What stands in the files of settings and clients, and a running server goes on without: it shows only at the next start, or when clients are
 * let in anew, which may be a failover. Used by one thread.
 */
public final class FileMistakes {
    private static final Logger LOG = LoggerFactory.getLogger(FileMistakes.class);
    static final String TOPIC = "mistakes in files";

    private final ServerContext on;
    /** The user's lines for clients that were tried last, and what came of it. */
    private String tried = "";

    private List<String> ofTried = List.of();

    public FileMistakes(ServerContext on) {
        this.on = on;
    }

    public void look(ServerSession session) throws IOException, SQLException {
        List<String> mistakes = new ArrayList<>(SettingMistakes.of(session).stream()
                .map(mistake ->
                        mistake + ": PostgreSQL goes on without it, and would not start again; correct that line")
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
                LOG.atDebug().log("the next look tries the lines for clients again: {}", busy.getMessage());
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
        return mistake + ": no client gets in after the next start or change of the primary; correct that line";
    }
}
