package io.quorate.agent.network.peer;

import io.quorate.agent.core.observation.DiskWork;
import io.quorate.agent.core.observation.Fitness;
import io.quorate.agent.core.observation.HealthCondition;
import io.quorate.agent.core.observation.HealthIssue;
import io.quorate.agent.core.observation.HealthReport;
import io.quorate.agent.core.observation.Latencies;
import io.quorate.agent.core.observation.Latency;
import io.quorate.agent.core.observation.MissingData;
import io.quorate.agent.core.observation.RelationPath;
import io.quorate.agent.core.observation.Workload;
import io.quorate.common.Remark;
import io.quorate.consensus.model.Epoch;
import io.quorate.consensus.model.Lsn;
import io.quorate.consensus.model.NodeId;
import io.quorate.proto.v1.DiskVerdict;
import io.quorate.proto.v1.DiskWorkFigures;
import io.quorate.proto.v1.HealthEffect;
import io.quorate.proto.v1.HealthFigures;
import io.quorate.proto.v1.HealthFinding;
import io.quorate.proto.v1.LatencyFigures;
import io.quorate.proto.v1.MissingRelationData;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;

/** Converts a node's health report to and from protobuf. Stateless. */
final class HealthReportCodec {
    private static final int MAX_ISSUES = 50;

    private HealthReportCodec() {}

    static HealthFigures encode(HealthReport report) {
        HealthFigures.Builder message = HealthFigures.newBuilder().setServerChecked(report.isServerChecked());
        report.issues().stream()
                .limit(MAX_ISSUES)
                .forEach(issue -> message.addFindings(HealthFinding.newBuilder()
                        .setCode(issue.condition().code())
                        .setEffect(encode(issue.condition().effect()))
                        .setSummary(issue.condition().summary())
                        .setDetail(Remark.abbreviate(issue.detail()))));
        report.xidAge().ifPresent(message::setXidAge);
        report.multixactAge().ifPresent(message::setMultixactAge);
        report.missingData()
                .forEach(missing -> message.addMissingData(MissingRelationData.newBuilder()
                        .setNode(missing.node().name())
                        .setPath(missing.path().text())
                        .setOffset(missing.offset())
                        .setUnchangedSinceLsn(missing.unchangedSince().value())));
        Latencies latencies = report.latencies();
        latencies.walDisk().ifPresent(disk -> message.setWalDisk(encode(disk)));
        latencies.raftDisk().ifPresent(disk -> message.setRaftDisk(encode(disk)));
        latencies.links().forEach((node, link) -> message.putLinks(node.name(), encode(link)));
        latencies.obstacle().ifPresent(message::setSwitchoverObstacle);
        latencies.workload().disks().ifPresent(work -> message.setDiskWork(encode(work)));
        latencies.workload().networkBytesPerSecond().ifPresent(message::setNetworkBytesPerSecond);
        latencies.workload().mayGiveWayIn().map(Epoch::number).ifPresent(message::setMayGiveWayEpoch);
        if (!report.fitness().equals(Fitness.UNKNOWN)) {
            message.setFitness(FitnessCodec.encode(report.fitness()));
        }
        return message.build();
    }

    private static DiskWorkFigures encode(DiskWork work) {
        DiskVerdict verdict = switch (work.verdict()) {
            case SATURATED -> DiskVerdict.DISK_VERDICT_SATURATED;
            case THROTTLED -> DiskVerdict.DISK_VERDICT_THROTTLED;
            case DEFECTIVE -> DiskVerdict.DISK_VERDICT_DEFECTIVE;
            case INCONCLUSIVE -> DiskVerdict.DISK_VERDICT_UNSPECIFIED;
        };
        return DiskWorkFigures.newBuilder()
                .setVerdict(verdict)
                .setOperationsPerSecond(work.operationsPerSecond())
                .setBytesPerSecond(work.bytesPerSecond())
                .build();
    }

    private static LatencyFigures encode(Latency latency) {
        return LatencyFigures.newBuilder()
                .setSustainedMs(latency.sustainedMs())
                .setTypicalMs(latency.typicalMs())
                .setRecentMs(latency.recentMs())
                .setLatestMs(latency.latestMs())
                .setLatePercent(latency.latePercent())
                .build();
    }

    private static HealthEffect encode(HealthCondition.Effect effect) {
        return switch (effect) {
            case WRITES_REFUSED -> HealthEffect.HEALTH_EFFECT_WRITES_REFUSED;
            case NOT_REPLAYING -> HealthEffect.HEALTH_EFFECT_NOT_REPLAYING;
            case UNKNOWN -> HealthEffect.HEALTH_EFFECT_UNKNOWN;
            case WARNING -> HealthEffect.HEALTH_EFFECT_WARNING;
            case DISK_SPACE -> HealthEffect.HEALTH_EFFECT_DISK_SPACE;
        };
    }

    /** Skips the conditions of later versions. Their text remains in the node's problems. */
    static HealthReport decode(HealthFigures message) {
        List<HealthIssue> issues = message.getFindingsList().stream()
                .limit(MAX_ISSUES)
                .flatMap(finding -> Arrays.stream(HealthCondition.values())
                        .filter(condition -> condition.code().equals(finding.getCode()))
                        .map(condition -> condition.issue(finding.getDetail())))
                .toList();
        return new HealthReport(
                message.getServerChecked(),
                issues,
                message.hasXidAge() ? Optional.of(message.getXidAge()) : Optional.empty(),
                message.hasMultixactAge() ? Optional.of(message.getMultixactAge()) : Optional.empty(),
                message.getMissingDataList().stream()
                        .flatMap(missing -> RelationPath.parse(missing.getPath()).stream()
                                .map(path -> new MissingData(
                                        new NodeId(missing.getNode()),
                                        path,
                                        missing.getOffset(),
                                        new Lsn(missing.getUnchangedSinceLsn()))))
                        .toList(),
                latencies(message),
                FitnessCodec.decode(message.getFitness()));
    }

    private static Latencies latencies(HealthFigures message) {
        return new Latencies(
                message.hasWalDisk() ? Optional.of(latency(message.getWalDisk())) : Optional.empty(),
                message.hasRaftDisk() ? Optional.of(latency(message.getRaftDisk())) : Optional.empty(),
                message.getLinksMap().entrySet().stream()
                        .collect(Collectors.toMap(link -> new NodeId(link.getKey()), link -> latency(link.getValue()))),
                message.hasSwitchoverObstacle() ? Optional.of(message.getSwitchoverObstacle()) : Optional.empty(),
                new Workload(
                        message.hasDiskWork() ? Optional.of(work(message.getDiskWork())) : Optional.empty(),
                        message.hasNetworkBytesPerSecond()
                                ? Optional.of(message.getNetworkBytesPerSecond())
                                : Optional.empty(),
                        Optional.of(message.getMayGiveWayEpoch())
                                .filter(number -> number > 0)
                                .map(Epoch::new)));
    }

    private static DiskWork work(DiskWorkFigures message) {
        DiskWork.Verdict verdict = switch (message.getVerdict()) {
            case DISK_VERDICT_SATURATED -> DiskWork.Verdict.SATURATED;
            case DISK_VERDICT_THROTTLED -> DiskWork.Verdict.THROTTLED;
            case DISK_VERDICT_DEFECTIVE -> DiskWork.Verdict.DEFECTIVE;
            case DISK_VERDICT_UNSPECIFIED, UNRECOGNIZED -> DiskWork.Verdict.INCONCLUSIVE;
        };
        return new DiskWork(verdict, message.getOperationsPerSecond(), message.getBytesPerSecond());
    }

    private static Latency latency(LatencyFigures message) {
        return new Latency(
                message.getSustainedMs(),
                message.getTypicalMs(),
                message.hasRecentMs() ? message.getRecentMs() : message.getSustainedMs(),
                message.getLatestMs(),
                message.getLatePercent());
    }
}
