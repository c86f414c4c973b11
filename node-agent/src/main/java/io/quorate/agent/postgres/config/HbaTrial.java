package io.quorate.agent.postgres.config;

import io.quorate.agent.os.RawText;
import io.quorate.agent.postgres.datadir.ConfigText;
import io.quorate.agent.postgres.datadir.OperationFailed;
import io.quorate.agent.postgres.session.ServerSession;
import java.io.IOException;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;

/**
 * Has the running server read lines of pg_hba.conf that are not in force. Its view reads the file that it has, so they stand there for a
 * moment, behind lines that refuse everybody: a reload in that moment lets nobody in by them.
 */
public final class HbaTrial {
    private static final int TRIES = 5;

    private final ServerContext on;

    public HbaTrial(ServerContext on) {
        this.on = on;
    }

    /** Sentences, in PostgreSQL's words. */
    public List<String> problems(ServerSession session, List<String> lines) throws IOException, SQLException, OperationFailed {
        for (int i = 0; i < TRIES; i++) {
            String before = RawText.read(on.files().hba());
            String tried = HbaText.withDead(before, lines);
            if (on.live().replaceHba(before, tried)) {
                boolean isUndisturbed = false;
                List<HbaMistake> mistakes = List.of();
                try {
                    mistakes = HbaMistake.all(session);
                } finally {
                    isUndisturbed = on.live().replaceHba(tried, before);
                }
                if (isUndisturbed) {
                    return among(lines, mistakes, ConfigText.lines(tried).size() - lines.size());
                }
            }
        }
        throw new OperationFailed("clients are being admitted or refused all the time: try again");
    }

    /** @param offset lines of the file before the first of these */
    private static List<String> among(List<String> lines, List<HbaMistake> mistakes, int offset) {
        List<String> problems = new ArrayList<>();
        for (HbaMistake mistake : mistakes) {
            int index = mistake.line() - offset - 1;
            if (mistake.file().isEmpty() && index >= 0 && index < lines.size()) {
                problems.add("'" + lines.get(index) + "': " + mistake.error());
            }
        }
        return problems;
    }
}
