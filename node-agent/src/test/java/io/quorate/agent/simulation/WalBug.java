package io.quorate.agent.simulation;

import io.quorate.agent.core.observation.FlushedWal;
import io.quorate.agent.core.observation.ServerObservation;
import io.quorate.agent.core.server.ActionResult;
import io.quorate.agent.core.server.PostgresServer;
import io.quorate.agent.core.server.Promoted;
import io.quorate.agent.core.server.Upstream;
import io.quorate.common.LegacyText;
import io.quorate.consensus.command.ClusterCommand;
import io.quorate.consensus.command.ClusterCommand.GrantLease;
import io.quorate.consensus.command.ClusterCommand.RenewLease;
import io.quorate.consensus.command.ClusterCommand.ReportPromoted;
import io.quorate.consensus.command.Transition;
import io.quorate.consensus.log.Proposals;
import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.Epoch;
import io.quorate.consensus.model.Lease;
import io.quorate.consensus.model.NodeId;
import io.quorate.consensus.model.Promotion;
import io.quorate.consensus.model.SyncReplication;
import io.quorate.consensus.model.SyncSet;
import io.quorate.consensus.model.Timeline;
import io.quorate.consensus.model.WalHistory;
import io.quorate.consensus.model.WalPosition;
import io.quorate.consensus.statemachine.ClusterStateMachine;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.BooleanSupplier;

/** Seeded bugs like those of {@link SeededBug}, each of which removes one protection against lost WAL. */
public enum WalBug implements Parts.LosesWal {
    /** The lease holder does not check its WAL before the promotion, but only the fork after it. */
    NO_CHECK_BEFORE_PROMOTION("is promoted although") {
        @Override
        public PostgresServer server(Host host, PostgresServer real) {
            return new WalStepsWrapper(real) {
                @Override
                public ActionResult<Optional<WalPosition>> recoveryEnd(Duration stableFor, Duration deadline) {
                    return isHolder(host)
                            ? ActionResult.done(Optional.empty())
                            : super.recoveryEnd(stableFor, deadline);
                }
            };
        }
    },

    /** A server that restarts after the check of its promotion is not checked again before it is promoted. */
    NO_CHECK_DURING_PROMOTION("shows that it has lost") {
        @Override
        public PostgresServer server(Host host, PostgresServer real) {
            return new ServerWrapper(real) {
                private ServerObservation lastPoll = real.poll();

                @Override
                public ServerObservation poll() {
                    ServerObservation seen = real.poll();
                    lastPoll = isPromoting() ? lastPoll : seen;
                    return seen;
                }

                private boolean isPromoting() {
                    return host.postgres().disk.runningOperation.equals("promote");
                }

                @Override
                public ServerObservation observe() {
                    return isPromoting() ? lastPoll : real.observe();
                }
            };
        }
    },

    /** Neither a restarted server nor the fork is checked. The first of these checks would cover the second. */
    NO_FORK_CHECK("is recorded as the primary although") {
        @Override
        public PostgresServer server(Host host, PostgresServer real) {
            return new ServerWrapper(NO_CHECK_DURING_PROMOTION.server(host, real)) {
                @Override
                public ActionResult<Promoted> promote(
                        Timeline timeline, Epoch epoch, SyncSet set, BooleanSupplier isLeaseSafe, Duration deadline) {
                    ActionResult<Promoted> result = real.promote(timeline, epoch, set, isLeaseSafe, deadline);
                    // A fork on the new timeline is beyond all evidence.
                    return result instanceof ActionResult.Done<Promoted> done
                            ? ActionResult.done(new Promoted(
                                    timeline, timeline, done.value().forkLsn()))
                            : result;
                }
            };
        }

        @Override
        public Proposals proposals(Host host, Proposals real) {
            return (command, deadline) -> real.propose(
                    command instanceof ReportPromoted report
                            ? withRealParent(report, host.postgres().disk.wal)
                            : command,
                    deadline);
        }
    },

    /** The last primary makes its promise without a check. */
    NO_CHECK_BEFORE_PRIMARY_PROMISES("has its promise counted although") {
        @Override
        public PostgresServer server(Host host, PostgresServer real) {
            return uncheckedIf(real, () -> isVacant(host) && isLastPrimary(host));
        }
    },

    /** A standby makes its promise without a check. */
    NO_CHECK_BEFORE_STANDBY_PROMISES("has its promise counted although") {
        @Override
        public PostgresServer server(Host host, PostgresServer real) {
            return uncheckedIf(real, () -> isVacant(host) && !isLastPrimary(host));
        }
    },

    /** A node follows the primary without a check. */
    NO_CHECK_BEFORE_FOLLOWING("follows although") {
        @Override
        public PostgresServer server(Host host, PostgresServer real) {
            return uncheckedIf(real, () -> rejoins(host, WalHistory.Relation.IN_LINE));
        }
    },

    /** A node is rewound without a check. */
    NO_CHECK_BEFORE_REWIND("is rewound although") {
        @Override
        public PostgresServer server(Host host, PostgresServer real) {
            return uncheckedIf(real, () -> rejoins(host, WalHistory.Relation.DIVERGED));
        }
    },

    /** Rule N77 rewinds the damaged node instead of cloning it. */
    DAMAGED_NODE_REWOUND("is rewound although its mark") {
        @Override
        public PostgresServer server(Host host, PostgresServer real) {
            return new ServerWrapper(real) {
                @Override
                public ActionResult<Void> cloneFrom(Upstream from, Duration deadline, Runnable begins) {
                    return host.postgres().disk.isMarkedDamaged
                            ? real.rewindTo(from, deadline)
                            : real.cloneFrom(from, deadline, begins);
                }
            };
        }
    },

    /** A former primary uses the status reports of the standbys, but does not ask their servers. */
    STANDBYS_NOT_ASKED("although a reachable standby") {
        @Override
        public PostgresServer server(Host host, PostgresServer real) {
            return new WalStepsWrapper(real) {
                @Override
                public ActionResult<Map<NodeId, WalPosition>> positionsOf(List<Upstream> standbys, Duration deadline) {
                    return ActionResult.done(Map.of());
                }
            };
        }
    },

    /** The position of a lease renewal is not available as evidence. */
    RENEWED_POSITION_IGNORED("although the Raft log") {
        @Override
        public Transition apply(ClusterState state, ClusterCommand command) {
            return ClusterStateMachine.apply(
                    state,
                    command instanceof RenewLease renewal
                            ? new RenewLease(
                                    renewal.holder(), renewal.epoch(), Optional.empty(), renewal.resumeNumber())
                            : command);
        }
    },

    /** The agent does not read its flush record. */
    FLUSH_RECORD_IGNORED("although its flush record") {
        @Override
        public PostgresServer server(Host host, PostgresServer real) {
            return new WalStepsWrapper(real) {
                @Override
                public Optional<FlushedWal> flushed() {
                    return Optional.empty();
                }
            };
        }
    },

    /** A damaged data directory keeps its incarnation, so its promise still counts. */
    INCARNATION_KEPT("has its promise counted although its mark") {
        @Override
        public PostgresServer server(Host host, PostgresServer real) {
            return new WalStepsWrapper(real) {
                @Override
                public ActionResult<Void> markDamaged() {
                    host.postgres().disk.isMarkedDamaged = true;
                    return ActionResult.done();
                }
            };
        }
    },

    /** Rule N78 never applies, because every promotion looks as if an operator had accepted its loss. */
    REWIND_NEVER_REFUSED("discards its copy") {
        @Override
        public Transition apply(ClusterState state, ClusterCommand command) {
            Transition real = ClusterStateMachine.apply(state, command);
            return command instanceof ReportPromoted && real.rejection().isEmpty()
                    ? Transition.applied(real.state()
                            .change()
                            .history(real.state().history().stream()
                                    .map(WalBug::asForced)
                                    .toList())
                            .build())
                    : real;
        }
    },

    /** A grant does not record that the election relied on the promise of the last primary. */
    RELIANCE_NOT_RECORDED("discards its copy") {
        @Override
        public List<Fault.Kind> faults() {
            return List.of(Fault.Kind.STREAMS_SLOWLY, Fault.Kind.LOSES_FLUSHED_WAL);
        }

        @Override
        public boolean isWalLossHidden() {
            return true;
        }

        @Override
        public Transition apply(ClusterState state, ClusterCommand command) {
            String suffix = state.sync()
                    .map(sync -> LegacyText.reliedOnPromise(sync.holder().name()))
                    .orElse("");
            return ClusterStateMachine.apply(
                    state,
                    command instanceof GrantLease grant
                            ? new GrantLease(
                                    grant.holder(),
                                    grant.epoch(),
                                    grant.evidence(),
                                    grant.reason().replace(suffix, ""))
                            : command);
        }
    };

    private final String symptom;

    WalBug(String symptom) {
        this.symptom = symptom;
    }

    /** Returns a part of the message of the violation that the bug must cause. */
    String symptom() {
        return symptom;
    }

    /** Makes every check pass while the condition holds, by reporting a recovery end beyond all evidence. */
    private static PostgresServer uncheckedIf(PostgresServer real, BooleanSupplier condition) {
        return new WalStepsWrapper(real) {
            @Override
            public ActionResult<Optional<WalPosition>> recoveryEnd(Duration stableFor, Duration deadline) {
                return condition.getAsBoolean()
                        ? ActionResult.done(Optional.of(new WalPosition(new Timeline(Integer.MAX_VALUE), Wal.lsn(0))))
                        : super.recoveryEnd(stableFor, deadline);
            }
        };
    }

    private static ClusterState stateOf(Host host) {
        return host.raft().applied().state();
    }

    private static boolean isVacant(Host host) {
        return stateOf(host).lease().isEmpty();
    }

    private static boolean isHolder(Host host) {
        return stateOf(host).lease().map(Lease::holder).equals(Optional.of(host.id()));
    }

    private static boolean isLastPrimary(Host host) {
        return stateOf(host).sync().map(SyncReplication::holder).equals(Optional.of(host.id()));
    }

    private static boolean rejoins(Host host, WalHistory.Relation relation) {
        ClusterState state = stateOf(host);
        return !isHolder(host)
                && state.primary()
                        .filter(primary -> state.relationTo(
                                        primary.timeline(),
                                        host.postgres().disk.wal.end())
                                == relation)
                        .isPresent();
    }

    private static ReportPromoted withRealParent(ReportPromoted report, Wal wal) {
        Wal fork = wal;
        while (fork.timeline().equals(report.timeline())) {
            fork = fork.first(fork.length() - 1);
        }
        return new ReportPromoted(
                report.holder(), report.epoch(), report.timeline(), fork.timeline(), report.forkLsn());
    }

    private static Promotion asForced(Promotion real) {
        return new Promotion(
                real.epoch(),
                real.number(),
                real.holder(),
                real.timeline(),
                real.parentTimeline(),
                real.forkLsn(),
                LegacyText.forcedFailoverReason(real.holder().name(), "a test"),
                real.lostBytes());
    }
}
