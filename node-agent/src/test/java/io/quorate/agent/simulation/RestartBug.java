package io.quorate.agent.simulation;

import io.quorate.agent.core.server.ActionResult;
import io.quorate.agent.core.server.PostgresServer;
import io.quorate.agent.core.server.RestartSteps;
import io.quorate.consensus.model.Timeline;
import io.quorate.consensus.model.WalPosition;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.function.BooleanSupplier;

/**
 * Seeded bugs like those of {@link SeededBug}, for the restart that keeps the timeline. {@link SimRestartSteps}
 * implements those without a body.
 */
public enum RestartBug implements Parts.Restarts {
    /** The fence is removed without a start lock. */
    NO_START_LOCK,

    /** A power loss can remove the start lock. */
    LOCK_NOT_SYNCED,

    /** The start lock is removed before the fence is restored. */
    UNLOCKED_BEFORE_THE_FENCE,

    /** A power loss can remove the restored fence. */
    FENCE_NOT_SYNCED,

    /** The agent does not wait for a postmaster that read its configuration before the start lock was set. */
    EARLIER_START_IGNORED,

    /** A start by hand after the stop can enter recovery, which empties the unlogged tables. */
    LOCKED_ONLY_AFTER_THE_STOP,

    /** The timeline continues from data that was not shut down cleanly. */
    ANY_STATE_ACCEPTED,

    /** The agent keeps the position from its first restart, so an earlier shutdown checkpoint is accepted. */
    OLD_POSITION_USED_AGAIN {
        @Override
        public PostgresServer server(Host host, PostgresServer real) {
            Map<Timeline, WalPosition> first = new HashMap<>();
            return withStart(
                    real,
                    (steps, served, isLeaseSafe, deadline) -> steps.startAsPrimary(
                            first.computeIfAbsent(served.timeline(), any -> served), isLeaseSafe, deadline));
        }
    },

    /** The lease is checked before the guards can find the server's process, and not afterwards. */
    LEASE_CHECKED_TOO_EARLY {
        @Override
        public PostgresServer server(Host host, PostgresServer real) {
            return withStart(real, (steps, served, isLeaseSafe, deadline) -> {
                boolean wasSafe = isLeaseSafe.getAsBoolean();
                return steps.startAsPrimary(served, () -> wasSafe, deadline);
            });
        }
    },

    /** The restarted primary accepts connections before its standbys have confirmed its WAL. */
    CLIENTS_BEFORE_CONFIRMATION {
        @Override
        public PostgresServer server(Host host, PostgresServer real) {
            return withStart(real, (steps, served, isLeaseSafe, deadline) -> {
                ActionResult<Void> started = steps.startAsPrimary(served, isLeaseSafe, deadline);
                return started instanceof ActionResult.Done<Void> ? real.admitClients(deadline) : started;
            });
        }
    },

    /** Every primary that was shut down cleanly continues its timeline, without the conditions of rule N38. */
    FORMER_PRIMARY_CONTINUES {
        @Override
        public PostgresServer server(Host host, PostgresServer real) {
            return new ServerWrapper(real) {
                @Override
                public ActionResult<WalPosition> startFenced(Duration deadline) {
                    DiskSnapshot data = host.postgres().disk.snapshot();
                    RestartSteps steps = real.restartSteps().orElseThrow();
                    return data.isShutDownAsPrimary()
                                    && steps.startAsPrimary(data.checkpoint(), () -> true, deadline)
                                            instanceof ActionResult.Done<Void>
                            ? ActionResult.done(data.wal().end())
                            : real.startFenced(deadline);
                }
            };
        }
    },

    /** The agent always restarts the primary by a promotion. */
    ALWAYS_PROMOTED {
        @Override
        public PostgresServer server(Host host, PostgresServer real) {
            return withStart(real, (steps, served, isLeaseSafe, deadline) -> ActionResult.failed("not attempted"));
        }
    };

    @Override
    public boolean has(RestartBug bug) {
        return this == bug;
    }

    /** A replacement for {@link RestartSteps#startAsPrimary}. */
    @FunctionalInterface
    private interface Start {
        ActionResult<Void> run(RestartSteps real, WalPosition served, BooleanSupplier isLeaseSafe, Duration deadline);
    }

    private static PostgresServer withStart(PostgresServer real, Start start) {
        RestartSteps steps = real.restartSteps().orElseThrow();
        RestartSteps changed = new ForwardingRestartSteps() {
            @Override
            public RestartSteps target() {
                return steps;
            }

            @Override
            public ActionResult<WalPosition> stopForRestart(Duration deadline) {
                return steps.stopForRestart(deadline);
            }

            @Override
            public ActionResult<Void> startAsPrimary(
                    WalPosition served, BooleanSupplier isLeaseSafe, Duration deadline) {
                return start.run(steps, served, isLeaseSafe, deadline);
            }
        };
        return new ServerWrapper(real) {
            @Override
            public Optional<RestartSteps> restartSteps() {
                return Optional.of(changed);
            }
        };
    }
}
