package io.quorate.agent.simulation;

import io.quorate.consensus.log.ClusterLogContract;
import io.quorate.consensus.log.LogsUnderTest;

/** Runs the Raft log contract tests against {@link RaftGroup}, accessed through {@link AgentLog}. */
public class SimLogTest extends ClusterLogContract {
    @Override
    protected LogsUnderTest start() {
        return new SimLogs(NODES);
    }
}
