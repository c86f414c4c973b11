package io.quorate.agent.postgres.lifecycle;

import io.quorate.agent.os.ProcessStatus;
import io.quorate.agent.os.ProgramRun;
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
 * What PostgreSQL does after its data have been shut down: the archiver takes what is left, however long that takes, and standbys that do not
 * answer are waited for. What was not archived is tried again when this server is primary the next time.
 */
final class LastArchiving {
    private static final Logger LOG = LoggerFactory.getLogger(LastArchiving.class);
    private static final Duration POLL = Duration.ofMillis(20);

    /** Enough for the last segments, also where they are sent to another place. */
    private static final Duration LONGEST = Duration.ofSeconds(5);

    /** An archive_command that has run for so long will not end in the next moments. */
    private static final Duration HANGS = Duration.ofMinutes(1);

    private static final Duration TO_END = Duration.ofSeconds(1);
    private static final Pattern SENDER = Pattern.compile(": walsender ");

    private final ServerContext on;

    LastArchiving(ServerContext on) {
        this.on = on;
    }

    /** Returns when the server is down or was told to stop immediately. Standbys that are still receiving WAL extend the wait. */
    void await(BooleanSupplier mayExtend) throws OperationFailed, InterruptedException {
        Deadline fixed = Deadline.in(LONGEST);
        try (ServerWork senders = ServerWork.ofWalSenders(on)) {
            Deadline extended = senders.extend(Deadline.in(LONGEST));
            awaitUntil(() -> (mayExtend.getAsBoolean() ? extended : fixed).hasPassed());
        }
    }

    private void awaitUntil(BooleanSupplier isOverdue) throws OperationFailed, InterruptedException {
        while (!on.processes().all().isEmpty()) {
            Optional<ProcessHandle> command = command();
            boolean isAlone = !isSending();
            if (isOverdue.getAsBoolean()
                    || (isAlone && command.filter(LastArchiving::hangs).isPresent())) {
                endNow(command);
                return;
            }
            Thread.sleep(POLL.toMillis());
        }
    }

    /** A standby that still receives the end may be the one that is to take over. */
    private boolean isSending() {
        return on.processes().all().stream()
                .anyMatch(pid -> SENDER.matcher(String.join(" ", ProcessStatus.argumentsOf(pid)))
                        .find());
    }

    private Optional<ProcessHandle> command() {
        return new Archiver(on)
                .process()
                .flatMap(archiver -> archiver.children().findFirst());
    }

    private static boolean hangs(ProcessHandle command) {
        return command.info()
                .startInstant()
                .filter(start -> start.isBefore(Instant.now().minus(HANGS)))
                .isPresent();
    }

    /** PostgreSQL itself ends the command with its archiver; a mere end of its processes would leave that behind. */
    private void endNow(Optional<ProcessHandle> command) throws OperationFailed, InterruptedException {
        LOG.atWarn()
                .addKeyValue("node", on.settings().node())
                .addKeyValue(
                        "archive_command", command.map(LastArchiving::describe).orElse("does not run"))
                .log("PostgreSQL has shut its data down, and does not come to an end: it is ended");
        Deadline deadline = Deadline.in(TO_END);
        ProgramRun unused = on.programs()
                .run("pg_ctl", List.of("stop", "-D", on.files().data().toString(), "-m", "immediate", "-W"), deadline);
        while (!deadline.hasPassed() && !on.processes().all().isEmpty()) {
            Thread.sleep(POLL.toMillis());
        }
    }

    /** Its text may hold a password. */
    private static String describe(ProcessHandle command) {
        return "runs as process " + command.pid()
                + command.info().startInstant().map(start -> " since " + start).orElse("");
    }
}
