package io.quorate.chaos.nemesis;

import io.quorate.chaos.lab.HostResources;
import java.util.List;

/** Keeps exhausting the memory of the primary's host, so that the kernel evicts its page cache, including the code of PostgreSQL and the agent. */
record MemoryPressure() implements Nemesis {
    private static final int HEADROOM_MEGABYTES = 128;

    @Override
    public String name() {
        return "the primary's host runs out of memory";
    }

    @Override
    public boolean keepsMajority() {
        return true;
    }

    @Override
    public Injection inject(Scene scene) {
        HostResources resources = scene.primaryHost().resources();
        long before = resources.memoryLimitHits();
        resources.exhaustMemory(HEADROOM_MEGABYTES);
        // A random plan may hold the fault for less time than it takes to fill the memory.
        Evidence.await(() -> resources.memoryLimitHits() > before);
        return new Injection(
                List.of(scene.primary()),
                () -> {
                    long hits = resources.memoryLimitHits() - before;
                    return Evidence.when(hits > 0, scene.primary() + " reached its memory limit " + hits + " times");
                },
                resources::restore);
    }
}
