package io.quorate.agent.postgres.monitor;

import io.quorate.agent.core.fencing.StartLock;
import io.quorate.agent.os.RawText;
import io.quorate.agent.postgres.config.ConfigFileErrors;
import io.quorate.agent.postgres.config.DataDirectoryRules;
import io.quorate.agent.postgres.config.HbaValidation;
import io.quorate.agent.postgres.config.ServerContext;
import io.quorate.agent.postgres.datadir.OperationFailed;
import io.quorate.agent.postgres.session.ServerSession;
import io.quorate.common.ProblemCode;
import io.quorate.common.host.FailureText;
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
public final class ConfigFileCheck {
    private static final Logger LOG = LoggerFactory.getLogger(ConfigFileCheck.class);
    static final String TOPIC = "errors in configuration files";

    private final ServerContext context;
    /** The user's pg_hba.conf rules that were last validated and, below, the errors found in them. */
    private String validatedRules = "";

    private List<String> ruleErrors = List.of();

    public ConfigFileCheck(ServerContext context) {
        this.context = context;
    }

    public void check(ServerSession session) throws IOException, SQLException {
        List<String> errors = new ArrayList<>(ConfigFileErrors.of(session).stream()
                // A server that is about to be restarted cannot read the start lock, which is intended.
                .filter(error -> !error.contains(StartLock.KEY))
                .map(error -> error
                        + ": PostgreSQL keeps running without this line, but would fail to restart; correct the line")
                .toList());
        List<String> invalidRules = hbaProblems(session);
        errors.addAll(invalidRules);
        if (invalidRules.isEmpty()
                && context.live().isAdmissionOpen()
                && context.fence().isMarked()) {
            updateDataDirectory();
        }
        context.problems().report(TOPIC, ProblemCode.CONFIGURATION_INVALID, errors);
    }

    /** Saves the validated rules for copies of the data. A full disk must not end the caller's repairs. */
    private void updateDataDirectory() {
        List<String> failures = List.of();
        try {
            new DataDirectoryRules(context).update();
        } catch (IOException | OperationFailed e) {
            failures = List.of(
                    "could not update pg_hba.conf in the data directory, so backups and clones get outdated rules: "
                            + FailureText.of(e));
        }
        context.problems().report("rules for copies", ProblemCode.CONFIGURATION_SUSPECT, failures);
    }

    private List<String> hbaProblems(ServerSession session) throws IOException, SQLException {
        String lines;
        try {
            lines = context.userFiles().hbaLines();
        } catch (OperationFailed unreadable) {
            return List.of(consequence(String.valueOf(unreadable.getMessage())));
        }
        if (!lines.equals(validatedRules)) {
            try {
                ruleErrors = new HbaValidation(context)
                        .problems(session, List.of(RawText.readable(lines).split("\n", -1)));
                validatedRules = lines;
            } catch (OperationFailed busy) {
                LOG.atDebug().log(
                        "could not validate the pg_hba.conf rules; retrying at the next check: {}", busy.getMessage());
            }
        }
        return ruleProblems();
    }

    private List<String> ruleProblems() {
        return ruleErrors.stream()
                .map(error -> consequence(context.settings().userHba() + ": " + error))
                .toList();
    }

    private static String consequence(String error) {
        return error + ": no client can connect after the next restart or change of primary; correct the line";
    }
}
