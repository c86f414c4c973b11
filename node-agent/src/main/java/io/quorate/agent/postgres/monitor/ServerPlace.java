package io.quorate.agent.postgres.monitor;

import io.quorate.agent.observation.DataDirectory;
import io.quorate.agent.postgres.config.ServerContext;
import io.quorate.common.ProblemCode;
import java.util.List;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Notices a server whose data directory was renamed, removed or covered, and tells people where it was until a whole one is back. */
final class ServerPlace {
    private static final Logger LOG = LoggerFactory.getLogger(ServerPlace.class);
    private static final String TOPIC = "place";

    private final ServerContext on;
    private boolean isLost;

    ServerPlace(ServerContext on) {
        this.on = on;
    }

    /** @param present what stands under the data directory's name now */
    boolean isLost(DataDirectory present) {
        Optional<String> elsewhere = on.processes().displacedTo();
        if (elsewhere.isEmpty()) {
            if (isLost && present == DataDirectory.PRESENT) {
                on.problems().report(TOPIC, List.of());
                isLost = false;
            }
            return false;
        }
        if (!isLost) {
            isLost = true;
            String problem = "the data directory " + on.files().data()
                    + " was renamed, removed or covered under its server, which must not go on; the data is in "
                    + elsewhere.get()
                    + ": unless another node is primary, from which this one is cloned, stop the agent and put it back";
            on.problems().report(TOPIC, ProblemCode.DATA_DIRECTORY_MOVED, List.of(problem));
            LOG.atWarn().addKeyValue("node", on.settings().node()).log(problem);
        }
        return true;
    }
}
