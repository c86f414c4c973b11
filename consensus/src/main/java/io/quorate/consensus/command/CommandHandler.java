package io.quorate.consensus.command;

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
import io.quorate.consensus.command.ClusterCommand.UseFormat;

/** A visitor with one method for each type of command. */
public interface CommandHandler<R> {
    R foundCluster(FoundCluster command);

    R recoverCluster(RecoverCluster command);

    R grantLease(GrantLease command);

    R renewLease(RenewLease command);

    R renewLeaseFor(RenewLeaseFor command);

    R releaseLease(ReleaseLease command);

    R expireLease(ExpireLease command);

    R doubtLease(DoubtLease command);

    R useEagerFailover(UseEagerFailover command);

    R changePolicy(ChangePolicy command);

    R activatePolicy(ActivatePolicy command);

    R reserveTimeline(ReserveTimeline command);

    R reportPromoted(ReportPromoted command);

    R recordSystemIdentifier(RecordSystemIdentifier command);

    R establishEpoch(EstablishEpoch command);

    R recordSync(RecordSync command);

    R beginSwitchover(BeginSwitchover command);

    R endSwitchover(EndSwitchover command);

    R updateSchedule(ClusterCommand.UpdateSchedule command);

    R recordCertificate(RecordCertificate command);

    R revokeAccess(RevokeAccess command);

    R updateRotation(UpdateRotation command);

    R pauseCluster(PauseCluster command);

    R resumeCluster(ResumeCluster command);

    R recordDecisions(RecordDecisions command);

    R addMember(AddMember command);

    R removeMember(RemoveMember command);

    R changeMember(ChangeMember command);

    R changeSettings(ChangeSettings command);

    R useFormat(UseFormat command);

    R releaseCluster(ReleaseCluster command);

    R cancelClusterRelease(CancelClusterRelease command);

    R finishClusterRelease(FinishClusterRelease command);

    R replaceDatabase(ReplaceDatabase command);

    R observe(Observe command);

    R source(SourceCommand command);

    R repairVoter(RepairVoter command);

    R recordKeptWal(RecordKeptWal command);
}
