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
 * Whether a server that gives no answer may still be on its way up. A server that says so itself has as long as its recovery takes;
 * one that says nothing has a short while.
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

    /** It recovers, and lets nobody in before it has been promoted (hot_standby is off). */
    static boolean isUnseenStandby(ServerFiles files) {
        return status(files).filter("standby"::equals).isPresent();
    }

    /** It says so in its own file: who asks it for a session only has it fork, and refuse in a line of its log. */
    static boolean isStarting(ServerFiles files) {
        return status(files).filter(STARTING::equals).isPresent();
    }

    /** It was told to stop, and has not ended. */
    static boolean isStopping(ServerFiles files) {
        return status(files).filter("stopping"::equals).isPresent();
    }

    /** The answer of a server that lets nobody in yet. */
    public static boolean isRefusalOfStart(SQLException answer) {
        return CANNOT_CONNECT_NOW.equals(answer.getSQLState());
    }

    public boolean isGoingOn(long seenPostmaster, SQLException answer) {
        if (seenPostmaster != postmaster) {
            postmaster = seenPostmaster;
            silentStart = Deadline.in(SILENT_START);
        }
        if (isUp()) {
            return false;
        }
        return isRefusalOfStart(answer) || RefusedByServer.in(answer).isPresent() || !silentStart.hasPassed();
    }

    /** It has been up, or is on its way down. */
    private boolean isUp() {
        return status(files).filter(status -> !status.equals(STARTING)).isPresent();
    }

    private static Optional<String> status(ServerFiles files) {
        try {
            return LockFile.read(files.data()).flatMap(LockFile::status);
        } catch (IOException e) {
            return Optional.empty();
        }
    }
}
