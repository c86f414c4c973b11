package io.quorate.agent.postgres.session;

import java.sql.SQLException;
import java.util.Optional;
import java.util.Set;
import org.postgresql.util.PSQLException;
import org.postgresql.util.PSQLState;
import org.postgresql.util.ServerErrorMessage;

/**
 * Signals that PostgreSQL responded and rejected a request. The server is alive, so callers must not treat it as
 * unresponsive. Errors of SQLSTATE class 57 are not rejections: they mean that the server is starting or stopping, or
 * has canceled a statement or a session. Nor is data corruption: a server that cannot read its data cannot serve
 * clients, whereas another node can.
 */
public final class RefusedByServer extends SQLException {
    private static final long serialVersionUID = 1L;
    private static final String INTERVENTION = "57";
    private static final Set<String> DAMAGE = Set.of("XX001", "XX002", "58030");

    /**
     * The PostgreSQL source files that open data files. They also report a file permission error as insufficient
     * privilege (errcode_for_file_access).
     */
    private static final Set<String> STORAGE = Set.of("md.c", "fd.c", "slru.c", "relmapper.c");

    private static final String TOO_MANY_CONNECTIONS = "53300";
    private static final String NO_PROCESS = "53000";
    private static final String LOCKED = "55P03";
    private static final Set<String> DATABASE_ERRORS = Set.of("3D000", "55000");
    private static final String AUTHORIZATION_CLASS = "28";
    private static final String NO_SUPERUSER = "42501";

    private final boolean isForFile;

    private final transient Optional<HostFault> hostFault;

    private RefusedByServer(String message, String state, boolean isForFile, Optional<HostFault> hostFault) {
        super(message, state);
        this.isForFile = isForFile;
        this.hostFault = hostFault;
    }

    private RefusedByServer(String message, String state) {
        this(message, state, false, Optional.empty());
    }

    /**
     * Returns the rejection that the exception represents, or empty if the server sent no error or a different kind of
     * error.
     */
    public static Optional<RefusedByServer> in(SQLException e) {
        if (e instanceof RefusedByServer refusal) {
            return Optional.of(refusal);
        }
        Optional<ServerErrorMessage> answer = e instanceof PSQLException driverError
                ? Optional.ofNullable(driverError.getServerErrorMessage())
                : Optional.empty();
        return answer.filter(error -> !state(error).startsWith(INTERVENTION) && !DAMAGE.contains(state(error)))
                .map(said -> new RefusedByServer(
                        said.getSeverity() + ": " + said.getMessage() + " (SQLSTATE " + state(said) + ")",
                        state(said),
                        STORAGE.contains(String.valueOf(said.getFile())),
                        HostFault.of(said)));
    }

    /**
     * Returns the rejection for a login at which a pg_hba.conf rule asked for a password. The agent has none, so the
     * driver ends the attempt without an error from the server.
     */
    static Optional<RefusedByServer> byAuthenticationRequest(SQLException e) {
        return Optional.of(e)
                .filter(failure -> PSQLState.CONNECTION_REJECTED.getState().equals(failure.getSQLState()))
                .map(failure -> new RefusedByServer(String.valueOf(failure.getMessage()), AUTHORIZATION_CLASS + "000"));
    }

    /**
     * Returns the rejection for a postmaster that could not fork a backend, or has no file descriptor for it. The postmaster
     * sends no SQLSTATE in these cases.
     */
    static RefusedByServer byShortage(String message) {
        return new RefusedByServer(message, NO_PROCESS, false, Optional.of(HostFault.RESOURCES));
    }

    /**
     * Returns the rejection for a login that is blocked by a lock. The server sends no error in that case; see
     * {@link LockedLogins}.
     */
    static RefusedByServer byLock() {
        return new RefusedByServer(
                "logins are blocked by a session that has locked a system catalog (VACUUM FULL, REINDEX or LOCK TABLE)",
                LOCKED);
    }

    private static String state(ServerErrorMessage error) {
        return String.valueOf(error.getSQLState());
    }

    /**
     * Returns true if the server has no capacity for another session of this kind. PostgreSQL checks that first, so the
     * error shows only that the postmaster is alive.
     */
    public boolean isOutOfConnections() {
        return TOO_MANY_CONNECTIONS.equals(getSQLState()) || NO_PROCESS.equals(getSQLState());
    }

    Optional<HostFault> hostFault() {
        return hostFault;
    }

    /** Returns true if a lock blocks all logins. */
    boolean isForLock() {
        return LOCKED.equals(getSQLState());
    }

    /**
     * Returns true if the cause is not capacity, role, database or host, but a setting that affects every session, such as a
     * preloaded library.
     */
    public boolean isForSession() {
        return hostFault.isEmpty()
                && !isOutOfConnections()
                && !isForDatabase()
                && !getSQLState().startsWith(AUTHORIZATION_CLASS);
    }

    /** Returns true if every session in this database would be rejected in the same way. */
    public boolean isForDatabase() {
        return hostFault.isEmpty() && DATABASE_ERRORS.contains(getSQLState());
    }

    /** Returns true if every session of this role would be rejected in the same way. */
    boolean isForRole() {
        return getSQLState().startsWith(AUTHORIZATION_CLASS)
                || (NO_SUPERUSER.equals(getSQLState()) && !isForFile && hostFault.isEmpty());
    }
}
