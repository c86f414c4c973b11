package io.quorate.agent.simulation;

import io.quorate.consensus.command.ActivatePolicy;
import io.quorate.consensus.command.ChangePolicy;
import io.quorate.consensus.command.ClusterCommand;
import io.quorate.consensus.command.ClusterCommand.AddMember;
import io.quorate.consensus.command.ClusterCommand.BeginSwitchover;
import io.quorate.consensus.command.ClusterCommand.CancelClusterRelease;
import io.quorate.consensus.command.ClusterCommand.ChangeMember;
import io.quorate.consensus.command.ClusterCommand.ChangeSettings;
import io.quorate.consensus.command.ClusterCommand.EndSwitchover;
import io.quorate.consensus.command.ClusterCommand.EstablishEpoch;
import io.quorate.consensus.command.ClusterCommand.ExpireLease;
import io.quorate.consensus.command.ClusterCommand.FinishClusterRelease;
import io.quorate.consensus.command.ClusterCommand.FoundCluster;
import io.quorate.consensus.command.ClusterCommand.GrantLease;
import io.quorate.consensus.command.ClusterCommand.Observe;
import io.quorate.consensus.command.ClusterCommand.PauseCluster;
import io.quorate.consensus.command.ClusterCommand.RecordDecisions;
import io.quorate.consensus.command.ClusterCommand.RecordSync;
import io.quorate.consensus.command.ClusterCommand.RecordSystemIdentifier;
import io.quorate.consensus.command.ClusterCommand.RecoverCluster;
import io.quorate.consensus.command.ClusterCommand.ReleaseCluster;
import io.quorate.consensus.command.ClusterCommand.ReleaseLease;
import io.quorate.consensus.command.ClusterCommand.RemoveMember;
import io.quorate.consensus.command.ClusterCommand.RenewLease;
import io.quorate.consensus.command.ClusterCommand.RenewLeaseFor;
import io.quorate.consensus.command.ClusterCommand.ReplaceDatabase;
import io.quorate.consensus.command.ClusterCommand.ReportPromoted;
import io.quorate.consensus.command.ClusterCommand.ReserveTimeline;
import io.quorate.consensus.command.ClusterCommand.ResumeCluster;
import io.quorate.consensus.command.ClusterCommand.UpdateSchedule;
import io.quorate.consensus.command.ClusterCommand.UseFormat;
import io.quorate.consensus.command.CommandHandler;
import io.quorate.consensus.command.DoubtLease;
import io.quorate.consensus.command.Evidence;
import io.quorate.consensus.command.Promise;
import io.quorate.consensus.command.RecordCertificate;
import io.quorate.consensus.command.RecordKeptWal;
import io.quorate.consensus.command.RepairVoter;
import io.quorate.consensus.command.RevokeAccess;
import io.quorate.consensus.command.SourceCommand;
import io.quorate.consensus.command.UpdateRotation;
import io.quorate.consensus.command.UseEagerFailover;
import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.Epoch;
import io.quorate.consensus.model.NodeId;
import io.quorate.consensus.model.Vacancy;
import java.util.Collection;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.stream.Collectors;

/**
 * Describes a committed command in one sentence. The result is empty if the command would not help the reader of a
 * scenario trace. For example, only the first renewal in an epoch is described.
 *
 * @param after the state that results from the command
 */
public record CommandDescription(ClusterState before, ClusterState after) implements CommandHandler<Optional<String>> {
    static Optional<String> of(ClusterState before, ClusterState after, ClusterCommand command) {
        return command.accept(new CommandDescription(before, after));
    }

    @Override
    public Optional<String> foundCluster(FoundCluster command) {
        return Optional.of("the cluster is created with members "
                + names(command.members().stream().map(member -> member.id()).toList()) + " and a lease duration of "
                + command.settings().leaseDuration().toSeconds() + " s");
    }

    @Override
    public Optional<String> recoverCluster(RecoverCluster command) {
        return Optional.of("the survivors continue as a new Raft group, as requested by " + command.requestedBy());
    }

    @Override
    public Optional<String> grantLease(GrantLease command) {
        return Optional.of("the lease of epoch " + command.epoch() + " is granted to " + command.holder() + ": "
                + command.evidence().accept(new EvidenceDescription(command.holder(), before)));
    }

    @Override
    public Optional<String> renewLease(RenewLease command) {
        if (command.resumeNumber().isPresent()) {
            return Optional.of(command.holder() + " has renewed for the resume: automatic actions are on again");
        }
        boolean isFirst = before.lease().filter(lease -> !lease.isRenewed()).isPresent();
        return isFirst
                ? Optional.of(command.holder() + " has renewed for the first time: the lease is now usable")
                : Optional.empty();
    }

    @Override
    public Optional<String> renewLeaseFor(RenewLeaseFor command) {
        if (before.suspectedAtRenewal().isPresent()) {
            return Optional.of(command.holder() + " has renewed: the suspicion is cleared");
        }
        boolean isAsBefore = before.lease()
                .filter(lease -> lease.isRenewed() && lease.duration().equals(command.duration()))
                .isPresent();
        return isAsBefore ? Optional.empty() : Optional.of(command.holder() + " has renewed for " + command.duration());
    }

    @Override
    public Optional<String> releaseLease(ReleaseLease command) {
        if (after.vacancy().filter(Vacancy::wasDeclaredDown).isPresent()) {
            return Optional.of("the lease of " + command.holder() + ", epoch " + command.epoch()
                    + ", and the pause have ended: " + command.reason());
        }
        return Optional.of(command.holder() + " releases the lease of epoch " + command.epoch()
                + command.finalPosition()
                        .map(end -> ", its final WAL position is " + end)
                        .orElse("")
                + command.successor()
                        .map(next -> ", " + next + " has all of it")
                        .orElse(""));
    }

    @Override
    public Optional<String> expireLease(ExpireLease command) {
        NodeId last = after.vacancy().map(Vacancy::lastHolder).orElseThrow();
        return Optional.of("the lease of " + last + ", epoch " + command.epoch() + ", has expired");
    }

    @Override
    public Optional<String> changePolicy(ChangePolicy command) {
        return Optional.of("policy " + command.version().number() + " is desired: "
                + command.version().settings());
    }

    @Override
    public Optional<String> activatePolicy(ActivatePolicy command) {
        return Optional.of(command.holder() + " activates policy " + command.number());
    }

    @Override
    public Optional<String> source(SourceCommand command) {
        return Optional.of(command.toString());
    }

    @Override
    public Optional<String> doubtLease(DoubtLease command) {
        return Optional.of("the lease holder of epoch " + command.epoch() + " is suspected, after "
                + command.renewalsSeen() + " renewals");
    }

    @Override
    public Optional<String> useEagerFailover(UseEagerFailover command) {
        return Optional.of("eager failover is on");
    }

    @Override
    public Optional<String> reserveTimeline(ReserveTimeline command) {
        return Optional.of("timeline " + command.timeline() + " is reserved for one promotion of " + command.holder());
    }

    @Override
    public Optional<String> reportPromoted(ReportPromoted command) {
        return Optional.of(command.holder() + " is recorded as the primary of epoch " + command.epoch()
                + " on timeline " + command.timeline() + ", which leaves timeline " + command.parentTimeline() + " at "
                + command.forkLsn());
    }

    @Override
    public Optional<String> recordSystemIdentifier(RecordSystemIdentifier command) {
        return Optional.of("recorded which database system this is: data of any other one is left alone");
    }

    @Override
    public Optional<String> establishEpoch(EstablishEpoch command) {
        String word = before.established().isPresent() ? " is established already" : " is established";
        return Optional.of("epoch " + command.epoch() + word + ": " + waits(command) + "; " + electable(after));
    }

    private static String waits(EstablishEpoch command) {
        return command.standbys().isEmpty()
                ? "writes wait for no standby"
                : "writes wait for " + command.acknowledgements() + " of "
                        + names(command.standbys().keySet());
    }

    @Override
    public Optional<String> recordSync(RecordSync command) {
        return Optional.of("the synchronous standbys are updated: " + electable(after));
    }

    /** Describes whose promises the next election needs. */
    static String electable(ClusterState state) {
        return state.sync()
                .map(sync -> sync.isAlone()
                        ? "only " + sync.holder() + " can be elected next"
                        : "the next election needs the promise of " + sync.holder() + ", or of " + sync.promises()
                                + " of " + names(sync.members().keySet()))
                .orElse("no epoch has been established");
    }

    @Override
    public Optional<String> beginSwitchover(BeginSwitchover command) {
        String from = command.from().map(node -> " by " + node).orElse("");
        return Optional.of("an operator's " + command.kind().name().toLowerCase(Locale.ROOT) + " to " + command.to()
                + from + " is recorded");
    }

    @Override
    public Optional<String> endSwitchover(EndSwitchover command) {
        // The text after the first colon describes server internals and is omitted.
        String[] detail = command.detail().split(": ", 2);
        return Optional.of("the switchover has " + (command.succeeded() ? "succeeded: " : "failed: ") + detail[0]);
    }

    @Override
    public Optional<String> updateSchedule(UpdateSchedule command) {
        return Optional.of("scheduled operation " + command.operation().id() + " is updated");
    }

    @Override
    public Optional<String> recordCertificate(RecordCertificate command) {
        return Optional.of("a client certificate is listed");
    }

    @Override
    public Optional<String> revokeAccess(RevokeAccess command) {
        return Optional.of("a client certificate is revoked");
    }

    @Override
    public Optional<String> updateRotation(UpdateRotation command) {
        return Optional.of("the rotation of the certificate authority is updated");
    }

    @Override
    public Optional<String> pauseCluster(PauseCluster command) {
        return Optional.of("the cluster is paused: no lease may expire or be granted");
    }

    @Override
    public Optional<String> resumeCluster(ResumeCluster command) {
        return Optional.of("a resume is recorded; it waits for the primary to renew with its guard armed");
    }

    @Override
    public Optional<String> recordDecisions(RecordDecisions command) {
        return Optional.empty();
    }

    @Override
    public Optional<String> addMember(AddMember command) {
        return Optional.of(command.member().id() + " may join"
                + command.inPlaceOf().map(node -> ", in place of " + node).orElse(""));
    }

    @Override
    public Optional<String> recordKeptWal(RecordKeptWal command) {
        return Optional.of(command.node() + (command.isKept() ? " keeps" : " no longer keeps") + " lost commits");
    }

    @Override
    public Optional<String> repairVoter(RepairVoter command) {
        return Optional.of(command.node() + " has a new Raft identity");
    }

    @Override
    public Optional<String> removeMember(RemoveMember command) {
        return Optional.of(command.node() + " is no longer a member");
    }

    @Override
    public Optional<String> changeMember(ChangeMember command) {
        return Optional.of("an operator changes the role of " + command.change().node());
    }

    @Override
    public Optional<String> changeSettings(ChangeSettings command) {
        return Optional.of("PostgreSQL's settings are changed to version "
                + command.version().number());
    }

    @Override
    public Optional<String> useFormat(UseFormat command) {
        return Optional.of("the cluster uses format " + command.version());
    }

    @Override
    public Optional<String> releaseCluster(ReleaseCluster command) {
        return Optional.of("an operator detaches the cluster: the data of " + command.holder()
                + " will be detached, and no other node may be granted the lease");
    }

    @Override
    public Optional<String> cancelClusterRelease(CancelClusterRelease command) {
        return Optional.of("the operator has cancelled the detach: the cluster continues");
    }

    @Override
    public Optional<String> finishClusterRelease(FinishClusterRelease command) {
        return Optional.of("the server of " + command.holder()
                + " is down, and no node will hold the lease again: its data may now be writable");
    }

    @Override
    public Optional<String> replaceDatabase(ReplaceDatabase command) {
        return Optional.of("the data of " + command.replacement().holder() + " is upgraded to PostgreSQL "
                + command.replacement().majorVersion() + ", which no other node has yet");
    }

    @Override
    public Optional<String> observe(Observe command) {
        return Optional.empty();
    }

    static String names(Collection<NodeId> nodes) {
        List<String> names = nodes.stream().map(NodeId::name).sorted().toList();
        int last = names.size() - 1;
        return last < 1
                ? String.join("", names)
                : String.join(", ", names.subList(0, last)) + " and " + names.get(last);
    }

    /** Describes the evidence that justifies a grant. */
    private record EvidenceDescription(NodeId grantee, ClusterState before) implements Evidence.Handler<String> {
        @Override
        public String firstPrimary(Evidence.FirstPrimary evidence) {
            return "it is the first primary, so no node can be ahead of it";
        }

        @Override
        public String promises(Evidence.Promises evidence) {
            boolean isHandedOver = before.vacancy()
                    .flatMap(Vacancy::successor)
                    .filter(grantee::equals)
                    .isPresent();
            return (isHandedOver ? "the last primary handed over to it; " : "") + positions(evidence.promises());
        }

        @Override
        public String operatorChoice(Evidence.OperatorChoice evidence) {
            return "an operator has chosen it; " + positions(evidence.promises());
        }

        private String positions(List<Promise> promises) {
            if (promises.isEmpty()) {
                return "that is evidence enough";
            }
            String ends = promises.stream()
                    .map(promise -> promise.node() + "'s WAL ends at " + promise.position())
                    .collect(Collectors.joining(", "));
            Epoch next = before.lastEpoch().next();
            return names(promises.stream().map(Promise::node).toList()) + (promises.size() > 1 ? " have" : " has")
                    + " promised to receive nothing from before epoch " + next + "; " + ends;
        }
    }
}
