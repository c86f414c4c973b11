package io.quorate.agent.loop;

import io.quorate.agent.observation.CrashPolicy;
import io.quorate.agent.observation.CutPosition;
import io.quorate.agent.observation.NodeMemory;
import io.quorate.agent.observation.ServerObservation;
import io.quorate.agent.observation.UpstreamAnswer;
import io.quorate.consensus.model.Epoch;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Builds a control loop's memory for tests. It uses the real {@code LoopMemory}, so that no test gets a state that a
 * real loop could not have.
 */
public final class LoopPast {
    private final AtomicLong nanoTime = new AtomicLong();
    private final LoopMemory memory = new LoopMemory(nanoTime::get, CrashPolicy.DEFAULT);

    /** Records that the server was seen as the primary in the given epoch. */
    public LoopPast served(Epoch epoch) {
        memory.served(epoch);
        return this;
    }

    public LoopPast cutAt(CutPosition position) {
        memory.cutAt(position);
        return this;
    }

    /** Records that the server was in the given state for the given time, while a primary was running. */
    public LoopPast saw(ServerObservation server, Duration time) {
        memory.sawServer(server, true);
        nanoTime.addAndGet(time.toNanos());
        return this;
    }

    /** Records the primary's response about its WAL. */
    public LoopPast told(UpstreamAnswer said) {
        memory.told(said);
        return this;
    }

    public LoopPast withInterruptedRewind() {
        memory.sawInterruptedRewind(true);
        return this;
    }

    public NodeMemory remembered() {
        return memory.view();
    }
}
