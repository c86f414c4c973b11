package io.quorate.agent.postgres.lifecycle;

import io.quorate.agent.os.ProcessStatus;
import io.quorate.agent.postgres.archive.Archiver;
import io.quorate.agent.postgres.config.ServerContext;
import io.quorate.agent.postgres.datadir.Deadline;
import io.quorate.agent.postgres.datadir.OperationFailed;
import io.quorate.agent.postgres.progress.ServerWork;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.regex.Pattern;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Limits the last phase of a shutdown, after the shutdown checkpoint. In that phase PostgreSQL waits indefinitely for
 * the archiver to finish, and for standbys that do not respond. WAL that was not archived is retried the next time this
 * server is primary.
 */
final class LastArchiving {
    private static final Logger LOG = LoggerFactory.getLogger(LastArchiving.class);
    private static final Duration POLL = Duration.ofMillis(20);

    /** The time limit, which is enough to archive the last segments even to a remote location. */
    private static final Duration MAX_WAIT = Duration.ofSeconds(5);

    /** The running time after which an archive_command is considered hung. */
    private static final Duration HUNG_AFTER = Duration.ofMinutes(1);

    private static final Duration EXIT_TIMEOUT = Duration.ofSeconds(1);
    private static final Pattern SENDER = Pattern.compile(": walsender ");

    private final ServerContext context;

    LastArchiving(ServerContext context) {
        this.context = context;
    }

    /**
     * Waits until the server has exited or has been sent an immediate shutdown. Standbys that are still receiving WAL
     * extend the wait.
     */
    void await(BooleanSupplier mayExtend) throws OperationFailed, InterruptedException {
        Deadline fixed = Deadline.in(MAX_WAIT);
        try (ServerWork senders = ServerWork.ofWalSenders(context)) {
            Deadline extended = senders.extend(Deadline.in(MAX_WAIT));
            awaitUntil(() -> (mayExtend.getAsBoolean() ? extended : fixed).hasPassed());
        }
    }

    private void awaitUntil(BooleanSupplier isOverdue) throws OperationFailed, InterruptedException {
        while (!context.processes().all().isEmpty()) {
            Optional<ProcessHandle> command = command();
            boolean isAlone = !isSending();
            if (isOverdue.getAsBoolean()
                    || (isAlone && command.filter(LastArchiving::hangs).isPresent())) {
                stopImmediately(command);
                return;
            }
            Thread.sleep(POLL.toMillis());
        }
    }

    /**
     * Returns true if a WAL sender is still running. The standby that is receiving the last WAL may be the one that
     * takes over.
     */
    private boolean isSending() {
        return context.processes().all().stream()
                .anyMatch(pid -> SENDER.matcher(String.join(" ", ProcessStatus.argumentsOf(pid)))
                        .find());
    }

    private Optional<ProcessHandle> command() {
        return new Archiver(context)
                .process()
                .flatMap(archiver -> archiver.children().findFirst());
    }

    private static boolean hangs(ProcessHandle command) {
        return command.info()
                .startInstant()
                .filter(start -> start.isBefore(Instant.now().minus(HUNG_AFTER)))
                .isPresent();
    }

    /**
     * Requests an immediate shutdown. PostgreSQL then terminates archive_command together with the archiver, whereas
     * killing the server's processes would leave the command running.
     */
    private void stopImmediately(Optional<ProcessHandle> command) throws OperationFailed, InterruptedException {
        LOG.atWarn()
                .addKeyValue("node", context.settings().node())
                .addKeyValue(
                        "archive_command", command.map(LastArchiving::describe).orElse("not running"))
                .log(
                        "PostgreSQL has written its shutdown checkpoint but has not exited; requesting an immediate shutdown");
        Deadline deadline = Deadline.in(EXIT_TIMEOUT);
        var _ = context.programs()
                .run(
                        "pg_ctl",
                        List.of("stop", "-D", context.files().data().toString(), "-m", "immediate", "-W"),
                        deadline);
        deadline.poll(POLL, () -> context.processes().all().isEmpty());
    }

    /** Describes the process without its command line, which may contain a password. */
    private static String describe(ProcessHandle command) {
        return "running as process " + command.pid()
                + command.info().startInstant().map(start -> " since " + start).orElse("");
    }
}
