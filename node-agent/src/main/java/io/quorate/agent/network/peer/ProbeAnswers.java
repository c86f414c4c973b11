package io.quorate.agent.network.peer;

import io.quorate.proto.v1.ProbeReply;
import io.quorate.proto.v1.ProbeRequest;

/**
 * Responds to a probe that asks whether this node has ever been part of a Raft group. It is called on a server thread
 * and must not block.
 */
@FunctionalInterface
public interface ProbeAnswers {
    ProbeReply answer(ProbeRequest request);
}
