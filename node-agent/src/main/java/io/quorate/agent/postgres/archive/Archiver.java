package io.quorate.agent.postgres.archive;

import io.quorate.agent.os.ProcessStatus;
import io.quorate.agent.os.ProgramRun;
import io.quorate.agent.postgres.config.ServerContext;
import io.quorate.agent.postgres.datadir.DataDirectoryLook;
import io.quorate.agent.postgres.datadir.OperationFailed;
import io.quorate.agent.postgres.session.ServerSession;
import java.io.UncheckedIOException;
import java.sql.SQLException;
import java.util.Optional;
import java.util.regex.Pattern;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** PostgreSQL's process that runs {@code archive_command}. By itself it looks for work once a minute, and when a segment ends. */
public final class Archiver {
    private static final Logger LOG = LoggerFactory.getLogger(Archiver.class);

    /** The session of a role that is called "archiver" has other words after that. */
    private static final Pattern TITLE =
            Pattern.compile(": archiver( +(archiving|last was|failed on) [0-9A-F]{8}\\S*)? *$");

    private static final int FIRST_WOKEN_BY_RELOAD = 14;

    private final ServerContext on;

    public Archiver(ServerContext on) {
        this.on = on;
    }

    /** Empty while there is none. */
    public Optional<ProcessHandle> process() {
        return on.processes().all().stream()
                .flatMap(pid -> ProcessHandle.of(pid).stream())
                .filter(Archiver::hasTitle)
                // For a moment its command has the same title.
                .filter(process -> process.parent().filter(Archiver::hasTitle).isEmpty())
                .findFirst();
    }

    private static boolean hasTitle(ProcessHandle process) {
        return isTitle(String.join(" ", ProcessStatus.argumentsOf(process.pid())));
    }

    static boolean isTitle(String title) {
        return TITLE.matcher(title).find();
    }

    /** Has it look for files now. One that is not there looks when it starts. */
    void wake(ServerSession session) throws SQLException, InterruptedException {
        if (DataDirectoryLook.majorVersion(on.files().data()).orElse(FIRST_WOKEN_BY_RELOAD) >= FIRST_WOKEN_BY_RELOAD) {
            session.execute("SELECT pg_reload_conf()");
            return;
        }
        try {
            signal();
        } catch (OperationFailed | UncheckedIOException e) {
            // The files wait for it already. To begin anew would hand over once more what it has taken since.
            LOG.atWarn()
                    .addKeyValue("node", on.settings().node())
                    .addKeyValue("reason", e.getMessage())
                    .log("PostgreSQL's archiver cannot be woken: it looks by itself within a minute");
        }
    }

    /** As the postmaster does when a segment has ended. */
    private void signal() throws OperationFailed, InterruptedException {
        Optional<ProcessHandle> archiver = process();
        if (archiver.isEmpty()) {
            return;
        }
        String pid = Long.toString(archiver.get().pid());
        ProgramRun run = on.programs().signal("USR1", pid);
        if (!run.isSuccess() && archiver.get().isAlive()) {
            throw new OperationFailed("kill -USR1 " + pid + " " + run.summary());
        }
    }
}
