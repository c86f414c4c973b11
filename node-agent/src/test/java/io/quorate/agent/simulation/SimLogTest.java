package io.quorate.agent.simulation;

import io.quorate.consensus.log.ClusterLogContract;
import io.quorate.consensus.log.LogsUnderTest;

/** {@link RaftGroup}, as {@link AgentLog} shows it, under the contract of the log. */
public class SimLogTest extends ClusterLogContract {
    @Override
    protected LogsUnderTest start() {
        return new SimLogs(NODES);
    }
}
