package io.quorate.consensus.statemachine;

import io.quorate.consensus.command.ClusterCommand.BeginSwitchover;
import io.quorate.consensus.command.ClusterCommand.UpdateSchedule;
import io.quorate.consensus.command.Rejection.Code;
import io.quorate.consensus.command.Transition;
import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.ReasonFields;
import io.quorate.consensus.model.ReasonFields.Flag;
import io.quorate.consensus.model.Schedule;
import io.quorate.consensus.model.ScheduledOperation;
import io.quorate.consensus.model.ScheduledOperation.Phase;
import io.quorate.consensus.model.Switchover;
import java.util.Optional;

/** Applies the command that updates the schedule. An operation only moves forward, so each step starts at most once. */
final class ScheduleTransitions {
    private ScheduleTransitions() {}

    /**
     * Adds or replaces an operation. The schedule must be unchanged since the proposer read it (RECORDED_MEANWHILE), and the
     * update must be a valid next state (EVIDENCE_DOES_NOT_FIT). A step starts only in the epoch of its plan (STALE_EPOCH)
     * and not during a pause (PAUSED). A switchover step also has the preconditions of {@link SwitchoverTransitions#begin}.
     */
    static Transition update(ClusterState state, UpdateSchedule command) {
        Schedule schedule = state.schedule();
        if (command.after() != schedule.revision()) {
            return Transition.rejected(
                    state, Code.RECORDED_MEANWHILE, "the schedule has changed in the meantime: try again");
        }
        ScheduledOperation next = command.operation();
        Optional<ScheduledOperation> before = schedule.find(next.id());
        Optional<String> wrong =
                before.isPresent() ? checkChange(schedule, before.get(), next) : checkNew(schedule, next);
        if (wrong.isPresent()) {
            return Transition.rejected(state, Code.EVIDENCE_DOES_NOT_FIT, wrong.get());
        }
        boolean startsStep =
                next.phase() == Phase.STARTED && before.orElseThrow().phase() != Phase.STARTED;
        if (command.switchoverTo().isPresent() != (startsStep && next.step().isSwitchover())) {
            return Transition.rejected(
                    state,
                    Code.EVIDENCE_DOES_NOT_FIT,
                    "a target is required when a switchover step starts, and only then");
        }
        Transition started = startsStep ? startStep(state, command) : Transition.applied(state);
        return started.rejection().isPresent()
                ? started
                : Transition.applied(
                        started.state().change().schedule(schedule.with(next)).build());
    }

    private static Transition startStep(ClusterState state, UpdateSchedule command) {
        ScheduledOperation next = command.operation();
        if (!next.plan().epoch().equals(state.lastEpoch())) {
            return Transition.rejected(
                    state,
                    Code.STALE_EPOCH,
                    next.describe() + " was planned in epoch " + next.plan().epoch());
        }
        if (command.switchoverTo().isPresent()) {
            return SwitchoverTransitions.begin(
                    state,
                    new BeginSwitchover(
                            next.progress().switchoverId(),
                            Switchover.Kind.SWITCHOVER,
                            Optional.of(next.step().node()),
                            command.switchoverTo().get(),
                            next.request().requestedBy(),
                            false,
                            ReasonFields.NONE.with(Flag.REQUESTED).in(state)));
        }
        return CommandPreconditions.isRunning(state)
                .map(paused -> CommandPreconditions.refused(state, paused))
                .orElseGet(() -> Transition.applied(state));
    }

    private static Optional<String> checkNew(Schedule schedule, ScheduledOperation next) {
        if (!next.equals(ScheduledOperation.pending(schedule.lastId() + 1, next.request()))) {
            return Optional.of("a new operation must be pending and have ID " + (schedule.lastId() + 1));
        }
        for (ScheduledOperation other : schedule.unfinished()) {
            String hint = ": cancel it with 'clusterctl schedule cancel " + other.id() + "'";
            if (other.request().task().isSwitchover() && next.request().task().isSwitchover()) {
                return Optional.of(
                        "only one switchover can be scheduled, and " + other.describe() + " has not finished" + hint);
            }
            if (other.request().atMs() == next.request().atMs()) {
                return Optional.of(other.describe() + " is due at the same time" + hint + ", or choose another time");
            }
        }
        return schedule.unfinished().size() < Schedule.MAX_UNFINISHED
                ? Optional.empty()
                : Optional.of("at most " + Schedule.MAX_UNFINISHED
                        + " operations can be scheduled: see 'clusterctl schedule list'");
    }

    private static Optional<String> checkChange(Schedule schedule, ScheduledOperation before, ScheduledOperation next) {
        if (!next.request().equals(before.request())
                || (before.phase() != Phase.PENDING && !next.plan().equals(before.plan()))) {
            return Optional.of("the request and the plan of " + before.describe() + " cannot change");
        }
        if (!isForward(before, next)) {
            return Optional.of(before.describe() + " cannot go from " + before.progress() + " to " + next.progress());
        }
        return schedule.running()
                .filter(other -> next.isRunning() && other.id() != next.id())
                .map(other -> other.describe() + " is still running");
    }

    private static boolean isForward(ScheduledOperation before, ScheduledOperation next) {
        if (before.isFinished()) {
            return next.progress().equals(before.progress());
        }
        int steps = next.progress().step() - before.progress().step();
        return steps == 0
                ? next.phase().compareTo(before.phase()) >= 0
                : steps == 1 && before.phase() == Phase.VERIFYING && next.phase() != Phase.PENDING;
    }
}
