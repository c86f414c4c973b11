package io.quorate.agent.service;

import io.quorate.agent.core.observation.StopLimit;
import io.quorate.agent.postgres.datadir.Deadline;
import java.io.IOException;
import java.net.SocketTimeoutException;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.SocketChannel;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Asks the agent on this machine to stop its node, and waits until the agent has exited. */
public final class StopClient {
    private static final Logger LOG = LoggerFactory.getLogger(StopClient.class);
    /** The time allowed for the steps before and after the clean shutdown of PostgreSQL. */
    private static final Duration OTHER_STEPS_TIMEOUT = Duration.ofSeconds(60);

    private static final Duration POLL_INTERVAL = Duration.ofMillis(20);
    private static final Duration AUDIT_TIMEOUT = Duration.ofSeconds(5);
    private static final Duration EXIT_TIMEOUT = Duration.ofSeconds(15);

    private final Path socket;

    public StopClient(Path stateDirectory) {
        this.socket = StopListener.socketPath(stateDirectory);
    }

    /** The result of a stop request. */
    public enum Outcome {
        /** No agent is listening on the socket. */
        NO_AGENT,
        /** The agent accepted the request but exited before completing it, so it is unknown what is still running. */
        BROKEN_OFF,
        STOPPED,
        /** The stop failed, and the reason has been reported. */
        FAILED
    }

    /**
     * Sends the stop request and waits for its outcome.
     *
     * @param limit the time limit for the clean shutdown of PostgreSQL
     * @param progress receives progress messages, line by line
     */
    public Outcome requestStop(StopLimit limit, Consumer<String> progress) throws InterruptedException {
        Outcome withoutAnswer = Outcome.NO_AGENT;
        try (TimedLines agent = new TimedLines(SocketChannel.open(UnixDomainSocketAddress.of(socket)))) {
            agent.writeRequest(StopListener.request(limit));
            withoutAnswer = Outcome.BROKEN_OFF;
            Optional<String> line = agent.next(limit.time().plus(OTHER_STEPS_TIMEOUT));
            while (line.isPresent()) {
                String message = line.get();
                if (message.startsWith(NodeStopRequest.DONE)) {
                    return awaitExit(message.substring(NodeStopRequest.DONE.length()), progress);
                }
                if (message.startsWith(NodeStopRequest.FAILED)) {
                    progress.accept(message.substring(NodeStopRequest.FAILED.length()));
                    return Outcome.FAILED;
                }
                progress.accept(message.substring(NodeStopRequest.PROGRESS.length()));
                line = agent.next(limit.time().plus(OTHER_STEPS_TIMEOUT));
            }
        } catch (SocketTimeoutException silent) {
            progress.accept(
                    "the agent does not respond: if the agent log shows no reason, kill the agent and repeat this command");
            return Outcome.FAILED;
        } catch (IOException notThere) {
            LOG.atDebug().setCause(notThere).log("could not connect to an agent on socket {}", socket);
        }
        return withoutAnswer;
    }

    /**
     * Reports a change that a local command has made by itself to the agent's audit trail, if an agent is running.
     *
     * @param arguments one line without secrets
     */
    public void audit(String command, String arguments) {
        try (TimedLines agent = new TimedLines(SocketChannel.open(UnixDomainSocketAddress.of(socket)))) {
            agent.writeRequest(StopListener.AUDIT + command + " " + arguments);
            // Wait, so that the line is logged when the command returns.
            var _ = agent.next(AUDIT_TIMEOUT);
        } catch (IOException notThere) {
            LOG.atDebug().setCause(notThere).log("could not connect to an agent on socket {}", socket);
        }
    }

    private static Outcome awaitExit(String pid, Consumer<String> progress) throws InterruptedException {
        Optional<ProcessHandle> agent = ProcessHandle.of(Long.parseLong(pid));
        // Poll, because the JDK checks only every 5 s whether a process that is not a child has exited.
        if (Deadline.in(EXIT_TIMEOUT)
                .poll(POLL_INTERVAL, () -> agent.filter(ProcessHandle::isAlive).isEmpty())) {
            return Outcome.STOPPED;
        }
        progress.accept("PostgreSQL and the guards have stopped, but the agent is still running as process " + pid);
        return Outcome.FAILED;
    }
}
