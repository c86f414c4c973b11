package io.quorate.agent.postgres.config;

import io.quorate.agent.os.RawText;
import io.quorate.agent.postgres.datadir.ConfigText;
import io.quorate.agent.postgres.datadir.OperationFailed;
import io.quorate.agent.postgres.session.ServerSession;
import io.quorate.common.SecretMask;
import java.io.IOException;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;

/**
 * Has the running server validate pg_hba.conf rules that are not in effect. The view pg_hba_file_rules reads the
 * server's own file, so the rules are appended to it briefly, after rules that reject all connections. A reload at that
 * moment therefore admits no client through them.
 */
public final class HbaValidation {
    private static final int TRIES = 5;

    private final ServerContext context;

    public HbaValidation(ServerContext context) {
        this.context = context;
    }

    /** Returns PostgreSQL's error messages for the given rules. */
    public List<String> problems(ServerSession session, List<String> lines)
            throws IOException, SQLException, OperationFailed {
        for (int i = 0; i < TRIES; i++) {
            String before = RawText.read(context.files().hba());
            String candidate = HbaText.withUnreachableRules(before, lines);
            if (context.live().replaceHba(before, candidate)) {
                boolean isUndisturbed = false;
                List<HbaError> errors = List.of();
                try {
                    errors = HbaError.all(session);
                } finally {
                    isUndisturbed = context.live().replaceHba(candidate, before);
                }
                if (isUndisturbed) {
                    return errorsWithin(
                            lines, errors, ConfigText.lines(candidate).size() - lines.size());
                }
            }
        }
        throw new OperationFailed(
                "could not validate the rules, because pg_hba.conf kept changing concurrently; try again");
    }

    /**
     * Returns the messages for the errors that are within the given rules.
     *
     * @param offset the number of lines in the file before the first of these rules
     */
    private static List<String> errorsWithin(List<String> lines, List<HbaError> errors, int offset) {
        List<String> problems = new ArrayList<>();
        for (HbaError error : errors) {
            int index = error.line() - offset - 1;
            if (error.file().isEmpty() && index >= 0 && index < lines.size()) {
                problems.add("'" + SecretMask.rule(lines.get(index)) + "': " + error.error());
            }
        }
        return problems;
    }
}
