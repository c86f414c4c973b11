package io.quorate.agent.core.decision;

import io.quorate.agent.core.observation.NodeStatus;
import io.quorate.consensus.command.Promise;
import java.util.Optional;

/**
 * Supplies the promises on which the choice of the next primary is based: either those of an actual election, or
 * predicted ones.
 */
interface PromiseSource {
    /** Returns the promise of a node that has reported its status recently, if it has one. */
    Optional<Promise> promise(NodeStatus status);

    /** Returns the reason why the node has no promise. */
    Obstacle missing(NodeStatus status);

    /** Returns the phrase that precedes the list of promising nodes in messages. */
    String introduction();
}
