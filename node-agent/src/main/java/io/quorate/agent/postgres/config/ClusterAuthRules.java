package io.quorate.agent.postgres.config;

import io.quorate.agent.os.SmallFiles;
import io.quorate.agent.postgres.datadir.OperationFailed;
import io.quorate.agent.postgres.session.ServerSession;
import io.quorate.consensus.model.PostgresSettings;
import io.quorate.consensus.model.SettingsVersion;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** Validates the cluster-wide pg_hba.conf rules and pg_ident.conf mappings, and installs them in this node's files. */
public final class ClusterAuthRules {
    /** The view of pg_ident.conf, available since PostgreSQL 15. It shows the file as it currently is on disk. */
    private static final String IDENT_VIEW = "pg_ident_file_mappings";

    private static final Object INSTALLING = new Object();

    private final ServerContext context;

    public ClusterAuthRules(ServerContext context) {
        this.context = context;
    }

    public boolean areInstalled(PostgresSettings settings) throws IOException {
        return isIn(context.files().clusterHbaRules(), settings.hbaLines())
                && isIn(context.files().clusterIdentMappings(), settings.identLines());
    }

    /** Returns PostgreSQL's error messages for the rules and mappings that are not installed yet. Changes nothing. */
    public List<String> problems(ServerSession session, PostgresSettings settings)
            throws IOException, SQLException, OperationFailed {
        List<String> problems = new ArrayList<>();
        if (!isIn(context.files().clusterHbaRules(), settings.hbaLines())) {
            problems.addAll(new HbaValidation(context).problems(session, settings.hbaLines()));
        }
        if (!isIn(context.files().clusterIdentMappings(), settings.identLines())) {
            problems.addAll(identProblems(session, settings.identLines()));
        }
        return problems;
    }

    /**
     * Installs the rules and mappings that the server can parse, for its next reload and for every start.
     *
     * @param problems receives a message for each line that the server cannot parse
     * @return true if a reload is needed
     */
    public boolean install(ServerSession session, PostgresSettings settings, List<String> problems)
            throws IOException, SQLException, OperationFailed {
        synchronized (INSTALLING) {
            return installChanged(session, settings, problems);
        }
    }

    /**
     * Installs the recorded rules before the server accepts clients. A node that is new, or was down during a change, would
     * otherwise apply its earlier rules until the settings are next applied. That step also reports invalid rules.
     *
     * @return true if a reload is needed
     */
    public boolean installRecorded(ServerSession session) throws IOException, SQLException, OperationFailed {
        SettingsVersion recorded = context.shared().recorded();
        // A Raft log that is catching up shows outdated versions.
        return recorded.number()
                        >= Math.max(1, SettingsText.versionIn(context.shared().current()))
                && !areInstalled(recorded.settings())
                && install(session, recorded.settings(), new ArrayList<>());
    }

    private boolean installChanged(ServerSession session, PostgresSettings settings, List<String> problems)
            throws IOException, SQLException, OperationFailed {
        if (!isIn(context.files().clusterHbaRules(), settings.hbaLines())) {
            List<String> unreadable = new HbaValidation(context).problems(session, settings.hbaLines());
            if (unreadable.isEmpty()) {
                context.writer().write(context.files().clusterHbaRules(), text(settings.hbaLines()));
            }
            report("pg_hba.conf", unreadable, problems);
        }
        boolean areMapsChanged = false;
        if (!isIn(context.files().clusterIdentMappings(), settings.identLines())) {
            List<String> unreadable = installMaps(session, settings.identLines());
            areMapsChanged = unreadable.isEmpty();
            report("pg_ident.conf", unreadable, problems);
        }
        return context.live().refreshAdmission() || areMapsChanged;
    }

    private static void report(String file, List<String> unreadable, List<String> problems) {
        unreadable.forEach(problem ->
                problems.add("the cluster-wide " + file + " entries are not in effect on this node: " + problem));
    }

    /**
     * Installs the mappings, and restores the previous ones if the server cannot parse them. With an invalid line,
     * PostgreSQL would ignore all mappings after a restart, including the agent's.
     */
    private List<String> installMaps(ServerSession session, List<String> lines)
            throws IOException, SQLException, OperationFailed {
        List<String> problems = new ArrayList<>(identProblems(session, lines));
        if (!problems.isEmpty()) {
            return problems;
        }
        Path file = context.files().clusterIdentMappings();
        String before = read(file);
        boolean isReadable = false;
        try {
            context.writer().write(file, text(lines));
            var _ = new ManagedFiles(context).writeIdent();
            problems.addAll(unreadable(session));
            isReadable = problems.isEmpty();
        } finally {
            if (!isReadable) {
                context.writer().write(file, before);
                var _ = new ManagedFiles(context).writeIdent();
            }
        }
        return problems;
    }

    private static List<String> identProblems(ServerSession session, List<String> lines) throws SQLException {
        List<String> problems = new ArrayList<>();
        for (String line : lines) {
            Optional<IdentLine> parsed = IdentLine.parse(line);
            if (parsed.isEmpty()) {
                problems.add("could not parse '" + line + "'");
            }
            for (String expression : parsed.map(IdentLine::expressions).orElse(List.of())) {
                regexError(session, expression).ifPresent(regexError -> problems.add("'" + line + "': " + regexError));
            }
        }
        return problems;
    }

    private static Optional<String> regexError(ServerSession session, String expression) throws SQLException {
        try {
            var _ = session.isTrue("SELECT '' ~ ?", expression);
            return Optional.empty();
        } catch (SQLException e) {
            if ("2201B".equals(e.getSQLState())) {
                return Optional.of(String.valueOf(e.getMessage()));
            }
            throw e;
        }
    }

    private static List<String> unreadable(ServerSession session) throws SQLException {
        return session.isTrue("SELECT to_regclass('" + IDENT_VIEW + "') IS NULL")
                ? List.of()
                : session.rows("SELECT error FROM " + IDENT_VIEW + " WHERE error IS NOT NULL").stream()
                        .map(row -> row.get(0).orElse(""))
                        .toList();
    }

    private static boolean isIn(Path file, List<String> lines) throws IOException {
        return read(file).equals(text(lines));
    }

    private static String read(Path file) throws IOException {
        return Files.exists(file) ? SmallFiles.readString(file) : "";
    }

    private static String text(List<String> lines) {
        return lines.isEmpty() ? "" : String.join("\n", lines) + "\n";
    }
}
