package io.quorate.agent.fencing;

import io.quorate.agent.os.ServerProcesses;
import java.io.IOException;
import java.time.Duration;
import java.util.function.BooleanSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Ends PostgreSQL and then puts the standing fence back: the deadline may have passed in the midst of a promotion, with the fence
 * lowered. For the thread of the deadline; it takes no lock that others hold.
 */
public final class FencedEnd implements BooleanSupplier {
    private static final Logger LOG = LoggerFactory.getLogger(FencedEnd.class);
    private static final Duration LIMIT = Duration.ofSeconds(5);

    private final ServerProcesses processes;
    private final StandingFence fence;
    private final BooleanSupplier isOthers;

    /**
     * @param fence one of its own: its methods exclude each other
     * @param isOthers whether the data there are somebody else's, and get no fence; waits for nothing
     */
    public FencedEnd(ServerProcesses processes, StandingFence fence, BooleanSupplier isOthers) {
        this.isOthers = isOthers;
        this.processes = processes;
        this.fence = fence;
    }

    /** True when no process is left and the fence stands, where the data are the cluster's. Takes 5 s at most. */
    @Override
    public boolean getAsBoolean() {
        boolean isLeftAlone = isOthers.getAsBoolean();
        return processes.endAll(LIMIT) && (isLeftAlone || isFenced());
    }

    private boolean isFenced() {
        try {
            fence.restoreWhereData();
            return true;
        } catch (IOException failed) {
            LOG.atDebug().setCause(failed).log("the standing fence could not be put back");
            return false;
        }
    }
}
