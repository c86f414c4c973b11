package io.quorate.agent.postgres.lifecycle;

import io.quorate.agent.os.LockFile;
import io.quorate.agent.postgres.datadir.Deadline;
import io.quorate.agent.postgres.datadir.ServerFiles;
import io.quorate.agent.postgres.session.RefusedByServer;
import java.io.IOException;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Optional;

/**
 * Determines whether a server that does not respond may still be starting. A server that reports that it is starting is
 * given as long as its recovery takes. A server that reports nothing is given only a short time.
 */
public final class StartPhase {
    private static final String CANNOT_CONNECT_NOW = "57P03";
    private static final String STARTING = "starting";

    private static final Duration SILENT_START = Duration.ofSeconds(10);

    private final ServerFiles files;
    private long postmaster = -1;
    private Deadline silentStart = Deadline.in(Duration.ZERO);

    public StartPhase(ServerFiles files) {
        this.files = files;
    }

    /**
     * Returns true if the server is in recovery with hot_standby off, and so accepts no connections until it is
     * promoted.
     */
    static boolean isStandbyWithoutHotStandby(ServerFiles files) {
        return status(files).filter("standby"::equals).isPresent();
    }

    /**
     * Returns true if postmaster.pid shows that the server is starting. A connection attempt would only cause a fork
     * and a rejection in the server log.
     */
    static boolean isStarting(ServerFiles files) {
        return status(files).filter(STARTING::equals).isPresent();
    }

    /** Returns true if the server accepts connections, so it has decided whether to enter recovery. */
    static boolean isReady(ServerFiles files) {
        return status(files).filter("ready"::equals).isPresent();
    }

    /** Returns whether the server accepts connections only on its Unix sockets, or empty if postmaster.pid does not show it. */
    public static Optional<Boolean> isReadyWithoutTcp(ServerFiles files) {
        return lockFile(files)
                .flatMap(file -> file.status()
                        .map(status ->
                                status.equals("ready") && file.listenAddress().equals(Optional.of(""))));
    }

    /** Returns true if the server was asked to stop and has not exited yet. */
    static boolean isStopping(ServerFiles files) {
        return status(files).filter("stopping"::equals).isPresent();
    }

    /** Returns true if the error means that the server is not accepting connections yet. */
    public static boolean isNotReadyError(SQLException error) {
        return CANNOT_CONNECT_NOW.equals(error.getSQLState());
    }

    public boolean isInProgress(long seenPostmaster, SQLException error) {
        if (seenPostmaster != postmaster) {
            postmaster = seenPostmaster;
            silentStart = Deadline.in(SILENT_START);
        }
        if (isUp()) {
            return false;
        }
        return isNotReadyError(error) || RefusedByServer.in(error).isPresent() || !silentStart.hasPassed();
    }

    /** Returns true if the server has finished starting, including if it is now shutting down. */
    private boolean isUp() {
        return status(files).filter(status -> !status.equals(STARTING)).isPresent();
    }

    private static Optional<String> status(ServerFiles files) {
        return lockFile(files).flatMap(LockFile::status);
    }

    private static Optional<LockFile> lockFile(ServerFiles files) {
        try {
            return LockFile.read(files.data());
        } catch (IOException e) {
            return Optional.empty();
        }
    }
}
