package io.quorate.agent.simulation;

import io.quorate.agent.core.server.ActionResult;
import io.quorate.agent.core.server.PostgresServer;
import io.quorate.consensus.model.Epoch;
import io.quorate.consensus.model.Lsn;
import io.quorate.consensus.model.NodeId;
import io.quorate.consensus.model.SyncSet;
import io.quorate.consensus.model.WalPosition;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Seeded bugs like those of {@link SeededBug}, for eager failover. The model covers bugs in the checks of the state
 * machine.
 */
public enum EagerBug implements Parts.Eager {
    /** During a later suspicion, a standby reports the position that it promised in an earlier one. */
    OLD_PROMISE_COUNTS_AGAIN {
        @Override
        public PostgresServer server(Host host, PostgresServer real) {
            Map<Epoch, ActionResult<WalPosition>> reported = new HashMap<>();
            return new ServerWrapper(real) {
                @Override
                public ActionResult<WalPosition> stopReceiver(Epoch promised, Duration deadline) {
                    ActionResult<WalPosition> cut = real.stopReceiver(promised, deadline);
                    return isHolderSuspected(host) && cut instanceof ActionResult.Done<WalPosition>
                            ? reported.computeIfAbsent(promised, first -> cut)
                            : cut;
                }
            };
        }
    },

    /** A standby reconnects to the lease holder shortly after its promise, regardless of the Raft log. */
    PROMISE_TAKEN_BACK_EARLY {
        @Override
        public PostgresServer server(Host host, PostgresServer real) {
            return new ServerWrapper(real) {
                @Override
                public ActionResult<WalPosition> stopReceiver(Epoch promised, Duration deadline) {
                    SimPostgres server = host.postgres();
                    Optional<NodeId> holder = server.upstream().filter(any -> isHolderSuspected(host));
                    ActionResult<WalPosition> cut = real.stopReceiver(promised, deadline);
                    holder.ifPresent(
                            node -> server.simProcess().after(100 * Dice.MS, () -> reconnect(server, node, promised)));
                    return cut;
                }
            };
        }
    },

    /** Rejected clients can connect again before the standbys have confirmed the waiting commits. */
    LET_IN_AGAIN_UNCONFIRMED {
        @Override
        public PostgresServer server(Host host, PostgresServer real) {
            return new ServerWrapper(real) {
                @Override
                public ActionResult<Lsn> applySync(Epoch epoch, SyncSet set, Duration deadline) {
                    boolean rejectsClients = !host.postgres().admitsClients()
                            && host.postgres().waitsFor().equals(set)
                            && host.raft().applied().state().established().isPresent();
                    ActionResult<Lsn> applied = real.applySync(epoch, set, deadline);
                    return rejectsClients && applied instanceof ActionResult.Done<Lsn>
                            ? ActionResult.done(new Lsn(0))
                            : applied;
                }
            };
        }

        @Override
        public List<Fault.Kind> faults() {
            return List.of(Fault.Kind.STREAMS_SLOWLY, Fault.Kind.STREAMS_SLOWLY, Fault.Kind.HOST_LOSES_POWER);
        }
    };

    private static boolean isHolderSuspected(Host host) {
        return host.raft().applied().state().suspectedAtRenewal().isPresent();
    }

    private static void reconnect(SimPostgres server, NodeId holder, Epoch epoch) {
        if (server.upstream().isEmpty() && server.disk.epoch.equals(epoch)) {
            server.follow(holder, epoch, Optional.of(epoch));
        }
    }
}
