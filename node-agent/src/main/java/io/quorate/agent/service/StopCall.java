package io.quorate.agent.service;

import io.quorate.agent.observation.StopLimit;
import java.io.IOException;
import java.net.SocketTimeoutException;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.SocketChannel;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Asks the agent that runs on this machine to stop its node, and waits for the end. */
public final class StopCall {
    private static final Logger LOG = LoggerFactory.getLogger(StopCall.class);
    /** For all that comes before and after the orderly end of PostgreSQL. */
    private static final Duration BESIDES = Duration.ofSeconds(60);

    private static final Duration LOOK = Duration.ofMillis(20);
    private static final Duration PROCESS_END = Duration.ofSeconds(15);

    private final Path socket;

    public StopCall(Path stateDirectory) {
        this.socket = StopDoor.in(stateDirectory);
    }

    /** What came of it. */
    public enum Outcome {
        /** No agent listens. */
        NO_AGENT,
        /** It listened, and ended on the way: what runs is not known. */
        BROKEN_OFF,
        STOPPED,
        /** The reason has been told. */
        FAILED
    }

    /**
     * @param limit for PostgreSQL to end in order
     * @param tell gets what happens, line by line
     */
    public Outcome ask(StopLimit limit, Consumer<String> tell) throws InterruptedException {
        Outcome withoutAnswer = Outcome.NO_AGENT;
        try (TimedLines agent = new TimedLines(SocketChannel.open(UnixDomainSocketAddress.of(socket)))) {
            agent.write(StopDoor.request(limit));
            withoutAnswer = Outcome.BROKEN_OFF;
            Optional<String> line = agent.next(limit.time().plus(BESIDES));
            while (line.isPresent()) {
                String said = line.get();
                if (said.startsWith(StopOrder.DONE)) {
                    return awaitEnd(said.substring(StopOrder.DONE.length()), tell);
                }
                if (said.startsWith(StopOrder.FAILED)) {
                    tell.accept(said.substring(StopOrder.FAILED.length()));
                    return Outcome.FAILED;
                }
                tell.accept(said.substring(StopOrder.NEWS.length()));
                line = agent.next(limit.time().plus(BESIDES));
            }
        } catch (SocketTimeoutException silent) {
            tell.accept("the agent does not answer: if its log tells nothing, kill it, and repeat this");
            return Outcome.FAILED;
        } catch (IOException notThere) {
            LOG.atDebug().setCause(notThere).log("no agent answers on {}", socket);
        }
        return withoutAnswer;
    }

    private static Outcome awaitEnd(String pid, Consumer<String> tell) throws InterruptedException {
        Optional<ProcessHandle> agent = ProcessHandle.of(Long.parseLong(pid));
        long start = System.nanoTime();
        while (agent.filter(ProcessHandle::isAlive).isPresent()) {
            if (System.nanoTime() - start > PROCESS_END.toNanos()) {
                tell.accept("PostgreSQL and the guards have ended, the agent has not: process " + pid);
                return Outcome.FAILED;
            }
            // Java's own wait for a process that is no child looks every 5 s.
            TimeUnit.MILLISECONDS.sleep(LOOK.toMillis());
        }
        return Outcome.STOPPED;
    }
}
