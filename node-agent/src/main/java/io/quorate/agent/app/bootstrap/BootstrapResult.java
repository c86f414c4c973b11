package io.quorate.agent.app.bootstrap;

import io.quorate.agent.config.AgentExit;
import io.quorate.agent.feature.quorumrecovery.RecoveryOrder;
import io.quorate.consensus.ratis.LogStartException;
import java.util.Optional;

/** The outcome of the bootstrap process: the Raft server may start, or the start is refused. */
public sealed interface BootstrapResult {

    <R> R accept(Handler<R> handler);

    /** A visitor with one method for each kind of result. */
    interface Handler<R> {
        R proceed(Proceed result);

        R refused(Refused result);
    }

    /** The marker file is on disk, so the Raft server may start, now or at any later start of this agent. */
    final class Proceed implements BootstrapResult {
        private final ProbeResponder responder;
        private final int raftIncarnation;
        private final boolean isNewlyBootstrapped;
        private final Optional<BootstrapServer> server;
        private final Optional<RecoveryStart> recovery;

        Proceed(
                ProbeResponder responder,
                int raftIncarnation,
                boolean isNewlyBootstrapped,
                Optional<BootstrapServer> server,
                Optional<RecoveryStart> recovery) {
            this.responder = responder;
            this.raftIncarnation = raftIncarnation;
            this.isNewlyBootstrapped = isNewlyBootstrapped;
            this.server = server;
            this.recovery = recovery;
        }

        /** Returns the recovery order that created this node's Raft group, or empty for the original group. */
        public Optional<RecoveryOrder> recovery() {
            return recovery.map(RecoveryStart::order);
        }

        /** Returns the incarnation number of the Raft identity that this node uses. */
        public int raftIncarnation() {
            return raftIncarnation;
        }

        /**
         * Returns true if the node is about to move to the Raft group of a quorum recovery, which ends any lease that
         * it held.
         */
        public boolean isMovingToRecoveredGroup() {
            return recovery.filter(RecoveryStart::isDue).isPresent();
        }

        /**
         * Records that the Raft log has been opened, so that a node that has moved to a recovered group never returns
         * to the previous one.
         *
         * @throws LogStartException if the marker file cannot be written
         */
        public void logOpened() throws LogStartException {
            if (recovery.isPresent()) {
                recovery.get().logOpened();
            }
        }

        /** Returns the probe responder, which the agent's regular API server continues to use. */
        public ProbeResponder responder() {
            return responder;
        }

        /**
         * Returns true if the marker was just written and the Raft directory is empty, and false if the node restarts
         * with an existing Raft log.
         */
        public boolean isNewlyBootstrapped() {
            return isNewlyBootstrapped;
        }

        /**
         * Stops the temporary bootstrap server and frees the API address. Slower nodes of the same bootstrap need its
         * responses to start and form a Raft majority, so call this just before the regular API server starts
         * listening. This method is idempotent.
         */
        public void stopBootstrapServer() throws InterruptedException {
            if (server.isPresent()) {
                server.get().stop();
            }
        }

        @Override
        public <R> R accept(Handler<R> handler) {
            return handler.proceed(this);
        }
    }

    /**
     * The Raft server must not be started.
     *
     * @param message the problem and its remedy, for the operator
     * @param isLeftBehind whether the cluster continues, or may continue, without this node; its PostgreSQL server must
     *     then not accept writes
     */
    record Refused(String message, AgentExit exit, boolean isLeftBehind) implements BootstrapResult {
        Refused(String message, AgentExit exit) {
            this(message, exit, false);
        }

        @Override
        public <R> R accept(Handler<R> handler) {
            return handler.refused(this);
        }
    }
}
