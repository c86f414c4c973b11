package io.quorate.client;

import io.quorate.proto.v1.CheckNodeReply;

/**
 * One agent's report on its node, with an estimate of its clock.
 *
 * @param clockMs the offset of the agent's wall clock from this process's monotonic clock; only the difference between
 *     two agents is meaningful
 * @param errorMs the maximum error of that offset in either direction, because it is unknown how the round trip divides
 *     into request and response
 */
public record NodeAnswer(Outcome<CheckNodeReply> outcome, long clockMs, long errorMs) {}
