package io.quorate.consensus.statemachine;

import static io.quorate.consensus.model.ClusterStates.EPOCH;
import static io.quorate.consensus.model.ClusterStates.NODE_A;
import static io.quorate.consensus.model.ClusterStates.NODE_C;
import static io.quorate.consensus.model.ClusterStates.bootstrapped;
import static io.quorate.consensus.model.ClusterStates.expired;
import static io.quorate.consensus.model.ClusterStates.healthy;
import static io.quorate.consensus.model.ClusterStates.paused;
import static io.quorate.consensus.model.ClusterStates.quorum;
import static io.quorate.consensus.model.ClusterStates.released;
import static io.quorate.consensus.model.ClusterStates.resuming;
import static io.quorate.consensus.model.ClusterStates.switchingOver;
import static io.quorate.consensus.statemachine.Applying.applied;
import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.consensus.codec.CodecException;
import io.quorate.consensus.codec.CommandCodec;
import io.quorate.consensus.codec.StateCodec;
import io.quorate.consensus.command.ClusterCommand;
import io.quorate.consensus.command.CommandSamples;
import io.quorate.consensus.command.Rejection;
import io.quorate.consensus.command.Transition;
import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.ClusterStates;
import io.quorate.consensus.model.Switchover;
import java.util.EnumSet;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.function.Function;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Applies many random commands, and checks that the invariants hold and that replicas that apply the same bytes agree.
 */
class RandomWalkTest {
    private static final int STEPS = 6_000;
    private static final long SEED = 133;
    private static final ClusterCommand RECOVERY = new ClusterCommand.RecoverCluster(
            QuorumRecovery.recovered(quorum(expired()), Set.of(NODE_A, NODE_C), "ops"), "ops", 4, 1234);

    private static final ClusterCommand END = new ClusterCommand.FinishClusterRelease(NODE_A, EPOCH, Optional.empty());

    @Tag("lengthy")
    @Test
    void whatever_is_proposed_the_invariants_hold_and_the_replicas_agree() throws CodecException {
        Set<Class<?>> applied = new HashSet<>(Set.of(RECOVERY.getClass(), END.getClass()));
        Set<Rejection.Code> refused = EnumSet.noneOf(Rejection.Code.class);
        long seed = SEED;
        long granted = 0;
        for (ClusterState start : starts()) {
            granted += walk(start, new RandomCommands(new Random(seed))::next, "seed " + seed, applied, refused);
            seed++;
        }
        ClusterState current = applied(quorum(healthy()), new ClusterCommand.UseFormat(ClusterState.FORMAT_VERSION));
        for (int i = 0; i < 2; i++) {
            granted += walk(
                    current,
                    new RandomCommands(new Random(SEED + i))::withPolicy,
                    "policy walk " + i,
                    applied,
                    refused);
        }
        assertThat(walk(current, new RandomCommands(new Random(SEED))::withRestores, "restores", applied, refused))
                .as("grants in a walk with restores")
                .isPositive();
        for (int i = 0; i < 3; i++) {
            walk(current, new RandomCommands(new Random(SEED + i))::withSource, "source walk " + i, applied, refused);
        }
        walk(current, new RandomCommands(new Random(SEED))::withRepairs, "repairs", applied, refused);
        assertThat(walkFromSuspicions(applied, refused))
                .as("grants during a suspicion")
                .isPositive();

        // A walk in which every command is refused would test nothing.
        assertThat(granted).as("epochs that were granted").isGreaterThan(60);
        assertThat(applied).containsExactlyInAnyOrderElementsOf(CommandSamples.kindsOf(ClusterCommand.class));
        assertThat(EnumSet.complementOf(EnumSet.copyOf(refused)))
                .as("codes that never came up")
                // Filling a list takes hundreds of commands, so AccessTransitionsTest covers that code.
                .containsExactly(Rejection.Code.LIST_IS_FULL, Rejection.Code.INVARIANT_BROKEN);
    }

    @Test
    void detached_cluster_never_grants_the_lease() {
        ClusterState ended = applied(
                quorum(healthy()),
                new ClusterCommand.UseFormat(ClusterState.FORMAT_VERSION),
                new ClusterCommand.ReleaseCluster(NODE_A, EPOCH, "ops"),
                END);
        RandomCommands commands = new RandomCommands(new Random(SEED));
        ClusterState state = ended;
        for (int step = 0; step < STEPS; step++) {
            state = ClusterStateMachine.apply(state, commands.next(state)).state();
            assertThat(state.lease()).isEmpty();
            assertThat(state.release()).isEqualTo(ended.release());
        }
    }

    private static List<ClusterState> starts() {
        return List.of(
                ClusterState.EMPTY,
                bootstrapped(),
                healthy(),
                quorum(healthy()),
                quorum(expired()),
                expired(),
                released(),
                paused(),
                resuming(),
                switchingOver(Switchover.Kind.SWITCHOVER),
                switchingOver(Switchover.Kind.FAILOVER),
                applied(ClusterState.EMPTY, RECOVERY));
    }

    /**
     * Runs many short walks from a suspected lease, which a long walk rarely reaches. Returns how many suspicions ended
     * in a grant.
     */
    private static long walkFromSuspicions(Set<Class<?>> applied, Set<Rejection.Code> refused) throws CodecException {
        RandomCommands commands = new RandomCommands(new Random(SEED));
        ClusterState state = ClusterStates.suspected();
        long granted = 0;
        // A valid grant is rare, so a fixed number of steps would depend on a lucky seed.
        for (int step = 1; step <= STEPS || (granted == 0 && step <= 20 * STEPS); step++) {
            ClusterCommand command = commands.next(state);
            Transition transition = ClusterStateMachine.apply(state, CommandCodec.decode(CommandCodec.encode(command)));
            assertThat(transition.breaksInvariant())
                    .as("%s on %s: %s", command, state, transition.rejection())
                    .isFalse();
            transition
                    .rejection()
                    .ifPresentOrElse(reason -> refused.add(reason.code()), () -> applied.add(command.getClass()));
            granted += state.suspectedAtRenewal().isPresent()
                            && transition.state().lastEpoch().equals(EPOCH.next())
                    ? 1
                    : 0;
            state = step % 10 == 0 ? ClusterStates.suspected() : transition.state();
        }
        return granted;
    }

    /** Returns how many epochs were granted. */
    private static long walk(
            ClusterState start,
            Function<ClusterState, ClusterCommand> commands,
            String seed,
            Set<Class<?>> applied,
            Set<Rejection.Code> refused)
            throws CodecException {
        ClusterState state = start;
        ClusterState replica = StateCodec.decode(StateCodec.encode(start));
        for (int step = 0; step < STEPS; step++) {
            ClusterCommand command = commands.apply(state);
            Transition transition = ClusterStateMachine.apply(state, command);
            assertThat(transition.breaksInvariant())
                    .as("%s, step %s: %s on %s: %s", seed, step, command, state, transition.rejection())
                    .isFalse();
            transition.rejection().ifPresent(reason -> refused.add(reason.code()));
            if (transition.isApplied()) {
                applied.add(command.getClass());
            } else {
                assertThat(transition.state()).isSameAs(state);
            }
            replica = ClusterStateMachine.apply(replica, CommandCodec.decode(CommandCodec.encode(command)))
                    .state();
            state = transition.state();
            assertThat(replica).as("%s, step %s: %s", seed, step, command).isEqualTo(state);
            if (step % 100 == 0) {
                // Simulate a replica that has received a snapshot.
                replica = StateCodec.decode(StateCodec.encode(replica));
            }
        }
        assertThat(StateCodec.encode(replica)).isEqualTo(StateCodec.encode(state));
        long granted = state.lastEpoch().number() - start.lastEpoch().number();
        assertThat(granted).as("%s: epochs that were granted", seed).isPositive();
        return granted;
    }
}
