package io.quorate.agent.network.rpc;

import io.grpc.StatusRuntimeException;
import io.quorate.agent.core.decision.Wording;
import io.quorate.agent.core.decision.operator.OperatorRule;
import io.quorate.agent.core.events.Journal;
import io.quorate.agent.core.events.Note;
import io.quorate.consensus.command.ClusterCommand;
import io.quorate.consensus.command.ClusterCommand.AddMember;
import io.quorate.consensus.command.ClusterCommand.BeginSwitchover;
import io.quorate.consensus.command.ClusterCommand.CancelClusterRelease;
import io.quorate.consensus.command.ClusterCommand.ChangeMember;
import io.quorate.consensus.command.ClusterCommand.ChangeSettings;
import io.quorate.consensus.command.ClusterCommand.PauseCluster;
import io.quorate.consensus.command.ClusterCommand.ReleaseCluster;
import io.quorate.consensus.command.ClusterCommand.RemoveMember;
import io.quorate.consensus.command.ClusterCommand.ResumeCluster;
import io.quorate.consensus.log.ClusterLog;
import io.quorate.consensus.log.Leadership;
import io.quorate.consensus.log.ProposalOutcome;
import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.Epoch;
import io.quorate.consensus.model.Member;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * Proposes an operator's command to the Raft log if this node is the coordinator. Every outcome other than success is
 * converted to a gRPC error.
 */
public final class OperatorCommands {
    private static final Duration CONFIRMATION_DEADLINE = Duration.ofSeconds(1);
    private static final Duration DEADLINE = Duration.ofSeconds(5);

    private final ClusterLog log;
    private final Journal journal;

    public OperatorCommands(ClusterLog log, Journal journal) {
        this.log = log;
        this.journal = journal;
    }

    /**
     * Checks that this node is the coordinator.
     *
     * @throws io.grpc.StatusRuntimeException with the coordinator's address, if this node is not the coordinator
     */
    public void requireCoordinator() {
        Leadership leadership = log.leadership();
        if (!leadership.isSelfReady()) {
            throw Refusals.notCoordinator(leadership.leader(), log.applied().state());
        }
    }

    /**
     * Checks that the cluster uses the given Raft log format or a later one.
     *
     * @throws StatusRuntimeException with the remedy, if it uses an earlier format
     */
    public void requireFormat(int format) {
        int used = log.applied().state().formatVersion();
        if (used < format) {
            throw Refusals.refused(
                    "this request requires Raft log format " + format + ", but the cluster uses format " + used
                            + " until all agents are upgraded and reachable: see 'clusterctl version'. To end a trial period, run 'quorate-agent hold-format --end'");
        }
    }

    public boolean isVoter(Member member) {
        return log.isVoter(member);
    }

    /**
     * Asks a majority to confirm that this node's state is current. The future completes with false immediately if this
     * node is not the coordinator.
     */
    public CompletableFuture<Boolean> confirm() {
        if (!log.leadership().isSelfReady()) {
            return CompletableFuture.completedFuture(false);
        }
        return log.propose(new ClusterCommand.Observe(), CONFIRMATION_DEADLINE).thenApply(ProposalOutcome::isApplied);
    }

    /**
     * Returns a future that fails unless a majority confirms that this node is still the coordinator. Use it for
     * requests that only the coordinator may answer.
     */
    public CompletableFuture<Void> requireConfirmed() {
        return log.propose(new ClusterCommand.Observe(), CONFIRMATION_DEADLINE).thenAccept(outcome -> {
            if (outcome instanceof ProposalOutcome.NotLeader notLeader) {
                throw Refusals.notCoordinator(notLeader.leader(), log.applied().state());
            }
            if (!outcome.isApplied()) {
                throw Refusals.unknown(
                        "a majority of the voters did not confirm that this node is still the coordinator");
            }
        });
    }

    /**
     * Proposes the command, and completes with the reply built from the resulting state, or with a gRPC error. The
     * command is never forwarded to another leader, because this node's state would not reflect it yet. The caller is
     * redirected to the leader instead.
     */
    public <T> CompletableFuture<T> apply(ClusterCommand command, Function<ClusterState, T> reply) {
        requireCoordinator();
        requireFormat(command.formatVersion());
        return log.propose(command, DEADLINE)
                .whenComplete((outcome, _) -> recordEvent(command, outcome))
                .thenApply(outcome -> outcome.<Supplier<T>>accept(new OutcomeToReply<>(command, reply))
                        .get());
    }

    private void recordEvent(ClusterCommand command, ProposalOutcome outcome) {
        Epoch epoch = log.applied().state().lastEpoch();
        if (!outcome.isApplied()) {
            return;
        }
        if (command instanceof PauseCluster pause) {
            journal.note(Note.requested(
                    epoch,
                    pause.isStop()
                            ? "stopped the cluster: PostgreSQL shuts down on all nodes"
                            : "paused the cluster: automatic actions, including failover, are disabled",
                    pause.requestedBy()));
        } else if (command instanceof ResumeCluster resume) {
            journal.note(Note.requested(epoch, "resumed the cluster", resume.requestedBy()));
        } else if (command instanceof BeginSwitchover begin) {
            String what = "started " + Wording.word(begin.kind()) + " " + begin.id() + " to " + begin.to();
            journal.note(Note.requested(epoch, what, begin.requestedBy()));
        } else if (command instanceof AddMember add) {
            journal.note(Note.requested(epoch, describe(add), add.requestedBy()));
        } else if (command instanceof RemoveMember remove) {
            journal.note(Note.requested(epoch, "removed member " + remove.node(), remove.requestedBy()));
        } else if (command instanceof ChangeMember change) {
            journal.note(Note.requested(epoch, change.change().describe(), change.requestedBy()));
        } else if (command instanceof ChangeSettings change) {
            String what = "changed the cluster-wide PostgreSQL settings to version "
                    + change.version().number();
            journal.note(Note.requested(epoch, what, change.version().requestedBy()));
        } else if (command instanceof ReleaseCluster release) {
            String what = "started detaching the cluster: the data on " + release.holder()
                    + " will no longer be managed by Quorate";
            journal.note(Note.requested(epoch, what, release.requestedBy()));
        } else if (command instanceof CancelClusterRelease cancel) {
            journal.note(Note.requested(
                    epoch, "cancelled the detach: the cluster continues under Quorate", cancel.requestedBy()));
        }
    }

    private String describe(AddMember add) {
        Member member = add.member();
        return log.applied()
                .state()
                .formerMember(member.id())
                .filter(former -> former.moves() < member.moves())
                .map(former -> "moved member " + member.id() + " from " + String.join(", ", former.addresses()) + " to "
                        + String.join(", ", member.addresses()))
                .orElseGet(() -> "added member " + member.id()
                        + add.inPlaceOf().map(node -> " in place of " + node).orElse(""));
    }

    /** Records an event for an operation that an operator requested from this node. */
    public void recordRequest(String what, String requestedBy) {
        journal.note(Note.requested(log.applied().state().lastEpoch(), what, requestedBy));
    }

    /** Records an event for an operator's request that was rejected. */
    public void recordRejection(OperatorRule rule, List<String> reasons, String requestedBy) {
        journal.note(Note.refused(log.applied().state().lastEpoch(), rule, reasons, requestedBy));
    }

    /**
     * Runs an operator's request, and records an event if the request is rejected, either immediately or by the Raft
     * log.
     */
    public <T> CompletableFuture<T> runAndRecordRejection(
            OperatorRule rule, String requestedBy, Supplier<CompletableFuture<T>> request) {
        CompletableFuture<T> answer;
        try {
            answer = request.get();
        } catch (StatusRuntimeException refused) {
            answer = CompletableFuture.failedFuture(refused);
        }
        return answer.whenComplete((value, failure) ->
                Refusals.reason(failure).ifPresent(reason -> recordRejection(rule, List.of(reason), requestedBy)));
    }

    private final class OutcomeToReply<T> implements ProposalOutcome.Handler<Supplier<T>> {
        private final ClusterCommand command;
        private final Function<ClusterState, T> reply;

        OutcomeToReply(ClusterCommand command, Function<ClusterState, T> reply) {
            this.command = command;
            this.reply = reply;
        }

        @Override
        public Supplier<T> applied(ProposalOutcome.Applied outcome) {
            return () -> reply.apply(log.applied().state());
        }

        @Override
        public Supplier<T> rejected(ProposalOutcome.Rejected outcome) {
            throw Refusals.refused(outcome.rejection(), command, log.applied().state());
        }

        @Override
        public Supplier<T> notLeader(ProposalOutcome.NotLeader outcome) {
            throw Refusals.notCoordinator(outcome.leader(), log.applied().state());
        }

        @Override
        public Supplier<T> unknown(ProposalOutcome.Unknown outcome) {
            throw Refusals.unknown(outcome.reason());
        }
    }
}
