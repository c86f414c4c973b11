package io.quorate.agent.service;

import io.quorate.agent.observation.StopLimit;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Somebody has the whole node stopped: PostgreSQL, guards and agent. All who ask for it are told what has happened so far, and what happens
 * next. Thread-safe.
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

    /** How long PostgreSQL may take to end in order. */
    public StopLimit limit() {
        return limit;
    }

    /** Returns how many lines have been reported to the callers. */
    public synchronized int reports() {
        return told.size();
    }

    /** One more who waits for the end. */
    synchronized void join(TimedLines caller) {
        callers.add(caller);
        told.forEach(line -> write(caller, line));
    }

    /** For people, half a sentence. */
    public void tell(String news) {
        LOG.atInfo().log("stopping the node: {}", news);
        say(NEWS + news);
    }

    /** Nothing runs any more but this process, which is about to end. */
    public void done() {
        say(DONE + ProcessHandle.current().pid());
    }

    /** @param reason what is left, and what helps */
    public void failed(String reason) {
        LOG.atError().addKeyValue("reason", reason).log("the node could not be stopped");
        say(FAILED + reason);
    }

    private synchronized void say(String line) {
        told.add(line);
        callers.forEach(caller -> write(caller, line));
    }

    /** Whoever has gone away needs no answer: the stop goes on without him. */
    private static void write(TimedLines caller, String line) {
        try {
            caller.write(line);
        } catch (IOException gone) {
            LOG.atDebug().setCause(gone).log("who asked for the stop is told no more");
        }
    }
}
