package io.quorate.agent.core.fencing;

import io.quorate.agent.os.ServerProcesses;
import java.io.IOException;
import java.time.Duration;
import java.util.function.BooleanSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Kills PostgreSQL and then restores the standing fence, because the deadline may have passed during a promotion, while
 * the fence was lowered. This action runs on the deadline thread and takes no lock that other threads hold.
 */
public final class KillAndFence implements BooleanSupplier {
    private static final Logger LOG = LoggerFactory.getLogger(KillAndFence.class);
    private static final Duration TIMEOUT = Duration.ofSeconds(5);

    private final ServerProcesses processes;
    private final StandingFence fence;
    private final BooleanSupplier isForeignData;

    /**
     * Creates the action.
     *
     * @param fence a dedicated instance, because its methods are mutually exclusive
     * @param isForeignData returns, without blocking, whether the data directory holds foreign data, which must not be
     *     fenced
     */
    public KillAndFence(ServerProcesses processes, StandingFence fence, BooleanSupplier isForeignData) {
        this.isForeignData = isForeignData;
        this.processes = processes;
        this.fence = fence;
    }

    /**
     * Returns true if no PostgreSQL process is left and, if the data belongs to the cluster, the fence is in place.
     * Takes at most 5 s.
     */
    @Override
    public boolean getAsBoolean() {
        boolean isForeign = isForeignData.getAsBoolean();
        return processes.killAll(TIMEOUT) && (isForeign || restoreFence());
    }

    private boolean restoreFence() {
        try {
            fence.restoreIfInitialized();
            return true;
        } catch (IOException failed) {
            LOG.atDebug().setCause(failed).log("could not restore the standing fence");
            return false;
        }
    }
}
