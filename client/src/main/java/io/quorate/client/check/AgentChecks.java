package io.quorate.client.check;

import io.quorate.client.check.Finding.Judgement;
import io.quorate.client.check.Finding.Measurement;
import io.quorate.client.model.DataNodes;
import io.quorate.common.LegacyText;
import io.quorate.common.ProblemCode;
import io.quorate.common.status.BackupState;
import io.quorate.proto.v1.ArchiverFigures;
import io.quorate.proto.v1.CheckNodeReply;
import io.quorate.proto.v1.ClusterStatus;
import io.quorate.proto.v1.DiskFigures;
import io.quorate.proto.v1.ProtectionFigures;
import io.quorate.proto.v1.RaftFigures;
import io.quorate.proto.v1.SlotFigures;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Collectors;

/** The checks of one node that are based on its agent's report. */
final class AgentChecks {
    private static final Judgement WITNESS = Judgement.ok("a witness has no PostgreSQL server");
    private static final int PERCENT = 100;

    private AgentChecks() {}

    static Judgement guard(ClusterStatus status, CheckNodeReply reply) {
        if (reply.getWitness()) {
            return WITNESS;
        }
        if (!reply.hasGuards()) {
            return unknown(reply, LegacyText.CHECK_GUARDS);
        }
        boolean isHolder = status.hasLease() && status.getLease().getHolder().equals(reply.getNode());
        return switch (reply.getGuards()) {
            case 0 ->
                isHolder
                        ? Judgement.critical("no guard is working, and this node holds the lease")
                        : Judgement.warning("no guard is working");
            case 1 -> Judgement.warning("one of the two guards is not working");
            default -> Judgement.ok("both guards are working");
        };
    }

    static Judgement protection(CheckNodeReply reply) {
        if (reply.getWitness()) {
            return WITNESS;
        }
        if (!reply.hasProtection()) {
            return Judgement.unknown("not reported: PostgreSQL has not run yet, or the agent is an older version");
        }
        ProtectionFigures figures = reply.getProtection();
        String estimate =
                "fencing " + figures.getProcesses() + " processes can take " + figures.getStopTimeMs() + " ms";
        return figures.getMethod().isEmpty()
                ? Judgement.warning("not protected from PostgreSQL's CPU load; " + estimate)
                : Judgement.ok("protected from PostgreSQL's CPU load (" + figures.getMethod() + "); " + estimate);
    }

    /**
     * Checks that the node knows a Raft leader, and how far its applied index lags behind the other nodes.
     *
     * @param all the Raft statistics of every agent that responded
     */
    static Judgement raft(CheckNodeReply reply, Collection<RaftFigures> all, Thresholds thresholds) {
        RaftFigures raft = reply.getRaft();
        if (!reply.hasRaft()) {
            return unknown(reply, LegacyText.CHECK_RAFT);
        }
        if (raft.getLeader().isEmpty()) {
            return Judgement.critical("no Raft leader is known in term " + raft.getTerm());
        }
        long furthest =
                all.stream().mapToLong(RaftFigures::getAppliedIndex).max().orElse(raft.getAppliedIndex());
        long behind = furthest - raft.getAppliedIndex();
        String raftRole =
                raft.getLeader().equals(reply.getNode()) ? "Raft leader" : "Raft follower of " + raft.getLeader();
        String text = raftRole + " in term " + raft.getTerm();
        String entries = behind == 1 ? " entry" : " entries";
        return Judgement.fromThresholds(
                thresholds, behind, behind == 0 ? text : text + ", " + behind + entries + " behind the others");
    }

    static Judgement slots(CheckNodeReply reply, Thresholds thresholds) {
        return withServer(reply, report -> {
            List<SlotFigures> slots = report.getServer().getSlotsList();
            String lost = names(slots.stream().filter(SlotFigures::getLost).toList());
            String idle = names(slots.stream().filter(slot -> !slot.getActive()).toList());
            String suffix = idle.isEmpty() ? "" : "; inactive slots: " + idle;
            long maxRetained = slots.stream()
                    .mapToLong(SlotFigures::getRetainedBytes)
                    .max()
                    .orElse(0);
            String retention = slots.stream()
                    .max(Comparator.comparingLong(SlotFigures::getRetainedBytes))
                    .map(slot -> Unit.BYTES.text(maxRetained) + " of WAL retained for slot " + slot.getName())
                    .orElse("no replication slots");
            Judgement judgement = Judgement.fromThresholds(thresholds, maxRetained, retention + suffix);
            return lost.isEmpty()
                    ? judgement
                    : new Judgement(
                            Verdict.CRITICAL,
                            "required WAL has been removed for these slots: " + lost,
                            judgement.measurements());
        });
    }

    private static String names(List<SlotFigures> slots) {
        return slots.stream().map(SlotFigures::getName).collect(Collectors.joining(", "));
    }

    static Judgement archive(ClusterStatus status, CheckNodeReply reply, Thresholds thresholds) {
        return ClusterChecks.problems(status, ProblemCode.ARCHIVER_MISSING)
                .filter(problem -> problem.getNode().equals(reply.getNode()))
                .map(problem -> Judgement.critical(problem.getWhat() + "; " + problem.getRemedy()))
                .findFirst()
                .orElseGet(() -> archiver(status, reply, thresholds));
    }

    private static Judgement archiver(ClusterStatus status, CheckNodeReply reply, Thresholds thresholds) {
        return withServer(reply, report -> {
            if (!report.getServer().hasArchiver()) {
                return unknown(report, "server");
            }
            ArchiverFigures archiver = report.getServer().getArchiver();
            boolean isPrimary = report.getNode().equals(status.getPrimary());
            List<String> alarms = BackupState.of(status)
                    .filter(state -> isPrimary)
                    .map(BackupState::alarms)
                    .orElse(List.of());
            if (alarms.contains("archive_gap")) {
                return Judgement.critical("WAL is missing from the archive");
            }
            if (isPrimary
                    && BackupState.of(status)
                            .map(BackupState::repo2Alarms)
                            .orElse(List.of())
                            .contains("archive_gap")) {
                return Judgement.critical("WAL is missing from the archive in repo2");
            }
            boolean isStuck = alarms.contains("archive_stuck");
            if (!archiver.getEnabled() && !isPrimary) {
                return standbyArchive(status);
            }
            if (!archiver.getEnabled() && !isStuck) {
                return alarms.contains("archiving_off")
                        ? Judgement.warning("archive_mode is off, although backups are configured")
                        : Judgement.ok("WAL archiving is not enabled");
            }
            String waiting = BackupState.archiveLag(status)
                            .filter(bytes -> isPrimary)
                            .map(bytes -> "the archive is " + Unit.BYTES.text(bytes) + " behind; ")
                            .orElse("")
                    + archiver.getReady() + " WAL segments are waiting for the archiver";
            if (isStuck) {
                return Judgement.fromThresholds(
                                thresholds,
                                archiver.getReady(),
                                waiting + ", which is stuck; 'clusterctl status' shows why")
                        .atLeast(Verdict.CRITICAL);
            }
            return archiver.getFailing()
                    ? Judgement.fromThresholds(
                                    thresholds,
                                    archiver.getReady(),
                                    waiting + ", which fails on " + archiver.getLastFailed())
                            .atLeast(Verdict.WARNING)
                    : Judgement.fromThresholds(thresholds, archiver.getReady(), waiting);
        });
    }

    /** Judges a node that is not the primary. Without a primary, no other node's check would show a stuck archiver. */
    private static Judgement standbyArchive(ClusterStatus status) {
        Optional<BackupState> backups = BackupState.of(status);
        if (status.getPrimary().isEmpty()
                && backups.filter(state -> state.alarms().contains("archive_stuck"))
                        .isPresent()) {
            return Judgement.critical("WAL archiving was stuck on the last primary");
        }
        boolean isArchived = BackupState.archiveLag(status).isPresent()
                || backups.filter(BackupState::areEnabled).isPresent();
        return Judgement.ok(isArchived ? "standby: the primary archives" : "standby: only a primary can archive");
    }

    private static Judgement withServer(CheckNodeReply reply, Function<CheckNodeReply, Judgement> judge) {
        if (reply.getWitness()) {
            return WITNESS;
        }
        return reply.hasServer() ? judge.apply(reply) : unknown(reply, LegacyText.CHECK_SERVER);
    }

    static Judgement disk(CheckNodeReply reply, Thresholds thresholds) {
        if (reply.getDisksCount() == 0) {
            return unknown(reply, LegacyText.CHECK_DISKS);
        }
        List<Measurement> figures = new ArrayList<>();
        List<Verdict> verdicts = new ArrayList<>();
        for (DiskFigures disk : reply.getDisksList()) {
            figures.add(new Measurement(disk.getUse(), percentFree(disk), thresholds));
            verdicts.add(isNearMinimum(disk) ? Verdict.CRITICAL : thresholds.judge(percentFree(disk)));
        }
        DiskFigures fullest = reply.getDisksList().get(verdicts.indexOf(Verdict.worst(verdicts)));
        return new Judgement(Verdict.worst(verdicts), text(fullest), figures);
    }

    static Judgement cloneSpace(ClusterStatus status, CheckNodeReply reply) {
        if (reply.getWitness()) {
            return WITNESS;
        }
        if (!reply.hasCloneShortage()) {
            return unknown(reply, LegacyText.CHECK_CLONE);
        }
        if (reply.getCloneShortage().isEmpty()) {
            return Judgement.ok("a clone would fit next to the current data");
        }
        return DataNodes.names(status).size() == 1
                ? Judgement.ok("the only data node is never cloned")
                : Judgement.warning("an automatic clone would not fit: " + reply.getCloneShortage());
    }

    private static String text(DiskFigures disk) {
        String minimum = isNearMinimum(disk) ? "; raft.min_free_space is " + Unit.BYTES.text(disk.getLeastBytes()) : "";
        return disk.getUse() + ": " + percentFree(disk) + " % free, " + Unit.BYTES.text(disk.getFreeBytes()) + " ("
                + disk.getPath() + ")" + minimum;
    }

    /**
     * Returns true if the free space is less than twice {@code raft.min_free_space}. Below that setting, a primary
     * gives up its role if a standby has more space.
     */
    private static boolean isNearMinimum(DiskFigures disk) {
        return disk.getFreeBytes() < 2 * disk.getLeastBytes();
    }

    private static long percentFree(DiskFigures disk) {
        return disk.getTotalBytes() == 0 ? 0 : (long) ((double) disk.getFreeBytes() / disk.getTotalBytes() * PERCENT);
    }

    private static Judgement unknown(CheckNodeReply reply, String what) {

        return Judgement.unknown(reply.getUnknownList().stream()
                .flatMap(entry -> LegacyText.checkFailureReason(what, entry).stream())
                .findFirst()
                .orElse("the agent did not report this information"));
    }
}
