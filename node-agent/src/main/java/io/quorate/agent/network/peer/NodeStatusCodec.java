package io.quorate.agent.network.peer;

import io.quorate.agent.core.observation.BackupReport;
import io.quorate.agent.core.observation.ElectionPromise;
import io.quorate.agent.core.observation.LogFormats;
import io.quorate.agent.core.observation.NodeStatus;
import io.quorate.agent.core.observation.PortReport;
import io.quorate.agent.core.observation.Remarks;
import io.quorate.common.Operation;
import io.quorate.common.Remark;
import io.quorate.common.status.NodeRemarks;
import io.quorate.common.status.OperationMessages;
import io.quorate.consensus.codec.CodecException;
import io.quorate.consensus.codec.ModelCodec;
import io.quorate.consensus.model.Epoch;
import io.quorate.consensus.model.Incarnation;
import io.quorate.consensus.model.Lsn;
import io.quorate.consensus.model.NodeId;
import io.quorate.consensus.model.Timeline;
import io.quorate.proto.v1.PortProbes;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/** Converts a node's status to and from protobuf, for the peer service and the admin service. Stateless. */
public final class NodeStatusCodec {
    private static final int MAX_PROBLEMS = 50;

    private NodeStatusCodec() {}

    public static io.quorate.proto.v1.NodeStatus encode(NodeStatus status) {
        io.quorate.proto.v1.NodeStatus.Builder message = io.quorate.proto.v1.NodeStatus.newBuilder()
                .setNode(status.node().name())
                .setAgentIncarnation(status.agentIncarnation())
                .setSequence(status.sequence())
                .setRole(StatusEnumCodec.encode(status.role()))
                .setState(StatusEnumCodec.encode(status.state()))
                .setTimeline(status.timeline()
                        .map(timeline -> (int) timeline.number())
                        .orElse(0))
                .setLsn(status.lsn().map(Lsn::value).orElse(0L))
                .setReplayLsn(status.replayLsn().map(Lsn::value).orElse(0L))
                .setUpstream(status.upstream().map(NodeId::name).orElse(""))
                .setSystemIdentifier(status.systemIdentifier().orElse(0L))
                .setDataDirectory(StatusEnumCodec.encode(status.dataDirectory()))
                .setNotElectable(status.notElectable().map(Remark::text).orElse(""))
                .setGaveBackEpoch(status.releasedEpoch().map(Epoch::number).orElse(0L))
                .setReplayPaused(status.replayPaused())
                .setReplayDelay(status.replayDelay().orElse(""))
                .setGuardAlive(status.guardAlive())
                .setHoldsLease(status.holdsLease())
                .setOperation(status.operation().map(Operation::text).orElse(""))
                .setOperationCode(status.operation().map(Operation::id).orElse(""))
                .setAgentVersion(status.agentVersion())
                .setPostgresVersion(status.postgresVersion())
                .setHttpUrl(status.httpUrl().orElse(""))
                .setSetsSenderTimeout(status.setsSenderTimeout())
                .setKnownFormat(status.formats().known())
                .setStoredFormat(status.formats().stored());
        encode(status.remarks(), status.notElectable(), message);
        status.incarnation().ifPresent(incarnation -> message.setIncarnation(incarnation.id()));
        message.setLeavesSync(status.leavesSync()).setInMaintenance(status.isInMaintenance());
        status.admitsClients().ifPresent(message::setAdmitsClients);
        status.acceptsTls().ifPresent(message::setTakesTls);
        status.acknowledged().map(ModelCodec::toProto).ifPresent(message::setAcknowledged);
        status.archived().map(ModelCodec::toProto).ifPresent(message::setArchived);
        status.promise().ifPresent(promise -> encode(promise, message));
        status.unreachableEpoch().map(Epoch::number).ifPresent(message::setMissedEpoch);
        status.leaseReport().ifPresent(report -> message.setLeaseFigures(LeaseReportCodec.encode(report)));
        status.leaseRemaining().ifPresent(left -> message.setLeaseRemainingMs(Math.max(0, left.toMillis())));
        status.ports().map(NodeStatusCodec::portsToProto).ifPresent(message::setPorts);
        return message.build();
    }

    private static PortProbes portsToProto(PortReport report) {
        PortProbes.Builder message = PortProbes.newBuilder()
                .setAnswersLocally(report.answersLocally())
                .setStreamsWhileBlocked(report.streamsWhileBlocked())
                .setRequest(report.request())
                .setClearedRequest(report.clearedRequest());
        report.reachable().forEach(node -> message.addReachable(node.name()));
        report.unreachable().forEach(node -> message.addUnreachable(node.name()));
        report.gaveWay()
                .ifPresent(last -> message.setGaveWayEpoch(last.epoch().number())
                        .setGaveWayAgeMs(last.age().toMillis()));
        report.gaveWayForDisk()
                .ifPresent(last -> message.setDefectiveDiskEpoch(last.epoch().number())
                        .setDefectiveDiskAgeMs(last.age().toMillis()));
        return message.build();
    }

    private static PortReport ports(PortProbes message) throws CodecException {
        return new PortReport(
                nodes("reachable", message.getReachableList()),
                nodes("unreachable", message.getUnreachableList()),
                message.getAnswersLocally(),
                message.getStreamsWhileBlocked(),
                message.getRequest(),
                message.getClearedRequest(),
                gaveWay("gave_way_epoch", message.getGaveWayEpoch(), message.getGaveWayAgeMs()),
                gaveWay("defective_disk_epoch", message.getDefectiveDiskEpoch(), message.getDefectiveDiskAgeMs()));
    }

    private static Optional<PortReport.GaveWay> gaveWay(String field, long number, long ageMs) throws CodecException {
        return knownEpoch(field, number)
                .map(epoch -> new PortReport.GaveWay(epoch, Duration.ofMillis(Math.max(0, ageMs))));
    }

    private static Set<NodeId> nodes(String field, List<String> names) throws CodecException {
        Set<NodeId> nodes = new HashSet<>();
        for (String name : names) {
            nodes.add(node(field, name));
        }
        return nodes;
    }

    private static void encode(ElectionPromise promise, io.quorate.proto.v1.NodeStatus.Builder message) {
        message.setCutPosition(ModelCodec.toProto(promise.position()))
                .setCutAfterEpoch(promise.afterEpoch().number());
        promise.renewals().ifPresent(message::setCutRenewals);
    }

    private static void encode(
            Remarks remarks, Optional<Remark> notElectable, io.quorate.proto.v1.NodeStatus.Builder message) {
        List<Remark> notes = remarks.notes().stream().limit(MAX_PROBLEMS).toList();
        List<Remark> problems = remarks.all().stream().limit(MAX_PROBLEMS).toList();
        message.setCause(remarks.cause().map(Remark::text).orElse(""))
                .setInstance(remarks.instance())
                .setRestartWaits(remarks.isRestartPending())
                .addAllNotes(notes.stream().map(Remark::text).toList())
                .addAllProblems(problems.stream().map(Remark::text).toList());
        Stream.of(problems.stream(), notes.stream(), notElectable.stream())
                .flatMap(each -> each)
                .distinct()
                .map(NodeRemarks::toProto)
                .forEach(message::addRemarks);
        remarks.health().map(HealthReportCodec::encode).ifPresent(message::setHealth);
        remarks.operations().map(OperationMessages::toProto).ifPresent(message::setOperations);
        remarks.slots().map(SlotReportCodec::encode).ifPresent(message::setSlots);
        remarks.pools().map(PoolListCodec::encode).ifPresent(message::setPools);
        if (!remarks.backups().equals(BackupReport.NONE)) {
            message.setBackups(BackupReportCodec.encode(remarks.backups()));
        }
    }

    /**
     * Decodes a status.
     *
     * @throws CodecException if the status contains a value that this version does not support; the message names the
     *     field
     */
    public static NodeStatus decode(io.quorate.proto.v1.NodeStatus message) throws CodecException {
        return new NodeStatus(
                node("node", message.getNode()),
                message.getAgentIncarnation(),
                message.getSequence(),
                StatusEnumCodec.decode(message.getRole()),
                StatusEnumCodec.decode(message.getState()),
                timeline(message.getTimeline()),
                lsn(message.getLsn()),
                lsn(message.getReplayLsn()),
                optionalNode("upstream", message.getUpstream()),
                known(message.getSystemIdentifier()),
                StatusEnumCodec.decode(message.getDataDirectory()),
                incarnation(message),
                promise(message),
                knownEpoch("missed_epoch", message.getMissedEpoch()),
                message.getLeavesSync(),
                message.getInMaintenance(),
                remark(message, message.getNotElectable()),
                knownEpoch("gave_back_epoch", message.getGaveBackEpoch()),
                message.getReplayPaused(),
                text(message.getReplayDelay()),
                message.hasAdmitsClients() ? Optional.of(message.getAdmitsClients()) : Optional.empty(),
                message.getGuardAlive(),
                message.getHoldsLease(),
                leaseRemaining(message),
                message.hasLeaseFigures()
                        ? Optional.of(LeaseReportCodec.decode(message.getLeaseFigures()))
                        : Optional.empty(),
                NodeRemarks.operation(message),
                message.getAgentVersion(),
                message.getPostgresVersion(),
                text(message.getHttpUrl()),
                message.hasTakesTls() ? Optional.of(message.getTakesTls()) : Optional.empty(),
                message.hasArchived() ? Optional.of(ModelCodec.fromProto(message.getArchived())) : Optional.empty(),
                formats(message),
                message.getSetsSenderTimeout(),
                message.hasAcknowledged()
                        ? Optional.of(ModelCodec.fromProto(message.getAcknowledged()))
                        : Optional.empty(),
                remarks(message),
                message.hasPorts() ? Optional.of(ports(message.getPorts())) : Optional.empty());
    }

    /** Decodes the Raft log formats. Older agents report none, and support only the first format. */
    private static LogFormats formats(io.quorate.proto.v1.NodeStatus message) {
        return new LogFormats(
                Math.max(LogFormats.FIRST.known(), message.getKnownFormat()),
                Math.max(LogFormats.FIRST.stored(), message.getStoredFormat()));
    }

    private static Optional<ElectionPromise> promise(io.quorate.proto.v1.NodeStatus message) throws CodecException {
        if (!message.hasCutPosition()) {
            return Optional.empty();
        }
        Optional<Incarnation> incarnation = incarnation(message);
        if (incarnation.isEmpty()) {
            throw new CodecException(
                    "incarnation is missing: expected the data directory incarnation to which the promise applies");
        }
        return Optional.of(new ElectionPromise(
                epoch("cut_after_epoch", message.getCutAfterEpoch()),
                ModelCodec.fromProto(message.getCutPosition()),
                incarnation.get(),
                message.hasCutRenewals() ? Optional.of(message.getCutRenewals()) : Optional.empty()));
    }

    private static Optional<Incarnation> incarnation(io.quorate.proto.v1.NodeStatus message) throws CodecException {
        String id = message.getIncarnation();
        if (id.isEmpty()) {
            return Optional.empty();
        }
        if (!Incarnation.isValid(id)) {
            throw new CodecException("invalid value \"" + id + "\" for incarnation: expected 16 hexadecimal digits");
        }
        return Optional.of(new Incarnation(id));
    }

    private static Optional<Duration> leaseRemaining(io.quorate.proto.v1.NodeStatus message) throws CodecException {
        if (!message.hasLeaseRemainingMs()) {
            return Optional.empty();
        }
        if (message.getLeaseRemainingMs() < 0) {
            throw new CodecException(
                    "invalid value " + message.getLeaseRemainingMs() + " for lease_remaining_ms: expected 0 or more");
        }
        return Optional.of(Duration.ofMillis(message.getLeaseRemainingMs()));
    }

    private static Remarks remarks(io.quorate.proto.v1.NodeStatus message) {
        List<String> notes = message.getNotesList().stream().limit(MAX_PROBLEMS).toList();
        List<Remark> problems = message.getProblemsList().stream()
                .filter(text -> !text.equals(message.getCause()) && !notes.contains(text))
                .limit(MAX_PROBLEMS)
                .map(text -> NodeRemarks.withCode(message, text))
                .toList();
        return new Remarks(
                remark(message, message.getCause()),
                problems,
                notes.stream().map(text -> NodeRemarks.withCode(message, text)).toList(),
                message.getRestartWaits(),
                BackupReportCodec.decode(message.getBackups()),
                message.hasHealth() ? Optional.of(HealthReportCodec.decode(message.getHealth())) : Optional.empty(),
                Optional.of(message.getOperations())
                        .filter(list -> message.hasOperations())
                        .map(OperationMessages::fromProto),
                message.hasSlots() ? Optional.of(SlotReportCodec.decode(message.getSlots())) : Optional.empty(),
                message.hasPools() ? Optional.of(PoolListCodec.decode(message.getPools())) : Optional.empty(),
                message.getInstance());
    }

    private static Optional<Remark> remark(io.quorate.proto.v1.NodeStatus message, String value) {
        return text(value).map(text -> NodeRemarks.withCode(message, text));
    }

    private static NodeId node(String field, String name) throws CodecException {
        if (!NodeId.isValid(name)) {
            throw new CodecException("invalid value \"" + name + "\" for " + field + ": expected " + NodeId.RULE);
        }
        return new NodeId(name);
    }

    private static Optional<NodeId> optionalNode(String field, String name) throws CodecException {
        return name.isEmpty() ? Optional.empty() : Optional.of(node(field, name));
    }

    private static Epoch epoch(String field, long number) throws CodecException {
        if (number < 0) {
            throw new CodecException("invalid value " + number + " for " + field + ": expected 0 or more");
        }
        return new Epoch(number);
    }

    private static Optional<Epoch> knownEpoch(String field, long number) throws CodecException {
        return number == 0 ? Optional.empty() : Optional.of(epoch(field, number));
    }

    private static Optional<Timeline> timeline(int unsigned) {
        return unsigned == 0 ? Optional.empty() : Optional.of(new Timeline(Integer.toUnsignedLong(unsigned)));
    }

    private static Optional<Lsn> lsn(long value) {
        return known(value).map(Lsn::new);
    }

    /** Returns empty for 0, which represents an unknown value. */
    private static Optional<Long> known(long value) {
        return value == 0 ? Optional.empty() : Optional.of(value);
    }

    private static Optional<String> text(String value) {
        return value.isEmpty() ? Optional.empty() : Optional.of(value);
    }
}
