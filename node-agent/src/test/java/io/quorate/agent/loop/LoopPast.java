package io.quorate.agent.loop;

import io.quorate.agent.observation.CrashPolicy;
import io.quorate.agent.observation.CutPosition;
import io.quorate.agent.observation.NodeMemory;
import io.quorate.agent.observation.ServerObservation;
import io.quorate.agent.observation.UpstreamAnswer;
import io.quorate.consensus.model.Epoch;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicLong;

/** What a loop has lived through. Its own memory does, so that no test has one that no loop could have. */
public final class LoopPast {
    private final AtomicLong nanoTime = new AtomicLong();
    private final LoopMemory memory = new LoopMemory(nanoTime::get, CrashPolicy.DEFAULT);

    /** Its server was seen as primary in that epoch. */
    public LoopPast served(Epoch epoch) {
        memory.served(epoch);
        return this;
    }

    public LoopPast cutAt(CutPosition position) {
        memory.cutAt(position);
        return this;
    }

    /** Its server looked like this for so long, while a primary was up. */
    public LoopPast saw(ServerObservation server, Duration time) {
        memory.sawServer(server, true);
        nanoTime.addAndGet(time.toNanos());
        return this;
    }

    /** By the primary, about its WAL. */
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
