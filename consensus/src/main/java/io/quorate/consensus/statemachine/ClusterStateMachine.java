package io.quorate.consensus.statemachine;

import io.quorate.consensus.command.ActivatePolicy;
import io.quorate.consensus.command.ChangePolicy;
import io.quorate.consensus.command.ClusterCommand;
import io.quorate.consensus.command.CommandHandler;
import io.quorate.consensus.command.DoubtLease;
import io.quorate.consensus.command.RecordCertificate;
import io.quorate.consensus.command.RecordKeptWal;
import io.quorate.consensus.command.Rejection;
import io.quorate.consensus.command.Rejection.Code;
import io.quorate.consensus.command.RepairVoter;
import io.quorate.consensus.command.RevokeAccess;
import io.quorate.consensus.command.SourceCommand;
import io.quorate.consensus.command.Transition;
import io.quorate.consensus.command.UpdateRotation;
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
 * documented with the transitions: {@link BootstrapTransitions}, {@link RecoveryTransitions}, {@link GrantTransitions},
 * {@link LeaseTransitions}, {@link SuspicionTransitions}, {@link PromotionTransitions}, {@link SyncTransitions},
 * {@link PolicyTransitions}, {@link ScheduleTransitions}, {@link AccessTransitions},
 * {@link SwitchoverTransitions}, {@link PauseTransitions}, {@link DecisionTransitions}, {@link MemberTransitions},
 * {@link SettingsTransitions}, {@link FormatTransitions}, {@link ReplacementTransitions}, {@link SourceTransitions}, {@link DetachTransitions}.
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
                    "the command requires format version " + command.formatVersion() + ", but the cluster uses version "
                            + state.formatVersion() + " until every member supports a later one");
        }
        Optional<Rejection> end = DetachTransitions.rejectIfDetaching(state, command)
                .or(() -> SourceTransitions.rejectIfFollowing(state, command));
        if (end.isPresent()) {
            return CommandPreconditions.refused(state, end.get());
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
            return BootstrapTransitions.bootstrap(state, command);
        }

        @Override
        public Transition source(SourceCommand command) {
            return state.isBootstrapped() ? SourceTransitions.apply(state, command) : notBootstrapped();
        }

        @Override
        public Transition recoverCluster(ClusterCommand.RecoverCluster command) {
            return RecoveryTransitions.recover(state, command);
        }

        @Override
        public Transition grantLease(ClusterCommand.GrantLease command) {
            return state.isBootstrapped() ? GrantTransitions.grant(state, command) : notBootstrapped();
        }

        @Override
        public Transition renewLease(ClusterCommand.RenewLease command) {
            return state.isBootstrapped() ? LeaseTransitions.renew(state, command) : notBootstrapped();
        }

        @Override
        public Transition renewLeaseFor(ClusterCommand.RenewLeaseFor command) {
            return state.isBootstrapped() ? LeaseTransitions.renewFor(state, command) : notBootstrapped();
        }

        @Override
        public Transition releaseLease(ClusterCommand.ReleaseLease command) {
            return state.isBootstrapped() ? LeaseTransitions.release(state, command) : notBootstrapped();
        }

        @Override
        public Transition expireLease(ClusterCommand.ExpireLease command) {
            return state.isBootstrapped() ? LeaseTransitions.expire(state, command) : notBootstrapped();
        }

        @Override
        public Transition doubtLease(DoubtLease command) {
            return state.isBootstrapped() ? SuspicionTransitions.suspect(state, command) : notBootstrapped();
        }

        @Override
        public Transition useEagerFailover(UseEagerFailover command) {
            return state.isBootstrapped() ? SuspicionTransitions.enable(state) : notBootstrapped();
        }

        @Override
        public Transition changePolicy(ChangePolicy command) {
            return state.isBootstrapped() ? PolicyTransitions.change(state, command.version()) : notBootstrapped();
        }

        @Override
        public Transition activatePolicy(ActivatePolicy command) {
            return state.isBootstrapped() ? PolicyTransitions.activate(state, command) : notBootstrapped();
        }

        @Override
        public Transition reserveTimeline(ClusterCommand.ReserveTimeline command) {
            return state.isBootstrapped() ? PromotionTransitions.reserve(state, command) : notBootstrapped();
        }

        @Override
        public Transition reportPromoted(ClusterCommand.ReportPromoted command) {
            return state.isBootstrapped() ? PromotionTransitions.report(state, command) : notBootstrapped();
        }

        @Override
        public Transition recordSystemIdentifier(ClusterCommand.RecordSystemIdentifier command) {
            return state.isBootstrapped()
                    ? BootstrapTransitions.recordSystemIdentifier(state, command)
                    : notBootstrapped();
        }

        @Override
        public Transition establishEpoch(ClusterCommand.EstablishEpoch command) {
            return state.isBootstrapped() ? SyncTransitions.establish(state, command) : notBootstrapped();
        }

        @Override
        public Transition recordSync(ClusterCommand.RecordSync command) {
            return state.isBootstrapped() ? SyncTransitions.record(state, command) : notBootstrapped();
        }

        @Override
        public Transition beginSwitchover(ClusterCommand.BeginSwitchover command) {
            return state.isBootstrapped() ? SwitchoverTransitions.begin(state, command) : notBootstrapped();
        }

        @Override
        public Transition endSwitchover(ClusterCommand.EndSwitchover command) {
            return state.isBootstrapped() ? SwitchoverTransitions.end(state, command) : notBootstrapped();
        }

        @Override
        public Transition updateSchedule(ClusterCommand.UpdateSchedule command) {
            return state.isBootstrapped() ? ScheduleTransitions.update(state, command) : notBootstrapped();
        }

        @Override
        public Transition recordCertificate(RecordCertificate command) {
            return state.isBootstrapped() ? AccessTransitions.record(state, command) : notBootstrapped();
        }

        @Override
        public Transition revokeAccess(RevokeAccess command) {
            return state.isBootstrapped() ? AccessTransitions.revoke(state, command.revocation()) : notBootstrapped();
        }

        @Override
        public Transition updateRotation(UpdateRotation command) {
            return state.isBootstrapped() ? AccessTransitions.rotate(state, command) : notBootstrapped();
        }

        @Override
        public Transition pauseCluster(ClusterCommand.PauseCluster command) {
            return state.isBootstrapped() ? PauseTransitions.pause(state, command) : notBootstrapped();
        }

        @Override
        public Transition resumeCluster(ClusterCommand.ResumeCluster command) {
            return state.isBootstrapped() ? PauseTransitions.resume(state, command) : notBootstrapped();
        }

        @Override
        public Transition recordDecisions(ClusterCommand.RecordDecisions command) {
            return state.isBootstrapped() ? DecisionTransitions.record(state, command) : notBootstrapped();
        }

        @Override
        public Transition addMember(ClusterCommand.AddMember command) {
            return state.isBootstrapped() ? MemberTransitions.add(state, command) : notBootstrapped();
        }

        @Override
        public Transition recordKeptWal(RecordKeptWal command) {
            return state.isBootstrapped() ? AcknowledgementTransitions.recordKept(state, command) : notBootstrapped();
        }

        @Override
        public Transition repairVoter(RepairVoter command) {
            return state.isBootstrapped() ? MemberTransitions.repair(state, command) : notBootstrapped();
        }

        @Override
        public Transition removeMember(ClusterCommand.RemoveMember command) {
            return state.isBootstrapped() ? MemberTransitions.remove(state, command) : notBootstrapped();
        }

        @Override
        public Transition changeMember(ClusterCommand.ChangeMember command) {
            return state.isBootstrapped() ? MemberTransitions.change(state, command) : notBootstrapped();
        }

        @Override
        public Transition changeSettings(ClusterCommand.ChangeSettings command) {
            return state.isBootstrapped() ? SettingsTransitions.change(state, command) : notBootstrapped();
        }

        @Override
        public Transition useFormat(ClusterCommand.UseFormat command) {
            return state.isBootstrapped() ? FormatTransitions.use(state, command) : notBootstrapped();
        }

        @Override
        public Transition releaseCluster(ClusterCommand.ReleaseCluster command) {
            return state.isBootstrapped() ? DetachTransitions.begin(state, command) : notBootstrapped();
        }

        @Override
        public Transition cancelClusterRelease(ClusterCommand.CancelClusterRelease command) {
            return state.isBootstrapped() ? DetachTransitions.cancel(state, command) : notBootstrapped();
        }

        @Override
        public Transition finishClusterRelease(ClusterCommand.FinishClusterRelease command) {
            return state.isBootstrapped() ? DetachTransitions.finish(state, command) : notBootstrapped();
        }

        @Override
        public Transition replaceDatabase(ClusterCommand.ReplaceDatabase command) {
            return state.isBootstrapped() ? ReplacementTransitions.replace(state, command) : notBootstrapped();
        }

        @Override
        public Transition observe(ClusterCommand.Observe command) {
            return Transition.applied(state);
        }

        private Transition notBootstrapped() {
            return Transition.rejected(state, Code.NOT_FOUNDED, "the cluster has not been created yet");
        }
    }
}
