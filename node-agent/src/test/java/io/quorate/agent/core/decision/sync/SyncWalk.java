package io.quorate.agent.core.decision.sync;

import io.quorate.agent.core.decision.sync.SyncWorld.Desired;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;

/** Applies a plan's steps to a {@link SyncWorld}, either completely or with an interruption. */
record SyncWalk(Function<SyncView, SyncStep> plan) {
    /** The step limit: widen, apply and narrow, and as many steps again if a changed member must be removed first. */
    static final int MAX_STEPS = 10;

    /**
     * Returns the states that one step can result in. A proposal with an unknown outcome leaves either the state before
     * it or the state after it, and the caller requests the next step only once it knows which.
     */
    List<SyncWorld> outcomes(SyncWorld world, Desired wish) {
        SyncStep step = plan.apply(world.view(wish));
        List<SyncWorld> outcomes = new ArrayList<>();
        outcomes.add(step.accept(new Finished(world, wish)));
        if (step instanceof SyncStep.Apply apply) {
            outcomes.add(world.halfApplied(apply.set()));
        }
        if (world.isEstablished()) {
            outcomes.add(world.restarted());
        }
        return outcomes;
    }

    /** Returns the state at the end of the plan, or empty if the plan does not terminate. */
    Optional<SyncWorld> end(SyncWorld start, Desired wish) {
        SyncWorld world = start;
        for (int step = 0; step < MAX_STEPS; step++) {
            SyncStep next = plan.apply(world.view(wish));
            if (next instanceof SyncStep.Keep) {
                return Optional.of(world);
            }
            world = next.accept(new Finished(world, wish));
        }
        return Optional.empty();
    }

    private record Finished(SyncWorld world, Desired wish) implements SyncStep.Handler<SyncWorld> {
        @Override
        public SyncWorld keep(SyncStep.Keep step) {
            return world;
        }

        @Override
        public SyncWorld apply(SyncStep.Apply step) {
            return world.applied(step.set(), wish);
        }

        @Override
        public SyncWorld awaitConfirmation(SyncStep.AwaitConfirmation step) {
            return world.confirmedBy(wish);
        }

        @Override
        public SyncWorld record(SyncStep.Record step) {
            return world.recorded(step.members(), step.promises());
        }

        @Override
        public SyncWorld activate(SyncStep.Activate step) {
            return world;
        }

        @Override
        public SyncWorld establish(SyncStep.Establish step) {
            return world.established(step.standbys(), step.acknowledgements());
        }
    }
}
