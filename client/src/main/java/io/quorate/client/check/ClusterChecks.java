package io.quorate.client.check;

import io.quorate.client.check.Finding.Judgement;
import io.quorate.common.ClusterOption;
import io.quorate.common.ProblemCode;
import io.quorate.common.status.BackupState;
import io.quorate.common.status.MemberHealth;
import io.quorate.common.status.PausedPrimary;
import io.quorate.common.status.SourceStatus;
import io.quorate.common.status.WritablePrimary;
import io.quorate.proto.v1.ClusterStatus;
import io.quorate.proto.v1.Durability;
import io.quorate.proto.v1.MemberKind;
import io.quorate.proto.v1.Problem;
import io.quorate.proto.v1.StatusSource;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/**
 * The checks that have one result for the whole cluster. If no majority has confirmed the status, all of them are
 * UNKNOWN except the quorum check.
 */
final class ClusterChecks {
    private static final Judgement UNCONFIRMED = Judgement.unknown("no majority of the voters is responding");
    private static final Set<String> NOT_RESTORABLE = Set.of(
            "proof_failed",
            "backup_overdue",
            "repository_full",
            "backup_damaged",
            "backup_missing",
            "archiving_off",
            "archive_gap",
            "repository_unavailable",
            "repository_outdated");

    private ClusterChecks() {}

    static Judgement quorum(ClusterStatus status) {
        return isConfirmed(status)
                ? Judgement.ok("a majority of the voters is responding, and " + status.getCoordinator()
                        + " is the coordinator")
                : Judgement.critical("no majority of the voters is responding");
    }

    static Judgement primary(ClusterStatus status) {
        if (!isConfirmed(status)) {
            return UNCONFIRMED;
        }
        Optional<String> fault = SourceStatus.fault(status);
        if (fault.isPresent()) {
            return Judgement.critical(fault.get());
        }
        if (SourceStatus.isFollowing(status) && !status.getPause().getStopped()) {
            return Judgement.ok("the standby cluster is " + SourceStatus.summary(status));
        }
        String writable = status.getPrimary() + " accepts writes in epoch " + status.getEpoch();
        Judgement writes = WritablePrimary.obstacle(status)
                .map(why -> Judgement.critical(PausedPrimary.withWayOut(why, status)))
                .or(() -> WritablePrimary.uncertainty(status).map(Judgement::unknown))
                .or(() -> MemberHealth.ofPrimary(status)
                        .warning()
                        .map(why -> Judgement.warning(writable + ", but " + why)))
                .orElseGet(() -> Judgement.ok(writable));
        return status.getMembersList().stream()
                .filter(member -> member.getMember().getName().equals(status.getPrimary()))
                .findFirst()
                .map(member -> StateChecks.withUnfitness(writes, status, member))
                .orElse(writes);
    }

    static Judgement access(ClusterStatus status, long nowMs) {
        return isConfirmed(status) ? AccessCheck.judge(status.getAccess(), nowMs) : UNCONFIRMED;
    }

    static Judgement pools(ClusterStatus status, long nowMs) {
        if (!isConfirmed(status)) {
            return UNCONFIRMED;
        }
        if (!status.hasPools()) {
            return Judgement.unknown("the agents did not report the connection pools");
        }
        int count = status.getPools().getEntriesCount() + status.getPools().getOmitted();
        return problems(status, ProblemCode.POOL_CANNOT_REACH_PRIMARY)
                .map(problem -> Judgement.critical(
                        PoolAccessCheck.judge(status, problem.getWhat(), nowMs).text()))
                .findFirst()
                .or(() -> problems(status, ProblemCode.POOL_CONTROLLER_MISSING)
                        .map(problem -> Judgement.warning(
                                PoolAccessCheck.judge(status, problem.getWhat() + ": " + problem.getRemedy(), nowMs)
                                        .text()))
                        .findFirst())
                .orElseGet(() -> PoolAccessCheck.judge(
                        status,
                        count == 0
                                ? "no pool controller is connected"
                                : "no pool controller reports a fault (" + count + " connected)",
                        nowMs));
    }

    static Stream<Problem> problems(ClusterStatus status, ProblemCode code) {
        return status.getProblemsList().stream().filter(problem -> ProblemCode.of(problem.getCode()) == code);
    }

    static Judgement sync(ClusterStatus status) {
        if (!isConfirmed(status)) {
            return UNCONFIRMED;
        }
        if (status.getSettings().getDurability() == Durability.DURABILITY_ASYNC) {
            return Judgement.ok("durability is async: commits do not wait for a standby");
        }
        if (SourceStatus.isFollowing(status)) {
            return Judgement.ok("a standby cluster has no commits of its own");
        }
        if (!WritablePrimary.isEstablished(status)) {
            return Judgement.warning("epoch " + status.getEpoch() + " is not established yet");
        }
        int standbys = standbys(status);
        int wanted = Math.min(standbys, Math.max(1, status.getSettings().getAcknowledgements()));
        int actual = WritablePrimary.acknowledgements(status.getSync());
        if (actual == 0) {
            String holder = status.getSync().getHolder();
            return standbys == 0
                    ? Judgement.ok(holder + " is the only node with data")
                    : Judgement.critical(
                            holder + " has no synchronous standby: newly acknowledged writes are not on any standby");
        }
        String text = "each commit is confirmed by " + actual + " of "
                + status.getSync().getMembersCount() + " standbys";
        return actual >= wanted
                ? Judgement.ok(text)
                : Judgement.critical(text + ", but " + wanted + " confirmations are configured");
    }

    static Judgement pause(ClusterStatus status) {
        if (!isConfirmed(status)) {
            return UNCONFIRMED;
        }
        String by = status.getPause().getRequestedBy();
        return switch (status.getPause().getKind()) {
            case KIND_RUNNING -> Judgement.ok("automatic actions are enabled");
            case KIND_PAUSED ->
                Judgement.warning((status.getPause().getStopped() ? "stopped" : "paused")
                        + (by.isEmpty() ? "" : " by " + by) + ": no automatic failover");
            case KIND_RESUMING -> Judgement.warning("resuming: no automatic failover yet");
            case KIND_UNSPECIFIED, UNRECOGNIZED ->
                Judgement.unknown("could not determine whether the cluster is paused");
        };
    }

    static Judgement lease(ClusterStatus status) {
        return isConfirmed(status) ? LeaseCheck.judge(status) : UNCONFIRMED;
    }

    /** Checks the backups. A stuck archiver is ignored here, because the archive has its own check. */
    static Judgement backup(ClusterStatus status) {
        if (!isConfirmed(status)) {
            return UNCONFIRMED;
        }
        if (status.getLacksBackups()) {
            return Judgement.warning("the cluster has no backups, dumps or archiver: run 'clusterctl backup setup', or"
                    + " if that is intended, 'clusterctl settings set " + ClusterOption.ALLOW_NO_BACKUPS.parameter()
                    + "=on'");
        }
        Optional<BackupState> reported = BackupState.of(status);
        if (reported.isEmpty()) {
            return Judgement.ok("backups are not configured");
        }
        BackupState state = reported.get();
        List<String> alarms = state.namedAlarms().stream()
                .filter(alarm -> !alarm.equals("archive_stuck"))
                .toList();
        if (!alarms.isEmpty()) {
            String text = String.join(", ", alarms).replace('_', ' ') + "; " + state.summary();
            return Stream.concat(state.alarms().stream(), state.repo2Alarms().stream())
                            .anyMatch(NOT_RESTORABLE::contains)
                    ? Judgement.critical(text)
                    : Judgement.warning(text);
        }
        if (SourceStatus.isFollowing(status)) {
            return Judgement.ok("backups begin after the promotion of this standby cluster");
        }
        if (state.areEnabled() && !BackupState.isReportedByPrimary(status)) {
            return Judgement.unknown("no primary is reporting the backup status; " + state.summary());
        }
        boolean isUnverified = state.areEnabled()
                && (state.backupAge().isEmpty() || state.verificationAge().isEmpty());
        boolean isRepo2Unverified = state.repo2()
                .filter(second ->
                        second.backupAge().isEmpty() || second.verificationAge().isEmpty())
                .isPresent();
        return isUnverified || isRepo2Unverified ? Judgement.warning(state.summary()) : Judgement.ok(state.summary());
    }

    private static boolean isConfirmed(ClusterStatus status) {
        return status.getSource() == StatusSource.STATUS_SOURCE_QUORUM;
    }

    private static int standbys(ClusterStatus status) {
        long dataNodes = status.getMembersList().stream()
                .filter(member -> member.getMember().getKind() == MemberKind.MEMBER_KIND_DATA
                        && !member.getMember().getNonVoting())
                .count();
        return (int) Math.max(0, dataNodes - 1);
    }
}
