package io.quorate.agent.app.bootstrap;

import io.quorate.agent.config.AgentConfig;
import io.quorate.agent.feature.quorumrecovery.RecoveryFiles;
import io.quorate.agent.feature.quorumrecovery.RecoveryOrder;
import io.quorate.consensus.ratis.LogStartException;
import io.quorate.consensus.ratis.RaftDirectory;
import java.io.IOException;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Starts a node in the Raft group that a quorum recovery created. The first such start retires the Raft log of the
 * previous group. The marker names the new group only after its log has been opened, so a start that is aborted in
 * between is simply repeated.
 */
final class RecoveryStart {
    private static final Logger LOG = LoggerFactory.getLogger(RecoveryStart.class);

    private final BootstrapFiles files;
    private final RecoveryFiles recovery;
    private final BootstrapRecord marker;
    private final RecoveryOrder order;

    private RecoveryStart(BootstrapFiles files, RecoveryFiles recovery, BootstrapRecord marker, RecoveryOrder order) {
        this.recovery = recovery;
        this.files = files;
        this.marker = marker;
        this.order = order;
    }

    /**
     * The reason why this node must not start, or the recovered group in which it starts. Both are empty for the
     * original Raft group.
     *
     * @param isLeftBehind whether the start is refused because the cluster continues without this node
     */
    record Lookup(Optional<String> refusal, Optional<RecoveryStart> start, boolean isLeftBehind) {
        private static Lookup refused(String message) {
            return new Lookup(Optional.of(message), Optional.empty(), false);
        }

        private static Lookup started(Optional<RecoveryStart> start) {
            return new Lookup(Optional.empty(), start, false);
        }

        private static Lookup leftBehind(int by) {
            return new Lookup(
                    Optional.of(
                            "the quorum was recovered without this node (recovery " + by
                                    + "), so the node stays fenced. If it is one of the surviving nodes, apply their recovery order with 'quorate-agent recover-quorum --order'. If it was declared lost, its data is retained, and it can be added again: run 'clusterctl member add', then 'quorate-agent join' on this machine"),
                    Optional.empty(),
                    true);
        }
    }

    /**
     * Searches for a recovery order, and retires the Raft log that the order supersedes.
     *
     * @throws IOException if the files in the state directory cannot be read
     * @throws LogStartException if the Raft log cannot be retired
     */
    static Lookup find(AgentConfig config, BootstrapFiles files) throws IOException, LogStartException {
        RecoveryFiles recovery = new RecoveryFiles(config.directories().state());
        Optional<BootstrapRecord> marker = files.readMarker();
        if (marker.isEmpty()) {
            marker = files.readToken().filter(BootstrapRecord::isJoining);
        }
        Optional<RecoveryOrder> order = recovery.readOrder();
        int present = marker.map(BootstrapRecord::recovery).orElse(0);
        int ordered = order.map(RecoveryOrder::number).orElse(0);
        int leftBehindBy = recovery.readLeftBehindBy();
        if (leftBehindBy > Math.max(ordered, present)) {
            return Lookup.leftBehind(leftBehindBy);
        }
        if (order.isPresent() && marker.isEmpty()) {
            return Lookup.refused(
                    "the state directory contains a recovery order, but this node has never been initialised: a surviving node must use its original state directory. If only the file 'initialised' is lost, run 'quorate-agent repair-raft'");
        }
        if (ordered < present) {
            return Lookup.refused("this node belongs to the Raft group of recovery " + present
                    + ", but the file recovery-order in the state directory "
                    + (ordered == 0 ? "is missing" : "belongs to recovery " + ordered) + ". " + recovery.orderRepair());
        }
        Optional<BootstrapRecord> known = marker;
        boolean isThisNodes = known.filter(record ->
                        record.node().equals(config.node()) && record.cluster().equals(config.cluster()))
                .isPresent();
        if (order.isEmpty() || !isThisNodes) {
            return Lookup.started(Optional.empty());
        }
        RecoveryStart start = new RecoveryStart(files, recovery, known.orElseThrow(), order.get());
        if (start.isDue()) {
            new RaftDirectory(config.directories().raft(), config.cluster(), start.order.name()).retireOthers();
        }
        return Lookup.started(Optional.of(start));
    }

    RecoveryOrder order() {
        return order;
    }

    /** Returns true if the marker still names the previous Raft group. */
    boolean isDue() {
        return order.number() > marker.recovery();
    }

    void logOpened() throws LogStartException {
        try {
            recovery.keepApplied(order);
        } catch (IOException e) {
            LOG.atWarn().log("could not keep a copy of the recovery order: {}", e.toString());
        }
        if (!isDue()) {
            return;
        }
        try {
            files.writeMarker(marker.withRecovery(order.number()));
        } catch (IOException e) {
            throw new LogStartException("could not record the move to the Raft group of recovery " + order.number(), e);
        }
        LOG.atWarn()
                .addKeyValue("node", marker.node())
                .addKeyValue("recovery", order.number())
                .addKeyValue("survivors", order.survivors())
                .log("this node has moved to the Raft group created by the quorum recovery");
    }
}
