package io.quorate.client.check;

import io.quorate.client.check.Finding.Judgement;
import io.quorate.common.status.BackupState;
import io.quorate.common.status.MemberHealth;
import io.quorate.common.status.WritablePrimary;
import io.quorate.proto.v1.ClusterStatus;
import io.quorate.proto.v1.Durability;
import io.quorate.proto.v1.MemberKind;
import io.quorate.proto.v1.StatusSource;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/** Checks with one answer for all nodes. What no majority has confirmed is not known, except that there is none. */
final class ClusterChecks {
    private static final Judgement UNCONFIRMED = Judgement.unknown("no majority of the voters answers");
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
                ? Judgement.ok("a majority of the voters answers, " + status.getCoordinator() + " coordinates")
                : Judgement.critical("no majority of the voters answers");
    }

    static Judgement primary(ClusterStatus status) {
        if (!isConfirmed(status)) {
            return UNCONFIRMED;
        }
        String writable = "clients can write on " + status.getPrimary() + ", epoch " + status.getEpoch();
        return WritablePrimary.obstacle(status)
                .map(Judgement::critical)
                .or(() -> WritablePrimary.uncertainty(status).map(Judgement::unknown))
                .or(() -> MemberHealth.ofPrimary(status)
                        .warning()
                        .map(why -> Judgement.warning(writable + ", but " + why)))
                .orElseGet(() -> Judgement.ok(writable));
    }

    static Judgement sync(ClusterStatus status) {
        if (!isConfirmed(status)) {
            return UNCONFIRMED;
        }
        if (status.getSettings().getDurability() == Durability.DURABILITY_ASYNC) {
            return Judgement.ok("durability async: no write waits for a standby");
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
                    : Judgement.warning(holder + " is alone: what it acknowledges now is on no standby");
        }
        String text = "each write is on " + actual + " of " + status.getSync().getMembersCount() + " standbys as well";
        return actual >= wanted ? Judgement.ok(text) : Judgement.warning(text + ", and " + wanted + " are wanted");
    }

    static Judgement pause(ClusterStatus status) {
        if (!isConfirmed(status)) {
            return UNCONFIRMED;
        }
        String by = status.getPause().getRequestedBy();
        return switch (status.getPause().getKind()) {
            case KIND_RUNNING -> Judgement.ok("automatic actions are on");
            case KIND_PAUSED ->
                Judgement.warning("paused" + (by.isEmpty() ? "" : " by " + by) + ": no automatic failover");
            case KIND_RESUMING -> Judgement.warning("resuming: no automatic failover yet");
            case KIND_UNSPECIFIED, UNRECOGNIZED -> Judgement.unknown("whether the cluster is paused is not known");
        };
    }

    /** Not for the archive, which has a check of its own. */
    static Judgement backup(ClusterStatus status) {
        if (!isConfirmed(status)) {
            return UNCONFIRMED;
        }
        Optional<BackupState> told = BackupState.of(status);
        if (told.isEmpty()) {
            return Judgement.ok("no backups");
        }
        BackupState state = told.get();
        List<String> alarms = state.alarms().stream()
                .filter(alarm -> !alarm.equals("archive_stuck"))
                .toList();
        if (!alarms.isEmpty()) {
            String text = String.join(", ", alarms).replace('_', ' ') + "; " + state.words();
            return alarms.stream().anyMatch(NOT_RESTORABLE::contains)
                    ? Judgement.critical(text)
                    : Judgement.warning(text);
        }
        if (state.areWanted() && !BackupState.isReportedByPrimary(status)) {
            return Judgement.unknown("no primary reports on the backups; " + state.words());
        }
        boolean isUnproved = state.areWanted()
                && (state.backupAge().isEmpty() || state.proofAge().isEmpty());
        return isUnproved ? Judgement.warning(state.words()) : Judgement.ok(state.words());
    }

    private static boolean isConfirmed(ClusterStatus status) {
        return status.getSource() == StatusSource.STATUS_SOURCE_QUORUM;
    }

    private static int standbys(ClusterStatus status) {
        long dataNodes = status.getMembersList().stream()
                .filter(member -> member.getMember().getKind() == MemberKind.MEMBER_KIND_DATA)
                .count();
        return (int) Math.max(0, dataNodes - 1);
    }
}
