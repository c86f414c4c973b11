package io.quorate.agent.postgres.lifecycle;

import io.quorate.agent.os.ProcessStatus;
import io.quorate.agent.postgres.config.ServerContext;
import io.quorate.agent.postgres.datadir.Deadline;
import io.quorate.agent.postgres.session.UpstreamConfig;
import java.time.Duration;
import java.util.HashSet;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Disconnects the replication clients that hold up a shutdown, other than Quorate's own standbys. PostgreSQL begins the
 * shutdown checkpoint only when every logical consumer has confirmed all changes and no WAL sender has unsent data
 * (walsender.c, WalSndWaitStopping). A client that does not respond delays that until {@code wal_sender_timeout}, and
 * one that responds without confirming delays it forever. An instance is used for one shutdown.
 */
final class ExternalWalSenders {
    private static final Logger LOG = LoggerFactory.getLogger(ExternalWalSenders.class);

    /** The time that consumers get to confirm the last changes. No client can write during it. */
    private static final Duration GRACE_PERIOD = Duration.ofSeconds(3);

    private static final Duration BETWEEN_SIGNALS = Duration.ofMillis(200);
    private static final Pattern TITLE = Pattern.compile(": walsender (?!" + UpstreamConfig.REPLICATION_ROLE + " )");

    private final ServerContext context;
    private final Set<Long> signaled = new HashSet<>();
    private Optional<Deadline> nextSignal = Optional.empty();

    ExternalWalSenders(ServerContext context) {
        this.context = context;
    }

    /**
     * Terminates the WAL senders if the grace period, which begins with the first call, has passed. The signal is
     * repeated, because after the first one a WAL sender with a full socket blocks in sending its error message.
     */
    void terminateIfOverdue() {
        if (nextSignal.isEmpty()) {
            nextSignal = Optional.of(Deadline.in(GRACE_PERIOD));
        } else if (nextSignal.get().hasPassed()) {
            nextSignal = Optional.of(Deadline.in(BETWEEN_SIGNALS));
            context.processes().all().forEach(this::terminateIfExternal);
        }
    }

    private void terminateIfExternal(long pid) {
        String title = String.join(" ", ProcessStatus.argumentsOf(pid)).strip();
        if (!TITLE.matcher(title).find()) {
            return;
        }
        if (signaled.add(pid)) {
            LOG.atWarn()
                    .addKeyValue("node", context.settings().node())
                    .addKeyValue("process", title)
                    .log("disconnecting a replication client, because the shutdown of PostgreSQL is waiting");
        }
        ProcessHandle.of(pid).ifPresent(ProcessHandle::destroy);
    }
}
