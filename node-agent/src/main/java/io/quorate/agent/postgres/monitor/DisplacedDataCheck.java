package io.quorate.agent.postgres.monitor;

import io.quorate.agent.core.observation.DataDirectory;
import io.quorate.agent.postgres.config.ServerContext;
import io.quorate.common.ProblemCode;
import java.util.List;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Detects that the data directory of a running server was renamed, removed or hidden by a mount. The problem, with the
 * data's new location, is reported until a complete data directory is back.
 */
final class DisplacedDataCheck {
    private static final Logger LOG = LoggerFactory.getLogger(DisplacedDataCheck.class);
    private static final String TOPIC = "place";

    private final ServerContext context;
    private boolean isLost;

    DisplacedDataCheck(ServerContext context) {
        this.context = context;
    }

    /**
     * Returns true if the running server's data directory is no longer at its path.
     *
     * @param present the state of whatever is at the data directory's path now
     */
    boolean isLost(DataDirectory present) {
        Optional<String> elsewhere = context.processes().displacedTo();
        if (elsewhere.isEmpty()) {
            if (isLost && present == DataDirectory.PRESENT) {
                context.problems().report(TOPIC, List.of());
                isLost = false;
            }
            return false;
        }
        if (!isLost) {
            isLost = true;
            String problem = "the data directory " + context.files().data()
                    + " was renamed, removed or hidden by a mount while its server was running, so the server must not continue; the data is in "
                    + elsewhere.get()
                    + ". Unless another node is primary and this node is cloned from it, stop the agent and move the data back";
            context.problems().report(TOPIC, ProblemCode.DATA_DIRECTORY_MOVED, List.of(problem));
            LOG.atWarn().addKeyValue("node", context.settings().node()).log(problem);
        }
        return true;
    }
}
