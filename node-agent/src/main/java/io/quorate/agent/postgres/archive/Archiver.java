package io.quorate.agent.postgres.archive;

import io.quorate.agent.os.ProcessStatus;
import io.quorate.agent.os.ProgramRun;
import io.quorate.agent.postgres.config.ServerContext;
import io.quorate.agent.postgres.datadir.DataDirectoryProbe;
import io.quorate.agent.postgres.datadir.OperationFailed;
import io.quorate.agent.postgres.session.ServerSession;
import java.io.UncheckedIOException;
import java.sql.SQLException;
import java.util.Optional;
import java.util.regex.Pattern;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Finds and wakes PostgreSQL's archiver, the process that runs {@code archive_command}. Unless it is woken, the
 * archiver checks for work once a minute and whenever a segment is completed.
 */
public final class Archiver {
    private static final Logger LOG = LoggerFactory.getLogger(Archiver.class);

    /**
     * Matches the process title of the archiver. The session of a role named "archiver" has different text after that
     * word.
     */
    private static final Pattern TITLE =
            Pattern.compile(": archiver( +(archiving|last was|failed on) [0-9A-F]{8}\\S*)? *$");

    private static final int FIRST_WOKEN_BY_RELOAD = 14;

    private final ServerContext context;

    public Archiver(ServerContext context) {
        this.context = context;
    }

    /** Returns the archiver process, or empty if none is running. */
    public Optional<ProcessHandle> process() {
        return context.processes().all().stream()
                .flatMap(pid -> ProcessHandle.of(pid).stream())
                .filter(Archiver::hasTitle)
                // A child that the archiver has just forked briefly has the same title.
                .filter(process -> process.parent().filter(Archiver::hasTitle).isEmpty())
                .findFirst();
    }

    private static boolean hasTitle(ProcessHandle process) {
        return isTitle(String.join(" ", ProcessStatus.argumentsOf(process.pid())));
    }

    static boolean isTitle(String title) {
        return TITLE.matcher(title).find();
    }

    /** Makes the archiver check for files now. An archiver that is not running checks when it starts. */
    void wake(ServerSession session) throws SQLException, InterruptedException {
        if (DataDirectoryProbe.majorVersion(context.files().data()).orElse(FIRST_WOKEN_BY_RELOAD)
                >= FIRST_WOKEN_BY_RELOAD) {
            session.execute("SELECT pg_reload_conf()");
            return;
        }
        try {
            signal();
        } catch (OperationFailed | UncheckedIOException e) {
            // The files are already queued. Failing and starting over would queue files again that the archiver has
            // archived in the meantime.
            LOG.atWarn()
                    .addKeyValue("node", context.settings().node())
                    .addKeyValue("reason", e.getMessage())
                    .log("could not wake the PostgreSQL archiver; it checks for files by itself within a minute");
        }
    }

    /** Sends SIGUSR1 to the archiver, as the postmaster does when a segment is completed. */
    private void signal() throws OperationFailed, InterruptedException {
        Optional<ProcessHandle> archiver = process();
        if (archiver.isEmpty()) {
            return;
        }
        String pid = Long.toString(archiver.get().pid());
        ProgramRun run = context.programs().signal("USR1", pid);
        if (!run.isSuccess() && archiver.get().isAlive()) {
            throw new OperationFailed("kill -USR1 " + pid + " " + run.summary());
        }
    }
}
