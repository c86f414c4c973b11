package io.quorate.consensus.statemachine;

import io.quorate.consensus.command.ClusterCommand;
import io.quorate.consensus.command.CommandHandler;
import io.quorate.consensus.command.DoubtLease;
import io.quorate.consensus.command.Rejection;
import io.quorate.consensus.command.Rejection.Code;
import io.quorate.consensus.command.Transition;
import io.quorate.consensus.command.UseEagerFailover;
import io.quorate.consensus.model.ClusterState;
import java.util.List;
import java.util.Optional;

/**
 * Validates commands against the current state and applies them. The class is deterministic and has no side effects, so
 * all replicas that apply the same commands have the same state.
 *
 * <p>Every command except {@link ClusterCommand.FoundCluster}, {@link ClusterCommand.RecoverCluster} and
 * {@link ClusterCommand.Observe} requires that the cluster has been created (NOT_FOUNDED). The other preconditions are
 * documented with the transitions: {@link FoundingTransitions}, {@link RecoveryTransitions}, {@link GrantTransitions},
 * {@link LeaseTransitions}, {@link DoubtTransitions}, {@link PromotionTransitions}, {@link SyncTransitions},
 * {@link SwitchoverTransitions}, {@link PauseTransitions}, {@link DecisionTransitions}, {@link MemberTransitions},
 * {@link SettingsTransitions}, {@link FormatTransitions}, {@link ReplacementTransitions}, {@link ReleaseTransitions}.
 * Once a detach has started, most commands are rejected (RELEASED).
 */
public final class ClusterStateMachine {
    private ClusterStateMachine() {}

    /**
     * Applies a command to the state. This method never throws. A result for which {@link Transition#breaksInvariant}
     * returns true indicates a bug: the caller must stop applying commands, and the node must fence PostgreSQL.
     */
    public static Transition apply(ClusterState state, ClusterCommand command) {
        if (command.formatVersion() > state.formatVersion()) {
            return Transition.rejected(
                    state,
                    Code.NOT_UNDERSTOOD,
                    "the command requires format version " + command.formatVersion() + ", but the cluster uses version " + state.formatVersion() + " until every member supports a later one");
        }
        Optional<Rejection> end = ReleaseTransitions.isOver(state, command);
        if (end.isPresent()) {
            return Guards.refused(state, end.get());
        }
        try {
            Transition transition = command.accept(new Dispatch(state));
            List<String> violations = Invariants.violations(state, transition.state());
            return violations.isEmpty() ? transition : Transition.broken(state, violations);
        } catch (RuntimeException e) {
            // Rethrowing the exception would kill the Raft server's thread, and PostgreSQL would not be fenced.
            return Transition.broken(state, List.of("could not apply " + command + ": " + e));
        }
    }

    private record Dispatch(ClusterState state) implements CommandHandler<Transition> {
        @Override
        public Transition foundCluster(ClusterCommand.FoundCluster command) {
            return FoundingTransitions.found(state, command);
        }

        @Override
        public Transition recoverCluster(ClusterCommand.RecoverCluster command) {
            return RecoveryTransitions.recover(state, command);
        }

        @Override
        public Transition grantLease(ClusterCommand.GrantLease command) {
            return state.isFounded() ? GrantTransitions.grant(state, command) : notFounded();
        }

        @Override
        public Transition renewLease(ClusterCommand.RenewLease command) {
            return state.isFounded() ? LeaseTransitions.renew(state, command) : notFounded();
        }

        @Override
        public Transition renewLeaseFor(ClusterCommand.RenewLeaseFor command) {
            return state.isFounded() ? LeaseTransitions.renewFor(state, command) : notFounded();
        }

        @Override
        public Transition releaseLease(ClusterCommand.ReleaseLease command) {
            return state.isFounded() ? LeaseTransitions.release(state, command) : notFounded();
        }

        @Override
        public Transition expireLease(ClusterCommand.ExpireLease command) {
            return state.isFounded() ? LeaseTransitions.expire(state, command) : notFounded();
        }

        @Override
        public Transition doubtLease(DoubtLease command) {
            return state.isFounded() ? DoubtTransitions.doubt(state, command) : notFounded();
        }

        @Override
        public Transition useEagerFailover(UseEagerFailover command) {
            return state.isFounded() ? DoubtTransitions.use(state) : notFounded();
        }

        @Override
        public Transition reserveTimeline(ClusterCommand.ReserveTimeline command) {
            return state.isFounded() ? PromotionTransitions.reserve(state, command) : notFounded();
        }

        @Override
        public Transition reportPromoted(ClusterCommand.ReportPromoted command) {
            return state.isFounded() ? PromotionTransitions.report(state, command) : notFounded();
        }

        @Override
        public Transition recordSystemIdentifier(ClusterCommand.RecordSystemIdentifier command) {
            return state.isFounded() ? FoundingTransitions.recordSystemIdentifier(state, command) : notFounded();
        }

        @Override
        public Transition establishEpoch(ClusterCommand.EstablishEpoch command) {
            return state.isFounded() ? SyncTransitions.establish(state, command) : notFounded();
        }

        @Override
        public Transition recordSync(ClusterCommand.RecordSync command) {
            return state.isFounded() ? SyncTransitions.record(state, command) : notFounded();
        }

        @Override
        public Transition beginSwitchover(ClusterCommand.BeginSwitchover command) {
            return state.isFounded() ? SwitchoverTransitions.begin(state, command) : notFounded();
        }

        @Override
        public Transition endSwitchover(ClusterCommand.EndSwitchover command) {
            return state.isFounded() ? SwitchoverTransitions.end(state, command) : notFounded();
        }

        @Override
        public Transition pauseCluster(ClusterCommand.PauseCluster command) {
            return state.isFounded() ? PauseTransitions.pause(state, command) : notFounded();
        }

        @Override
        public Transition resumeCluster(ClusterCommand.ResumeCluster command) {
            return state.isFounded() ? PauseTransitions.resume(state, command) : notFounded();
        }

        @Override
        public Transition recordDecisions(ClusterCommand.RecordDecisions command) {
            return state.isFounded() ? DecisionTransitions.record(state, command) : notFounded();
        }

        @Override
        public Transition addMember(ClusterCommand.AddMember command) {
            return state.isFounded() ? MemberTransitions.add(state, command) : notFounded();
        }

        @Override
        public Transition removeMember(ClusterCommand.RemoveMember command) {
            return state.isFounded() ? MemberTransitions.remove(state, command) : notFounded();
        }

        @Override
        public Transition changeMember(ClusterCommand.ChangeMember command) {
            return state.isFounded() ? MemberTransitions.change(state, command) : notFounded();
        }

        @Override
        public Transition changeSettings(ClusterCommand.ChangeSettings command) {
            return state.isFounded() ? SettingsTransitions.change(state, command) : notFounded();
        }

        @Override
        public Transition useFormat(ClusterCommand.UseFormat command) {
            return state.isFounded() ? FormatTransitions.use(state, command) : notFounded();
        }

        @Override
        public Transition releaseCluster(ClusterCommand.ReleaseCluster command) {
            return state.isFounded() ? ReleaseTransitions.begin(state, command) : notFounded();
        }

        @Override
        public Transition cancelClusterRelease(ClusterCommand.CancelClusterRelease command) {
            return state.isFounded() ? ReleaseTransitions.cancel(state, command) : notFounded();
        }

        @Override
        public Transition finishClusterRelease(ClusterCommand.FinishClusterRelease command) {
            return state.isFounded() ? ReleaseTransitions.finish(state, command) : notFounded();
        }

        @Override
        public Transition replaceDatabase(ClusterCommand.ReplaceDatabase command) {
            return state.isFounded() ? ReplacementTransitions.replace(state, command.replacement()) : notFounded();
        }

        @Override
        public Transition observe(ClusterCommand.Observe command) {
            return Transition.applied(state);
        }

        private Transition notFounded() {
            return Transition.rejected(state, Code.NOT_FOUNDED, "the cluster has not been created yet");
        }
    }
}
