package io.quorate.agent.postgres.lifecycle;

import io.quorate.agent.os.ProcessStatus;
import io.quorate.agent.postgres.datadir.Deadline;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Kills a hung {@code ssl_passphrase_command}, the program that supplies the passphrase of the server's key at startup.
 * The postmaster waits for it, and handles no signals in the meantime. Once the command is killed, the postmaster logs
 * an error and exits. An instance is used for one start.
 */
final class PassphraseCommand {
    private static final Logger LOG = LoggerFactory.getLogger(PassphraseCommand.class);

    /** The timeout, which is long enough for a request to a remote machine. */
    static final Duration TIMEOUT = Duration.ofSeconds(15);

    private static final Duration POLL_INTERVAL = Duration.ofSeconds(1);
    private static final String SERVER = "postgres";

    /** The title prefix of the postmaster's child processes. The postmaster itself shows the path of its executable. */
    private static final String TITLE = "postgres:";

    private final ProcessHandle server;
    private final Deadline timeout;
    private Deadline nextPoll = Deadline.in(POLL_INTERVAL);

    /**
     * Starts the timeout for one server start.
     *
     * @param server the postmaster, or the process that started it
     */
    PassphraseCommand(ProcessHandle server, Duration timeout) {
        this.server = server;
        this.timeout = Deadline.in(timeout);
    }

    void killIfHung() {
        if (!timeout.hasPassed() || !nextPoll.hasPassed()) {
            return;
        }
        nextPoll = Deadline.in(POLL_INTERVAL);
        List<ProcessHandle> hanging = Stream.concat(Stream.of(server), server.descendants())
                .filter(process -> isPostmaster(process.pid()) && !hasStartedChildren(process))
                .flatMap(ProcessHandle::children)
                .filter(child -> isAnotherProgram(child.pid()))
                .toList();
        for (ProcessHandle program : hanging) {
            LOG.atWarn()
                    .addKeyValue("pid", program.pid())
                    .log("killed a program that was blocking the start of PostgreSQL (ssl_passphrase_command)");
            List<ProcessHandle> all =
                    Stream.concat(program.descendants(), Stream.of(program)).toList();
            all.forEach(ProcessHandle::destroyForcibly);
        }
    }

    private static boolean isPostmaster(long pid) {
        List<String> arguments = ProcessStatus.argumentsOf(pid);
        return isServer(pid) && !arguments.isEmpty() && !arguments.get(0).startsWith(TITLE);
    }

    /**
     * Returns true if the postmaster has started child processes. It loads its key before that, so it is not waiting
     * for any program that is still running; such a program may belong to an extension.
     */
    private static boolean hasStartedChildren(ProcessHandle postmaster) {
        return postmaster.children().anyMatch(child -> isServer(child.pid()));
    }

    private static boolean isAnotherProgram(long pid) {
        return ProcessStatus.of(pid).isPresent() && !isServer(pid);
    }

    private static boolean isServer(long pid) {
        return ProcessStatus.of(pid)
                .filter(status -> status.program().equals(SERVER))
                .isPresent();
    }
}
