package io.quorate.deploy.harness;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.Deque;

/**
 * Runs cleanup actions when the JVM exits, including when it is terminated by a signal. The newest action runs first,
 * so that clusters are stopped before the programs that they run are deleted.
 */
public final class Leftovers {
    private static final Deque<Runnable> ALL = new ArrayDeque<>();

    static {
        Runtime.getRuntime().addShutdownHook(new Thread(Leftovers::removeAll, "remove-leftovers"));
    }

    private Leftovers() {}

    public static synchronized void add(Runnable removal) {
        ALL.push(removal);
    }

    /** Unregisters a cleanup action that is no longer needed. */
    public static synchronized void unregister(Runnable removal) {
        ALL.remove(removal);
    }

    public static void add(Path folder) {
        add(() -> {
            try {
                LocalCluster.remove(folder);
            } catch (IOException e) {
                throw new UncheckedIOException("cannot remove " + folder, e);
            }
        });
    }

    /** Runs all cleanup actions. A failure is logged and does not prevent the remaining actions. */
    private static synchronized void removeAll() {
        while (!ALL.isEmpty()) {
            try {
                ALL.pop().run();
            } catch (RuntimeException | Error e) {
                System.err.println("cleanup failed: " + e);
            }
        }
    }
}
