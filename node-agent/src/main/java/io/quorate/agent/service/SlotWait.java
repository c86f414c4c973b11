package io.quorate.agent.service;

import io.quorate.agent.postgres.datadir.Deadline;
import io.quorate.common.host.FailureText;
import java.io.EOFException;
import java.io.IOException;
import java.net.SocketTimeoutException;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.SocketChannel;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Waits before the stop of a primary until the next primary has usable copies of the protected replication slots, and asks
 * what else the stop would lose. The command makes these requests first, so that nothing has been stopped if it then refuses
 * to continue.
 */
public final class SlotWait {
    private static final Logger LOG = LoggerFactory.getLogger(SlotWait.class);

    /** The start of the request line, which a number of seconds follows. */
    static final String REQUEST = "slots ";

    /** The start of the request for the losses that no wait prevents, which is followed by whether unlogged rows may be lost. */
    static final String LOSSES = "losses ";

    private static final Duration POLL = Duration.ofMillis(200);

    /** The time that the agent may need beyond the wait, for a query of a slow server. */
    private static final Duration MARGIN = Duration.ofSeconds(10);

    private SlotWait() {}

    /**
     * What a stop would do to the slots.
     *
     * @param obstacle why protected slots would be lost
     * @param warnings a message for each unprotected slot
     */
    public record Risk(Optional<String> obstacle, List<String> warnings) {
        public static final Risk NONE = new Risk(Optional.empty(), List.of());
    }

    /** Determines the present risk. */
    @FunctionalInterface
    public interface Check {
        Risk run() throws IOException;

        /** Returns a refusal for the rows of unlogged tables and for each unprotected slot, if the stop would lose them. */
        default List<String> refusals(boolean acceptsUnloggedLoss) {
            return List.of();
        }
    }

    /** Asks the local agent for the {@link Check#refusals}. Without an agent there are none, because no switchover follows. */
    public static Optional<String> requestLosses(Path stateDirectory, boolean acceptsUnloggedLoss) {
        try {
            return exchange(stateDirectory, LOSSES + acceptsUnloggedLoss, MARGIN, _ -> {});
        } catch (SocketTimeoutException silent) {
            return Optional.of(
                    "the agent did not report in time whether unlogged rows or replication slots would be lost"
                            + " (try again, or add --accept-unlogged-loss and --accept-slot-loss)");
        } catch (IOException noAgent) {
            LOG.atDebug().setCause(noAgent).log("could not ask an agent what the stop would lose");
            return Optional.empty();
        }
    }

    /**
     * Asks the local agent to wait, and returns why protected slots would still be lost. An agent that does not
     * answer in time is such a reason. Without an agent there is only a warning, because no switchover follows.
     *
     * @param hasSlots false if this node runs no server with slots, so that a missing answer does not matter
     */
    public static Optional<String> request(
            Path stateDirectory, Duration limit, boolean hasSlots, Consumer<String> progress) {
        return request(stateDirectory, limit, MARGIN, hasSlots, progress);
    }

    static Optional<String> request(
            Path stateDirectory, Duration limit, Duration margin, boolean hasSlots, Consumer<String> progress) {
        try {
            return exchange(stateDirectory, REQUEST + limit.toSeconds(), margin, progress);
        } catch (SocketTimeoutException silent) {
            return hasSlots
                    ? Optional.of("the agent did not report in time whether the replication slots have usable copies")
                    : Optional.empty();
        } catch (IOException noAgent) {
            if (hasSlots) {
                progress.accept(
                        "warning: the replication slots were not checked, because no agent answered; if this is the primary, a slot without a usable copy is lost");
            }
            LOG.atDebug().setCause(noAgent).log("could not ask an agent about the replication slots");
            return Optional.empty();
        }
    }

    private static Optional<String> exchange(
            Path stateDirectory, String request, Duration margin, Consumer<String> progress) throws IOException {
        UnixDomainSocketAddress address = UnixDomainSocketAddress.of(StopListener.socketPath(stateDirectory));
        try (TimedLines agent = new TimedLines(SocketChannel.open(address))) {
            agent.write(request);
            Optional<String> line = agent.next(margin);
            while (line.filter(text -> text.startsWith(NodeStopRequest.PROGRESS))
                    .isPresent()) {
                progress.accept(line.get().substring(NodeStopRequest.PROGRESS.length()));
                line = agent.next(margin);
            }
            if (line.isEmpty()) {
                throw new EOFException("the agent closed the connection");
            }
            return line.filter(text -> text.startsWith(REQUEST)).map(text -> text.substring(REQUEST.length()));
        }
    }

    /** Serves one request for the losses, and closes the connection. */
    static void serveLosses(TimedLines caller, boolean acceptsUnloggedLoss, Check check) {
        serve(
                caller,
                Duration.ZERO,
                () -> new Risk(
                        check.refusals(acceptsUnloggedLoss).stream().reduce((first, second) -> first + "; " + second),
                        List.of()));
    }

    /** Serves one request, and closes the connection. Progress is repeated every few seconds. */
    static void serve(TimedLines caller, Duration limit, Check check) {
        try (caller) {
            Deadline end = Deadline.in(limit);
            Deadline nextReport = Deadline.in(Duration.ZERO);
            Risk risk = riskFrom(check);
            while (risk.obstacle().isPresent() && !end.hasPassed()) {
                if (nextReport.hasPassed()) {
                    caller.write(NodeStopRequest.PROGRESS + "waiting, because "
                            + risk.obstacle().get());
                    nextReport = Deadline.in(MARGIN.dividedBy(3));
                }
                LockSupport.parkNanos(POLL.toNanos());
                risk = riskFrom(check);
            }
            for (String warning : risk.warnings()) {
                caller.write(NodeStopRequest.PROGRESS + "warning: " + warning);
            }
            caller.write(risk.obstacle().map(reason -> REQUEST + reason).orElse(NodeStopRequest.DONE));
        } catch (IOException e) {
            LOG.atWarn().setCause(e).log("could not check the replication slots before the stop of this node");
        }
    }

    /** Treats a failed check as an obstacle, because the slots may then be at risk. */
    private static Risk riskFrom(Check check) {
        try {
            return check.run();
        } catch (IOException e) {
            return new Risk(Optional.of(FailureText.of(e)), List.of());
        }
    }
}
