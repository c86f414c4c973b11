package io.quorate.agent.core.loop;

import static io.quorate.consensus.model.ClusterStates.NODE_A;
import static io.quorate.consensus.model.ClusterStates.NODE_B;
import static io.quorate.consensus.model.ClusterStates.position;
import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.agent.core.events.Journal;
import io.quorate.agent.core.fencing.LeaseClock;
import io.quorate.agent.core.fencing.LeaseGuard;
import io.quorate.agent.core.fencing.LeaseMargin;
import io.quorate.agent.core.observation.CrashPolicy;
import io.quorate.agent.core.observation.GuardView;
import io.quorate.agent.core.observation.LeaseView;
import io.quorate.agent.core.observation.NodeStatus;
import io.quorate.agent.core.observation.NodeView;
import io.quorate.agent.core.observation.Observations;
import io.quorate.agent.core.observation.RenewalView;
import io.quorate.agent.core.observation.SeenStatus;
import io.quorate.agent.core.observation.ServerProcess;
import io.quorate.agent.core.server.ActionResult;
import io.quorate.agent.core.server.PostgresServer;
import io.quorate.agent.core.server.WalSteps;
import io.quorate.agent.network.peer.NodeStatusCodec;
import io.quorate.agent.os.BootClock;
import io.quorate.agent.os.ServerProcesses;
import io.quorate.consensus.codec.CodecException;
import io.quorate.consensus.command.UseEagerFailover;
import io.quorate.consensus.log.AppliedState;
import io.quorate.consensus.log.ClusterLog;
import io.quorate.consensus.log.Proposals;
import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.ClusterStates;
import io.quorate.consensus.model.Incarnation;
import io.quorate.consensus.model.NodeId;
import io.quorate.consensus.model.WalPosition;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.Supplier;
import org.junit.jupiter.api.Test;

/** Tests the check of node-a, the former primary, while the server of node-b rejects its login. */
class WalCheckTest {
    private static final WalPosition END = position("0/3000000");
    private static final ClusterState STATE = ClusterStates.quorum(ClusterStates.expired());

    private Duration now = Duration.ZERO;
    private Optional<Incarnation> damaged = Optional.empty();

    @Test
    void a_status_that_arrives_during_the_check_reveals_the_loss() {
        assertThat(check(() -> status(now.toMillis() < 400 ? END : position("0/3000100"), Duration.ZERO)))
                .hasValueSatisfying(reason -> assertThat(reason).contains("has lost flushed WAL", "standby node-b"));
    }

    @Test
    void a_standby_that_stops_reporting_does_not_block_the_check() {
        assertThat(check(() -> status(END, now))).isEmpty();
        assertThat(now).isLessThanOrEqualTo(Duration.ofSeconds(2));
    }

    @Test
    void an_unreachable_agent_is_not_waited_for() {
        assertThat(check(() -> status(END, Duration.ofMinutes(1)))).isEmpty();
        assertThat(now).isZero();
    }

    @Test
    void a_promotion_stops_if_its_restart_has_damaged_a_database() {
        WalCheck check = walCheck(Map::of);
        assertThat(check.duringPromotion()).isEmpty();

        damaged = Optional.of(ClusterStates.incarnation(NODE_A));

        assertThat(check.duringPromotion()).isPresent();
    }

    private static Map<NodeId, SeenStatus> status(WalPosition position, Duration age) {
        try {
            NodeStatus status = NodeStatusCodec.decode(NodeStatusCodec.encode(Observations.standby(NODE_B)).toBuilder()
                    .setLsn(position.lsn().value())
                    .build());
            return Map.of(NODE_B, new SeenStatus(status, age));
        } catch (CodecException e) {
            throw new AssertionError(e);
        }
    }

    private Optional<String> check(Supplier<Map<NodeId, SeenStatus>> statuses) {
        return walCheck(statuses).beforePromise(END);
    }

    private WalCheck walCheck(Supplier<Map<NodeId, SeenStatus>> statuses) {
        WalSteps wal = stub(
                WalSteps.class,
                Map.of(
                        "positionsOf",
                        any -> ActionResult.done(Map.of()),
                        "recoveryEnd",
                        any -> ActionResult.done(Optional.of(END)),
                        "isInsideRecord",
                        any -> ActionResult.done(false),
                        "damagedIncarnation",
                        any -> damaged,
                        "markDamaged",
                        any -> ActionResult.done()));
        NodeParts parts = new NodeParts(
                NODE_A,
                false,
                "test",
                "test",
                new UseEagerFailover(),
                stub(ClusterLog.class, Map.of("applied", any -> new AppliedState(1, STATE))),
                stub(Proposals.class, Map.of()),
                stub(PostgresServer.class, Map.of("walSteps", any -> Optional.of(wal))),
                stub(ServerProcesses.class, Map.of()),
                new LeaseClock(stub(BootClock.class, Map.of())),
                stub(LeaseGuard.class, Map.of()),
                new LeaseMargin(() -> {
                    throw new UnsupportedOperationException();
                }),
                CrashPolicy.DEFAULT,
                Optional::empty,
                stub(StatusSink.class, Map.of("others", any -> statuses.get())),
                Journal.NONE,
                () -> now.toNanos(),
                () -> now.toNanos(),
                stub(LoopThreads.class, Map.of("await", args -> await((BooleanSupplier) args[0], (Duration) args[2]))),
                reason -> {});
        NodeView view = new NodeView(
                NODE_A,
                STATE,
                false,
                true,
                Observations.server(ServerProcess.IN_RECOVERY)
                        .incarnation(Optional.of(ClusterStates.incarnation(NODE_A)))
                        .position(END)
                        .build(),
                new LeaseView(false, false),
                GuardView.IDLE,
                RenewalView.NOT_DUE,
                new LoopMemoryBuilder().remembered(),
                statuses.get());
        return new WalCheck(parts, view);
    }

    private boolean await(BooleanSupplier condition, Duration limit) {
        Duration end = now.plus(limit);
        while (!condition.getAsBoolean() && now.compareTo(end) < 0) {
            now = now.plusMillis(50);
        }
        return condition.getAsBoolean();
    }

    private static <T> T stub(Class<T> type, Map<String, Function<Object[], Object>> methods) {
        return type.cast(Proxy.newProxyInstance(
                type.getClassLoader(),
                new Class<?>[] {type},
                (proxy, method, args) -> Objects.requireNonNull(methods.get(method.getName()), method.getName())
                        .apply(args)));
    }
}
