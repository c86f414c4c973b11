package io.quorate.agent.service;

import io.quorate.agent.observation.StopLimit;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A request to stop the whole node: PostgreSQL, the guards and the agent. Every caller that joins the request receives
 * all earlier and all further progress messages. This class is thread-safe.
 */
public final class StopOrder {
    static final String NEWS = "- ";
    static final String DONE = "done ";
    static final String FAILED = "failed ";

    private static final Logger LOG = LoggerFactory.getLogger(StopOrder.class);

    private final StopLimit limit;
    private final List<String> told = new ArrayList<>();
    private final List<TimedLines> callers = new ArrayList<>();

    StopOrder(StopLimit limit) {
        this.limit = limit;
    }

    /** Returns the time limit for the clean shutdown of PostgreSQL. */
    public StopLimit limit() {
        return limit;
    }

    /** Returns how many lines have been reported to the callers. */
    public synchronized int reports() {
        return told.size();
    }

    /** Adds a caller that waits for the stop, and sends it the earlier messages. */
    synchronized void join(TimedLines caller) {
        callers.add(caller);
        told.forEach(line -> write(caller, line));
    }

    /** Logs a short progress message and sends it to the callers. */
    public void tell(String news) {
        LOG.atInfo().log("stopping the node: {}", news);
        say(NEWS + news);
    }

    /** Reports that everything has stopped except this process, which is about to exit. */
    public void done() {
        say(DONE + ProcessHandle.current().pid());
    }

    /**
     * Reports that the stop has failed.
     *
     * @param reason describes what is still running and what the operator can do
     */
    public void failed(String reason) {
        LOG.atError().addKeyValue("reason", reason).log("could not stop the node");
        say(FAILED + reason);
    }

    private synchronized void say(String line) {
        told.add(line);
        callers.forEach(caller -> write(caller, line));
    }

    /** Writes a line to one caller. If the caller has disconnected, the stop continues regardless. */
    private static void write(TimedLines caller, String line) {
        try {
            caller.write(line);
        } catch (IOException gone) {
            LOG.atDebug().setCause(gone).log("could not send progress to the client that requested the stop");
        }
    }
}
