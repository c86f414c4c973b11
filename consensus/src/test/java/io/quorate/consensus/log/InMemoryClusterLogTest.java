package io.quorate.consensus.log;

/** Runs the contract tests against {@link InMemoryLogs}. */
class InMemoryClusterLogTest extends ClusterLogContract {
    @Override
    protected LogsUnderTest start() {
        return new InMemoryLogsUnderTest(NODES);
    }
}
