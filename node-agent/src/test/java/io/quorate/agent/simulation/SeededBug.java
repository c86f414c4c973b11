package io.quorate.agent.simulation;

import io.quorate.agent.core.fencing.LeaseGuard;
import io.quorate.agent.core.observation.ServerProcess;
import io.quorate.agent.core.server.ActionResult;
import io.quorate.agent.core.server.PostgresServer;
import io.quorate.agent.core.server.Promoted;
import io.quorate.agent.core.server.WalSteps;
import io.quorate.consensus.command.ClusterCommand.RenewLease;
import io.quorate.consensus.command.ClusterCommand.RenewLeaseFor;
import io.quorate.consensus.log.ProposalOutcome;
import io.quorate.consensus.log.Proposals;
import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.Epoch;
import io.quorate.consensus.model.NodeId;
import io.quorate.consensus.model.SyncSet;
import io.quorate.consensus.model.Timeline;
import io.quorate.consensus.model.WalPosition;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;

/** Bugs that are injected between the real code and its simulated host. The simulation must detect each of them. */
public enum SeededBug implements Parts {
    /** A standby reports the end of its WAL but does not stop its WAL receiver. */
    PROMISE_SKIPPED {
        @Override
        public PostgresServer server(Host host, PostgresServer real) {
            return new ServerWrapper(real) {
                @Override
                public ActionResult<WalPosition> stopReceiver(Epoch promised, Duration deadline) {
                    return position(real.observe().position());
                }
            };
        }
    },

    /** The guards run but never kill the server. */
    GUARD_DOES_NOTHING {
        @Override
        public LeaseGuard guard(Host host, LeaseGuard real) {
            return new GuardWrapper(real) {
                @Override
                public boolean arm(Duration deadline) {
                    return real.arm(deadline.plus(Duration.ofHours(1)));
                }
            };
        }
    },

    /** After an agent restart, the guards keep the extended deadline until they are given a later one. */
    LONG_DEADLINE_STAYS {
        @Override
        public LeaseGuard guard(Host host, LeaseGuard real) {
            return new GuardWrapper(real) {
                @Override
                public boolean arm(Duration deadline) {
                    boolean isLater = real.armedUntil()
                            .filter(known -> known.compareTo(deadline) > 0)
                            .isEmpty();
                    return !isLater || real.arm(deadline);
                }
            };
        }

        @Override
        public List<Fault.Kind> faults() {
            return GRACEFUL_RESTARTS.faults();
        }

        @Override
        public int format() {
            return GRACEFUL_RESTARTS.format();
        }
    },

    /**
     * The guards' deadline is too late, as if it were measured from the response to a renewal instead of from the
     * request, plus some extra time.
     */
    GUARD_IS_LATE {
        @Override
        public LeaseGuard guard(Host host, LeaseGuard real) {
            return new GuardWrapper(real) {
                @Override
                public boolean arm(Duration deadline) {
                    return real.arm(deadline.plus(Duration.ofSeconds(3)));
                }
            };
        }
    },

    /** Under load the guards need longer than the lease margin to kill PostgreSQL. */
    GUARD_IS_SLOWER_THAN_THE_MARGIN {
        @Override
        public long slowGuardDelay() {
            return 3_000 * Dice.MS;
        }

        @Override
        public List<Fault.Kind> faults() {
            return List.of(Fault.Kind.GUARDS_ARE_SLOW, Fault.Kind.AGENT_FREEZES);
        }
    },

    /** Killing the agent also kills the guards. */
    GUARD_DIES_WITH_THE_AGENT {
        @Override
        public void agentDied(Host host) {
            host.guard().killOne();
            host.guard().killOne();
        }
    },

    /** A renewal with an unknown outcome is treated as applied. */
    UNKNOWN_RENEWAL_COUNTS {
        @Override
        public Proposals proposals(Host host, Proposals real) {
            return (command, deadline) -> command instanceof RenewLease
                    ? real.propose(command, Duration.ofMillis(500))
                            .thenApply(outcome -> outcome instanceof ProposalOutcome.Unknown
                                            || outcome instanceof ProposalOutcome.NotLeader
                                    ? new ProposalOutcome.Applied(1)
                                    : outcome)
                    : real.propose(command, deadline);
        }
    },

    /** The coordinator's stopwatch runs faster than the lease holder's clock. */
    EXPIRY_WITHOUT_WAITING {
        @Override
        public LongSupplier stopwatch(Host host) {
            return () -> host.clock().nanoTime() * 2;
        }
    },

    /** The primary is configured to wait for synchronous standbys but does not wait. */
    COMMITS_DO_NOT_WAIT {
        @Override
        public boolean skipsSynchronousWait() {
            return true;
        }
    },

    /** The primary accepts connections before any standby has confirmed the WAL that it recovered. */
    CLIENTS_BEFORE_ESTABLISHMENT {
        @Override
        public PostgresServer server(Host host, PostgresServer real) {
            return new ServerWrapper(real) {
                @Override
                public ActionResult<Promoted> promote(
                        Timeline timeline, Epoch epoch, SyncSet set, BooleanSupplier isLeaseSafe, Duration deadline) {
                    ActionResult<Promoted> promoted = real.promote(timeline, epoch, set, isLeaseSafe, deadline);
                    var _ = real.admitClients(deadline);
                    return promoted;
                }
            };
        }
    },

    /** A candidate does not wait for replay to finish and reports its replay position as the end of its WAL. */
    CANDIDATE_BY_REPLAY {
        @Override
        public PostgresServer server(Host host, PostgresServer real) {
            return new ServerWrapper(real) {
                @Override
                public ActionResult<WalPosition> stopReceiver(Epoch promised, Duration deadline) {
                    ActionResult<WalPosition> cut = real.stopReceiver(promised, SHORT);
                    SimPostgres server = host.postgres();
                    return server.process() == ServerProcess.IN_RECOVERY
                            ? ActionResult.done(
                                    server.disk.wal.first(server.replayed()).end())
                            : cut;
                }

                /* Removes the check for lost WAL, which would also wait for replay. */
                @Override
                public Optional<WalSteps> walSteps() {
                    return Optional.empty();
                }
            };
        }

        @Override
        public List<Fault.Kind> faults() {
            return List.of(
                    Fault.Kind.REPLAYS_SLOWLY,
                    Fault.Kind.STREAMS_SLOWLY,
                    Fault.Kind.POSTGRES_CRASHES,
                    Fault.Kind.HOST_LOSES_POWER);
        }
    },

    /** A standby confirms WAL that it has received but not flushed. */
    CONFIRMED_UNFLUSHED {
        @Override
        public boolean isReceiptConfirmed() {
            return true;
        }

        @Override
        public List<Fault.Kind> faults() {
            return List.of(Fault.Kind.ALL_LOSE_POWER, Fault.Kind.HOST_LOSES_POWER, Fault.Kind.POSTGRES_CRASHES);
        }
    },

    /** The primary treats the WAL that it has sent as flushed by its standbys. */
    SENT_COUNTS_AS_FLUSHED {
        @Override
        public boolean isSentSeenAsFlushed() {
            return true;
        }

        @Override
        public List<Fault.Kind> faults() {
            return List.of(Fault.Kind.STREAMS_SLOWLY, Fault.Kind.STREAMS_SLOWLY, Fault.Kind.POSTGRES_CRASHES);
        }
    },

    /** A renewal reports the primary's own flush position as acknowledged. */
    FLUSHED_COUNTS_AS_ACKNOWLEDGED {
        @Override
        public Proposals proposals(Host host, Proposals real) {
            return (command, deadline) -> real.propose(
                    command instanceof RenewLeaseFor renewal
                                    && renewal.acknowledged().isPresent()
                            ? new RenewLeaseFor(
                                    renewal.holder(),
                                    renewal.epoch(),
                                    renewal.renewalsSeen(),
                                    renewal.duration(),
                                    renewal.position(),
                                    renewal.position())
                            : command,
                    deadline);
        }

        @Override
        public int format() {
            return ClusterState.FORMAT_VERSION;
        }

        /* Slows down every standby, because the bug shows only if all of them are behind the last renewal. */
        @Override
        public PostgresServer server(Host host, PostgresServer real) {
            host.postgres().streamSlowly(true);
            return real;
        }
    },

    /** A new set of synchronous standbys is assumed to be in effect before the sessions use it. */
    SET_NOT_IN_FORCE {
        @Override
        public void waitFor(SimPostgres primary, SyncSet set) {
            primary.waitForLater(set, 3_000 * Dice.MS);
        }
    },

    /** PostgreSQL accepts an acknowledgement from any standby, not only from the synchronous ones. */
    ANYBODY_ACKNOWLEDGES {
        @Override
        public boolean countsAllStandbys() {
            return true;
        }
    },

    /** A data directory that was replaced is mistaken for the previous one. */
    INCARNATION_IGNORED {
        @Override
        public long incarnation(NodeId node, long fresh) {
            return node.name().hashCode();
        }

        @Override
        public List<Fault.Kind> faults() {
            return List.of(Fault.Kind.DISK_IS_RESTORED, Fault.Kind.STREAMS_SLOWLY, Fault.Kind.HOST_LOSES_POWER);
        }
    },

    /** The lease is measured by a clock that stops while the machine is suspended. */
    SUSPENSION_NOT_COUNTED {
        @Override
        public long readTime(HostClock clock) {
            return clock.nanoTime();
        }
    },

    /** The lease is measured by the wall clock, which can be changed. */
    WALL_CLOCK {
        @Override
        public long readTime(HostClock clock) {
            return clock.wallNanos();
        }

        @Override
        public List<Fault.Kind> faults() {
            return List.of(
                    Fault.Kind.WALL_CLOCK_IS_SET,
                    Fault.Kind.IS_CUT_OFF,
                    Fault.Kind.HEARS_NOBODY,
                    Fault.Kind.AGENT_FREEZES);
        }
    },

    /** The fence is not restored after a promotion. */
    FENCE_FORGOTTEN {
        @Override
        public boolean isFenceForgotten() {
            return true;
        }
    },

    /** An interrupted clone or rewind looks like a complete data directory. */
    HALF_COPY_LOOKS_WHOLE {
        @Override
        public boolean isCopyUnmarked() {
            return true;
        }
    };

    private static final Duration SHORT = Duration.ofMillis(50);

    private static ActionResult<WalPosition> position(Optional<WalPosition> position) {
        return position.map(ActionResult::done).orElseGet(() -> ActionResult.failed("no position"));
    }
}
