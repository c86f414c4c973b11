package io.quorate.consensus.architecture.sample;

import org.apache.ratis.protocol.RaftPeerId;

/** Uses Ratis outside its adapter. */
final class NamesRatis {
    String peer() {
        return RaftPeerId.valueOf("a").toString();
    }
}
