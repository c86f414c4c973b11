package io.quorate.agent.postgres.session;

import java.sql.SQLException;
import java.util.Optional;
import java.util.Set;
import org.postgresql.util.PSQLException;
import org.postgresql.util.ServerErrorMessage;

/**
 * PostgreSQL has answered, and its answer is no. So it lives, and whoever decides about the server must not take this for silence. Of class
 * 57 none is a refusal: there the server says that it starts or stops, or that it gave up a statement or a session. Nor is damage: a server
 * that cannot read its data serves nobody, and another one can.
 */
public final class RefusedByServer extends SQLException {
    private static final long serialVersionUID = 1L;
    private static final String INTERVENTION = "57";
    private static final Set<String> DAMAGE = Set.of("XX001", "XX002", "58030");

    /** Where PostgreSQL opens files. What it may not do with them it tells as a want of rights, too (errcode_for_file_access). */
    private static final Set<String> STORAGE = Set.of("md.c", "fd.c", "slru.c", "relmapper.c");

    private static final String NO_CONNECTION_IS_FREE = "53300";
    private static final String NO_PROCESS = "53000";
    private static final String LOCKED = "55P03";
    private static final Set<String> OF_DATABASE = Set.of("3D000", "55000");
    private static final String OF_ROLE = "28";
    private static final String NO_SUPERUSER = "42501";

    private final boolean isForFile;

    private RefusedByServer(String message, String state, boolean isForFile) {
        super(message, state);
        this.isForFile = isForFile;
    }

    private RefusedByServer(String message, String state) {
        this(message, state, false);
    }

    /** The refusal that this is; empty when the server has said nothing, or nothing of that kind. */
    public static Optional<RefusedByServer> in(SQLException e) {
        if (e instanceof RefusedByServer refusal) {
            return Optional.of(refusal);
        }
        Optional<ServerErrorMessage> answer =
                e instanceof PSQLException told ? Optional.ofNullable(told.getServerErrorMessage()) : Optional.empty();
        return answer.filter(said -> !state(said).startsWith(INTERVENTION) && !DAMAGE.contains(state(said)))
                .map(said -> new RefusedByServer(
                        said.getSeverity() + ": " + said.getMessage() + " (SQLSTATE " + state(said) + ")",
                        state(said),
                        STORAGE.contains(String.valueOf(said.getFile()))));
    }

    /** The postmaster could not make a process for this client, and said so in the only words that it has for that. */
    static RefusedByServer withoutProcess(String words) {
        return new RefusedByServer(words, NO_PROCESS);
    }

    /** Nothing was said: see {@link LockedLogins}. */
    static RefusedByServer byLock() {
        return new RefusedByServer(
                "logins wait for a session that has locked a system catalog (VACUUM FULL, REINDEX or LOCK TABLE)",
                LOCKED);
    }

    private static String state(ServerErrorMessage said) {
        return String.valueOf(said.getSQLState());
    }

    /** There is no room for another session of this kind. Said before anything else is looked at: it shows that the postmaster lives, and no more. */
    public boolean isForRoom() {
        return NO_CONNECTION_IS_FREE.equals(getSQLState()) || NO_PROCESS.equals(getSQLState());
    }

    /** Whoever comes has to wait. */
    boolean isForLock() {
        return LOCKED.equals(getSQLState());
    }

    /** Neither room, role nor database: what belongs to every session, such as a library, keeps it from beginning. */
    public boolean isForSession() {
        return !isForRoom() && !isForDatabase() && !getSQLState().startsWith(OF_ROLE);
    }

    /** The same would be said of every session in this database. */
    boolean isForDatabase() {
        return OF_DATABASE.contains(getSQLState());
    }

    /** The same would be said of every session of this role. */
    boolean isForRole() {
        return getSQLState().startsWith(OF_ROLE) || (NO_SUPERUSER.equals(getSQLState()) && !isForFile);
    }
}
