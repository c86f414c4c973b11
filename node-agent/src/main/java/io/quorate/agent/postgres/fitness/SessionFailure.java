package io.quorate.agent.postgres.fitness;

import java.sql.SQLException;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.postgresql.util.PSQLException;
import org.postgresql.util.ServerErrorMessage;

/**
 * The error of a login or of a catalog query. It is classified by its SQLSTATE and by its place in PostgreSQL's source, because the
 * message depends on the language and several of these errors have no SQLSTATE of their own.
 *
 * @param text the server's message with its detail
 */
record SessionFailure(String state, String file, String routine, String text) {

    private static final String INTERNAL = "XX000";

    /** The SQLSTATEs undefined_file, io_error, data_corrupted and index_corrupted. */
    private static final Set<String> DAMAGE = Set.of("58P01", "58030", "XX001", "XX002");

    /** The SQLSTATEs with which the files below report a bad file: internal, insufficient_privilege and wrong_object_type. */
    private static final Set<String> BAD_FILE = Set.of(INTERNAL, "42501", "42809");

    private static final Set<String> STORAGE = Set.of("md.c", "relmapper.c", "dfmgr.c");

    private static final Set<String> OPENING_LOCALE = Set.of("report_newlocale_failure", "pg_newlocale_from_collation");

    /** The SQLSTATEs invalid_parameter_value and feature_not_supported. */
    private static final String INVALID_VALUE = "22023";

    private static final String UNSUPPORTED = "0A000";

    private static final Pattern NAMED_LOCALE = Pattern.compile("LC_(?:COLLATE|CTYPE)\\W+(\\w[\\w.@-]*)");

    static SessionFailure of(SQLException e) {
        Optional<ServerErrorMessage> answer = e instanceof PSQLException driverError
                ? Optional.ofNullable(driverError.getServerErrorMessage())
                : Optional.empty();
        return answer.map(error -> new SessionFailure(
                        String.valueOf(error.getSQLState()),
                        String.valueOf(error.getFile()),
                        String.valueOf(error.getRoutine()),
                        error.getMessage() + (error.getDetail() == null ? "" : " (" + error.getDetail() + ")")))
                .orElseGet(() -> new SessionFailure("", "", "", String.valueOf(e.getMessage())));
    }

    /** Returns true if the SQLSTATE is one with which a login fails for a locale. */
    static boolean mayBeForLocale(SQLException login) {
        return INTERNAL.equals(login.getSQLState()) || UNSUPPORTED.equals(login.getSQLState());
    }

    /** Returns true if the server sent the error, and has therefore logged it. */
    boolean isFromServer() {
        return !state.isEmpty();
    }

    /** Returns true if the host lacks a locale, or PostgreSQL was built without ICU. */
    boolean isForLocale() {
        boolean isForDatabase = state.equals(INTERNAL) && routine.equals("CheckMyDatabase");
        boolean isForCollation = state.equals(INVALID_VALUE) && OPENING_LOCALE.contains(routine);
        return isForDatabase || isForCollation || isForIcu();
    }

    private boolean isForIcu() {
        return state.equals(UNSUPPORTED) && file.startsWith("pg_locale");
    }

    /** Returns the locale for which a login has failed. Every translation of the detail quotes it after the name of the category. */
    Optional<SortLocale> missingLocale() {
        if (isForIcu()) {
            return Optional.of(new SortLocale(true, ""));
        }
        Matcher named = NAMED_LOCALE.matcher(text);
        return isForLocale() && named.find() ? Optional.of(SortLocale.ofLibc(named.group(1))) : Optional.empty();
    }

    /** Works like {@link #missingLocale()}, but takes the name from the database's row. */
    SortLocale missingLocale(Database database) {
        if (isForIcu()) {
            return database.locale();
        }
        return SortLocale.ofLibc(text.contains("LC_CTYPE") ? database.ctype() : database.collate());
    }

    /** Returns true if the database does not exist, or its directory does not. */
    boolean isForMissingDatabase() {
        return state.equals("3D000");
    }

    /** Returns true if a file of the database is missing, unreadable or damaged. Shared catalogs and memory belong to no database. */
    boolean isForFile() {
        if (file.startsWith("dsm") || text.contains("global/")) {
            return false;
        }
        boolean isUnreadable = BAD_FILE.contains(state) && (STORAGE.contains(file) || routine.equals("InitPostgres"));
        boolean hasBadVersionFile = routine.equals("ValidatePgVersion") && !state.startsWith("53");
        return isPanic() || isUnreadable || hasBadVersionFile || DAMAGE.contains(state);
    }

    /** Returns true if the login has made PostgreSQL end all sessions, as it does when pg_class lacks a critical index. */
    boolean isPanic() {
        return routine.equals("load_critical_index");
    }
}
