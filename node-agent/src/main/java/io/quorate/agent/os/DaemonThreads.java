package io.quorate.agent.os;

import java.util.concurrent.ThreadFactory;
import java.util.concurrent.atomic.AtomicInteger;

/** Creates the agent's threads. They are daemon threads, so a blocked one cannot prevent the agent from exiting. */
public final class DaemonThreads {
    private DaemonThreads() {}

    /** Creates a thread without starting it. */
    public static Thread create(String name, Runnable work) {
        Thread thread = new Thread(work, name);
        thread.setDaemon(true);
        return thread;
    }

    /** Returns a factory that gives every thread the same name. */
    public static ThreadFactory named(String name) {
        return work -> create(name, work);
    }

    /** Returns a factory that names its threads {@code prefix-1}, {@code prefix-2} and so on. */
    public static ThreadFactory numbered(String prefix) {
        AtomicInteger count = new AtomicInteger();
        return work -> create(prefix + "-" + count.incrementAndGet(), work);
    }
}
