package io.quorate.agent.core.loop;

import io.quorate.agent.core.observation.CrashPolicy;
import io.quorate.agent.core.observation.ElectionPromise;
import io.quorate.agent.core.observation.FlushedWal;
import io.quorate.agent.core.observation.NodeMemory;
import io.quorate.agent.core.observation.ServerObservation;
import io.quorate.agent.core.observation.UpstreamAnswer;
import io.quorate.consensus.model.Epoch;
import io.quorate.consensus.model.Incarnation;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Builds a control loop's memory for tests. It uses the real {@code LoopMemory}, so that no test gets a state that a
 * real loop could not have.
 */
public final class LoopMemoryBuilder {
    private final AtomicLong nanoTime = new AtomicLong();
    private final LoopMemory memory = new LoopMemory(nanoTime::get, nanoTime::get, CrashPolicy.DEFAULT);

    /** Records that the server was seen as the primary in the given epoch. */
    public LoopMemoryBuilder served(Epoch epoch) {
        memory.served(epoch);
        return this;
    }

    public LoopMemoryBuilder cutAt(ElectionPromise position) {
        memory.recordReceiverStop(position);
        return this;
    }

    /** Records that the server was in the given state for the given time, while a primary was running. */
    public LoopMemoryBuilder saw(ServerObservation server, Duration time) {
        memory.recordObservation(server, true);
        nanoTime.addAndGet(time.toNanos());
        return this;
    }

    /** Records the primary's response about its WAL. */
    public LoopMemoryBuilder withUpstreamAnswer(UpstreamAnswer answer) {
        memory.rejoin().recordUpstreamAnswer(answer);
        return this;
    }

    public LoopMemoryBuilder withInterruptedRewind() {
        memory.rejoin().recordInterruptedRewind(true);
        return this;
    }

    public LoopMemoryBuilder withWal(Optional<FlushedWal> flushed, Optional<Incarnation> damaged) {
        memory.recordWal(flushed, damaged);
        return this;
    }

    public NodeMemory remembered() {
        return memory.view();
    }
}
