package io.quorate.agent.core.observation;

import io.quorate.common.ProblemCode;
import io.quorate.common.Remark;

/**
 * The reason why a cluster cannot be created from a node's existing data at present.
 *
 * @param isServerRunning true if a server that Quorate does not manage is running in the data directory
 */
public record AdoptionObstacle(Remark reason, boolean isServerRunning) {
    /** The obstacle of data that can be adopted as soon as its server has stopped. */
    public static final AdoptionObstacle RUNNING_SERVER = new AdoptionObstacle(
            ProblemCode.ADOPTION_WAITING.remark(
                    "the existing server is still running outside Quorate, and will be adopted when it has been stopped"),
            true);

    /** Returns an obstacle that stopping the server does not remove. */
    public static AdoptionObstacle blocked(String reason, boolean isServerRunning) {
        return new AdoptionObstacle(ProblemCode.ADOPTION_BLOCKED.remark(reason), isServerRunning);
    }
}
