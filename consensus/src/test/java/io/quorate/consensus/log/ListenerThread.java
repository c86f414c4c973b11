package io.quorate.consensus.log;

import java.util.HashSet;
import java.util.Set;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Calls listeners on the thread {@code log-listeners}. Pending notifications for a listener are coalesced into one
 * call, so they cannot pile up.
 */
final class ListenerThread implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(ListenerThread.class);

    private final ExecutorService thread = Executors.newSingleThreadExecutor(task -> {
        Thread listening = new Thread(task, "log-listeners");
        listening.setDaemon(true);
        return listening;
    });
    private final Set<Call> due = new HashSet<>();
    private boolean isClosed;

    synchronized void schedule(Consumer<AppliedState> listener, InMemoryPeer peer) {
        Call call = new Call(listener, peer);
        if (!isClosed && due.add(call)) {
            thread.execute(() -> deliver(call));
        }
    }

    private void deliver(Call call) {
        synchronized (this) {
            due.remove(call);
        }
        try {
            call.listener().accept(call.peer().applied());
        } catch (RuntimeException e) {
            LOG.atError()
                    .addKeyValue("node", call.peer().id())
                    .setCause(e)
                    .log("a subscriber of the Raft log threw an exception");
        }
    }

    @Override
    public synchronized void close() {
        isClosed = true;
        thread.shutdownNow();
    }

    private record Call(Consumer<AppliedState> listener, InMemoryPeer peer) {}
}
