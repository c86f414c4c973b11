package io.quorate.agent.core.loop;

import io.quorate.consensus.model.Epoch;
import io.quorate.consensus.model.NodeId;
import io.quorate.consensus.model.WalPosition;

/**
 * A client's commit on a fake server, whether acknowledged or not. It is identified by its WAL position.
 *
 * @param at the end of the commit record, which is unique on its timeline
 */
record FakeCommit(NodeId node, Epoch epoch, WalPosition at) {}
