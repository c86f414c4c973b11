package io.quorate.client.check;

import io.quorate.client.check.Finding.Figure;
import io.quorate.client.check.Finding.Judgement;
import io.quorate.common.LegacyText;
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
import java.util.function.Function;
import java.util.stream.Collectors;

/** Checks of one node by what its agent tells of it. */
final class AgentChecks {
    private static final Judgement WITNESS = Judgement.ok("a witness has no PostgreSQL");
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
                        ? Judgement.critical("no guard works, and this node holds the lease")
                        : Judgement.warning("no guard works");
            case 1 -> Judgement.warning("one of the two guards does not work");
            default -> Judgement.ok("both guards work");
        };
    }

    static Judgement protection(CheckNodeReply reply) {
        if (reply.getWitness()) {
            return WITNESS;
        }
        if (!reply.hasProtection()) {
            return Judgement.unknown("not reported: PostgreSQL has not run yet, or the agent is of an earlier version");
        }
        ProtectionFigures figures = reply.getProtection();
        String estimate =
                "fencing " + figures.getProcesses() + " processes can take " + figures.getStopTimeMs() + " ms";
        return figures.getMethod().isEmpty()
                ? Judgement.warning("not protected from PostgreSQL's CPU load; " + estimate)
                : Judgement.ok("protected from PostgreSQL's CPU load (" + figures.getMethod() + "); " + estimate);
    }

    /** @param all what every agent that answered says of its log */
    static Judgement raft(CheckNodeReply reply, Collection<RaftFigures> all, Thresholds thresholds) {
        RaftFigures raft = reply.getRaft();
        if (!reply.hasRaft()) {
            return unknown(reply, LegacyText.CHECK_RAFT);
        }
        if (raft.getLeader().isEmpty()) {
            return Judgement.critical("knows no leader in term " + raft.getTerm());
        }
        long furthest =
                all.stream().mapToLong(RaftFigures::getAppliedIndex).max().orElse(raft.getAppliedIndex());
        long behind = furthest - raft.getAppliedIndex();
        String does = raft.getLeader().equals(reply.getNode()) ? "leads" : "follows " + raft.getLeader();
        String text = does + " in term " + raft.getTerm();
        String entries = behind == 1 ? " entry" : " entries";
        return Judgement.by(
                thresholds, behind, behind == 0 ? text : text + ", " + behind + entries + " behind the others");
    }

    static Judgement slots(CheckNodeReply reply, Thresholds thresholds) {
        return withServer(reply, told -> {
            List<SlotFigures> slots = told.getServer().getSlotsList();
            String lost = names(slots.stream().filter(SlotFigures::getLost).toList());
            String idle = names(slots.stream().filter(slot -> !slot.getActive()).toList());
            String suffix = idle.isEmpty() ? "" : "; nobody uses " + idle;
            long most = slots.stream()
                    .mapToLong(SlotFigures::getRetainedBytes)
                    .max()
                    .orElse(0);
            String keeper = slots.stream()
                    .max(Comparator.comparingLong(SlotFigures::getRetainedBytes))
                    .map(slot -> Unit.BYTES.text(most) + " of WAL kept for " + slot.getName())
                    .orElse("no slots");
            Judgement judgement = Judgement.by(thresholds, most, keeper + suffix);
            return lost.isEmpty()
                    ? judgement
                    : new Judgement(Verdict.CRITICAL, "WAL is gone that is needed for " + lost, judgement.figures());
        });
    }

    private static String names(List<SlotFigures> slots) {
        return slots.stream().map(SlotFigures::getName).collect(Collectors.joining(", "));
    }

    static Judgement archive(ClusterStatus status, CheckNodeReply reply, Thresholds thresholds) {
        return withServer(reply, told -> {
            if (!told.getServer().hasArchiver()) {
                return unknown(told, "server");
            }
            ArchiverFigures archiver = told.getServer().getArchiver();
            boolean isPrimary = told.getNode().equals(status.getPrimary());
            List<String> alarms = BackupState.of(status)
                    .filter(state -> isPrimary)
                    .map(BackupState::alarms)
                    .orElse(List.of());
            if (alarms.contains("archive_gap")) {
                return Judgement.critical("WAL is missing from the archive");
            }
            if (!archiver.getEnabled()) {
                return alarms.contains("archiving_off")
                        ? Judgement.warning("archive_mode is off, although backups are configured")
                        : Judgement.ok("archives nothing");
            }
            String waiting = BackupState.archiveLag(status)
                            .filter(bytes -> isPrimary)
                            .map(bytes -> "the archive lacks " + Unit.BYTES.text(bytes) + "; ")
                            .orElse("")
                    + archiver.getReady() + " segments wait for the archiver";
            if (!archiver.getFailing() && alarms.contains("archive_stuck")) {
                return Judgement.by(thresholds, archiver.getReady(), waiting + ", which hangs")
                        .atLeast(Verdict.WARNING);
            }
            return archiver.getFailing()
                    ? Judgement.by(
                                    thresholds,
                                    archiver.getReady(),
                                    waiting + ", which fails with " + archiver.getLastFailed())
                            .atLeast(Verdict.WARNING)
                    : Judgement.by(thresholds, archiver.getReady(), waiting);
        });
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
        List<Figure> figures = new ArrayList<>();
        List<Verdict> verdicts = new ArrayList<>();
        for (DiskFigures disk : reply.getDisksList()) {
            figures.add(new Figure(disk.getUse(), percentFree(disk), thresholds));
            verdicts.add(isNearItsLeast(disk) ? Verdict.CRITICAL : thresholds.judge(percentFree(disk)));
        }
        DiskFigures fullest = reply.getDisksList().get(verdicts.indexOf(Verdict.worst(verdicts)));
        return new Judgement(Verdict.worst(verdicts), text(fullest), figures);
    }

    private static String text(DiskFigures disk) {
        String least = isNearItsLeast(disk) ? "; raft.min_free_space is " + Unit.BYTES.text(disk.getLeastBytes()) : "";
        return disk.getUse() + ": " + percentFree(disk) + " % free, " + Unit.BYTES.text(disk.getFreeBytes()) + " ("
                + disk.getPath() + ")" + least;
    }

    /** Below {@code raft.min_free_space} a primary gives up its role if a standby has more space. */
    private static boolean isNearItsLeast(DiskFigures disk) {
        return disk.getFreeBytes() < 2 * disk.getLeastBytes();
    }

    private static long percentFree(DiskFigures disk) {
        return disk.getTotalBytes() == 0 ? 0 : (long) ((double) disk.getFreeBytes() / disk.getTotalBytes() * PERCENT);
    }

    private static Judgement unknown(CheckNodeReply reply, String what) {

        return Judgement.unknown(reply.getUnknownList().stream()
                .flatMap(entry -> LegacyText.checkFailureReason(what, entry).stream())
                .findFirst()
                .orElse("its agent does not tell"));
    }
}
