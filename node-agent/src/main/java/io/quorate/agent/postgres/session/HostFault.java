package io.quorate.agent.postgres.session;

import java.sql.SQLException;
import java.util.Optional;
import java.util.Set;
import org.postgresql.util.PSQLException;
import org.postgresql.util.ServerErrorMessage;

/**
 * A cause of a failed login that belongs to one host, so that the other nodes do not share it. It is recognized by the SQLSTATE and by the
 * PostgreSQL source file that raised the error, because the message may be translated. The SQLSTATE alone is not enough: a missing entry of
 * {@code session_preload_libraries} has the same one as a removed shared memory file.
 */
public enum HostFault {
    /** A shared memory segment or a semaphore of the running server was removed or damaged. Load cannot cause this. */
    SHARED_MEMORY,
    /** A file that a login reads is missing, unreadable or damaged. Load cannot cause this. */
    CATALOG,
    /** The host has no process, memory or file descriptor for another session. Load can cause this. */
    RESOURCES;

    private static final Set<String> SHARED_MEMORY_SOURCES =
            Set.of("dsm_impl.c", "dsm.c", "dsa.c", "pg_sema.c", "posix_sema.c", "sysv_sema.c");

    private static final Set<String> CATALOG_SOURCES =
            Set.of("md.c", "fd.c", "slru.c", "relmapper.c", "relcache.c", "bufmgr.c");

    /** The errors of a file itself: missing, no permission, I/O error, wrong type, damaged data and damaged index. */
    private static final Set<String> FILE_ERRORS = Set.of("58P01", "42501", "58030", "42809", "XX001", "XX002");

    /** The SQLSTATEs insufficient_resources, disk_full and out_of_memory. */
    private static final Set<String> SHORTAGES = Set.of("53000", "53100", "53200");

    /** These report a full lock table, whose size is a cluster-wide parameter, as out_of_memory. */
    private static final Set<String> LOCK_TABLE_SOURCES = Set.of("lock.c", "predicate.c", "shmem.c");

    /** These report a lack of file descriptors for epoll or signalfd as an internal error. */
    private static final Set<String> EVENT_SOURCES = Set.of("latch.c", "waiteventset.c");

    private static final String INTERNAL_ERROR = "XX000";
    private static final String NOT_ATTACHABLE = "55000";

    /** Returns the fault of the host that a failed login shows, or empty if the cause is another one or is unknown. */
    public static Optional<HostFault> of(SQLException failure) {
        if (failure instanceof RefusedByServer refusal) {
            return refusal.hostFault();
        }
        return failure instanceof PSQLException driverError
                ? Optional.ofNullable(driverError.getServerErrorMessage()).flatMap(HostFault::of)
                : Optional.empty();
    }

    static Optional<HostFault> of(ServerErrorMessage error) {
        String state = String.valueOf(error.getSQLState());
        String source = String.valueOf(error.getFile());
        boolean isInternal = state.equals(INTERNAL_ERROR);
        if (SHORTAGES.contains(state)) {
            // A login event trigger can raise any SQLSTATE, and its error has a context.
            boolean isShared = LOCK_TABLE_SOURCES.contains(source) || error.getWhere() != null;
            return isShared ? Optional.empty() : Optional.of(RESOURCES);
        }
        if (isInternal && EVENT_SOURCES.contains(source)) {
            return Optional.of(RESOURCES);
        }
        if (SHARED_MEMORY_SOURCES.contains(source)) {
            boolean isLost = isInternal || state.equals(NOT_ATTACHABLE) || FILE_ERRORS.contains(state);
            return isLost ? Optional.of(SHARED_MEMORY) : Optional.empty();
        }
        // A relation map with a wrong checksum has no SQLSTATE of its own. Other internal errors may come from
        // replicated rows.
        boolean isDamaged = FILE_ERRORS.contains(state) || (isInternal && source.equals("relmapper.c"));
        return isDamaged && CATALOG_SOURCES.contains(source) ? Optional.of(CATALOG) : Optional.empty();
    }
}
