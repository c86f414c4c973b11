package io.quorate.agent.postgres.lifecycle;

import io.quorate.agent.os.ProcessStatus;
import io.quorate.agent.postgres.datadir.Deadline;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The program that tells a starting server the passphrase of its key ({@code ssl_passphrase_command}). The postmaster waits for it, and takes no
 * signal meanwhile. One that hangs is ended: then the postmaster says what it lacks, and ends. For one start.
 */
final class PassphraseCommand {
    private static final Logger LOG = LoggerFactory.getLogger(PassphraseCommand.class);

    /** More than asking a machine elsewhere takes. */
    static final Duration PATIENCE = Duration.ofSeconds(15);

    private static final Duration BETWEEN_LOOKS = Duration.ofSeconds(1);
    private static final String SERVER = "postgres";

    /** Of the processes that a postmaster has begun. It is itself shown by the path of its program. */
    private static final String TITLE = "postgres:";

    private final ProcessHandle server;
    private final Deadline patience;
    private Deadline nextLook = Deadline.in(BETWEEN_LOOKS);

    /** @param server the postmaster, or who started it */
    PassphraseCommand(ProcessHandle server, Duration patience) {
        this.server = server;
        this.patience = Deadline.in(patience);
    }

    void endIfItHangs() {
        if (!patience.hasPassed() || !nextLook.hasPassed()) {
            return;
        }
        nextLook = Deadline.in(BETWEEN_LOOKS);
        List<ProcessHandle> hanging = Stream.concat(Stream.of(server), server.descendants())
                .filter(process -> isPostmaster(process.pid()) && !hasBegunOthers(process))
                .flatMap(ProcessHandle::children)
                .filter(child -> isAnotherProgram(child.pid()))
                .toList();
        for (ProcessHandle program : hanging) {
            LOG.atWarn()
                    .addKeyValue("pid", program.pid())
                    .log("PostgreSQL waits for a program before it starts (ssl_passphrase_command): ended it");
            List<ProcessHandle> all =
                    Stream.concat(program.descendants(), Stream.of(program)).toList();
            all.forEach(ProcessHandle::destroyForcibly);
        }
    }

    private static boolean isPostmaster(long pid) {
        List<String> arguments = ProcessStatus.argumentsOf(pid);
        return isServer(pid) && !arguments.isEmpty() && !arguments.get(0).startsWith(TITLE);
    }

    /** It loads its key before that: a program that runs still is no longer waited for, and may be one that an extension keeps. */
    private static boolean hasBegunOthers(ProcessHandle postmaster) {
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
